package jobs

import (
	"io/fs"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestAHungFileSystemIsReportedUntilItResponds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reports := make(chan error)
		stat := func() (os.FileInfo, error) {
			time.Sleep(time.Hour)
			return nil, fs.ErrNotExist
		}

		go examine(stat, func(err error) { reports <- err })

		if err := <-reports; err == nil {
			t.Fatal("got no error while the file system hangs, want one")
		}
		if err := <-reports; err != nil {
			t.Errorf("got %v for a missing file, want no error", err)
		}
	})
}
