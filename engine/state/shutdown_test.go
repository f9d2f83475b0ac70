package state

import (
	"os"
	"strings"
	"testing"
)

func TestAFailedFinalWriteIsLoggedAsALoss(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.sync()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}

	s.end()

	if got, want := s.log.String(), "at shutdown; recent changes are lost"; !strings.Contains(got, want) {
		t.Errorf("got the log %q, want %q in it", got, want)
	}
}
