package joblib

import (
	"context"
	"errors"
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

		go examine(t.Context(), stat, func(err error) { reports <- err })

		if err := <-reports; err == nil {
			t.Fatal("got no error while the file system hangs, want one")
		}
		if err := <-reports; err != nil {
			t.Errorf("got %v for a missing file, want no error", err)
		}
	})
}

func TestAHungFileSystemDoesNotKeepAWatchFromEnding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		stat := func() (os.FileInfo, error) {
			cancel()
			time.Sleep(time.Minute)
			return nil, fs.ErrNotExist
		}

		_, err := examine(ctx, stat, func(err error) { t.Errorf("got the report %v after the end, want none", err) })

		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the cancellation", err)
		}
		time.Sleep(time.Hour)
	})
}
