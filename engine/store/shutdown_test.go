package store

import (
	"errors"
	"os"
	"testing"
)

func TestAFailedFinalWriteIsLoggedAsALoss(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.sync()
	must(t, os.RemoveAll(dir))

	s.stop()

	s.expectLogged("at shutdown; recent changes are lost")
}

func TestSyncFailsAfterTheStoreHasStopped(t *testing.T) {
	s := open(t, t.TempDir())
	s.stop()

	err := s.Sync(t.Context())

	if !errors.Is(err, os.ErrClosed) {
		t.Errorf("got %v, want os.ErrClosed", err)
	}
}
