package store

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/servertest"
)

func TestAVersionThatExceedsTheTotalLimitIsRefusedAndDeletesItsPredecessor(t *testing.T) {
	servertest.Slow(t)

	// The store does not run, so that it never spends time on writing the large version to disk.
	dir := t.TempDir()
	s, err := Open(dir, discardLog)
	must(t, err)
	must(t, s.SaveVersion("growing.lua", new(versionOf("growing.lua"))))
	must(t, s.SaveVersion("other.lua", new(versionOf("other.lua"))))
	must(t, s.write())

	// JSON makes this version a third larger, so only one of its size fits.
	large := &Version{Text: make([]byte, MaxVersions/2)}
	must(t, s.SaveVersion("large.lua", large))
	err = s.SaveVersion("growing.lua", large)
	wantError(t, err, "over 67108864 bytes")

	must(t, s.SaveVersion("large.lua", nil))
	must(t, s.write())
	s.close()
	want := map[string]Version{"other.lua": versionOf("other.lua")}
	if diff := cmp.Diff(want, open(t, dir).RecallVersions()); diff != "" {
		t.Errorf("versions after a restart (-want +got):\n%s", diff)
	}
}
