//go:build !race || extended

package state

import (
	"strings"
	"testing"

	"luavs/checks/servertest"
)

func TestVersionsAreLimited(t *testing.T) {
	if !servertest.Slow(t) {
		return
	}
	dir := t.TempDir()
	s := open(t, dir)
	s.keepAll("old.lua", "other.lua")
	big := Version{Text: make([]byte, MaxVersions/2)}
	if err := s.KeepVersion("big.lua", &big); err != nil {
		t.Error(err)
	}
	if err := s.KeepVersion("old.lua", &big); err == nil || !strings.Contains(err.Error(), "over 67108864 bytes") {
		t.Errorf("got %v", err)
	}
	if err := s.KeepVersion("big.lua", nil); err != nil {
		t.Error(err)
	}
	s.end()
	if got := open(t, dir).RecallVersions(); len(got) != 1 || got["other.lua"].Text == nil {
		t.Errorf("got %d versions, want that of other.lua: old.lua had become another that was too large", len(got))
	}
}
