//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/engine/store"
)

// renameWhileStopped renames a policy file, and gives the directors time to agree before and afterwards.
func (d *director) renameWhileStopped(from, to string) {
	time.Sleep(time.Second)
	d.stop()
	d.folder.rename(from, to)
	d.start()
	time.Sleep(5 * time.Second)
}

func (d *director) values(file string) *store.Values {
	return d.set.options.Store.Values(d.folder.path(file))
}

func (d *director) store(file, name, asJSON string) {
	must(d, d.values(file).Set(name, []byte(asJSON), time.Time{}))
}

// expectStored checks a stored value. A missing one counts as empty.
func (d *director) expectStored(file, name, want string) {
	d.Helper()
	if got, _ := d.values(file).Get(name); string(got) != want {
		d.Fatalf("%s of director %s has %s = %q, want %q", file, d.name, name, got, want)
	}
}

func TestSharedValuesFollowRenamesOnOneDirectorAfterAnother(t *testing.T) {
	onPairAndCluster(t, func(s *site) {
		s.lb[0].store("web.lua", "n", "1")
		s.lb[0].renameWhileStopped("web.lua", "new.lua")
		s.lb[0].store("new.lua", "early", "1")
		s.lb[1].store("web.lua", "n", "2")
		s.lb[1].renameWhileStopped("web.lua", "new.lua")
		s.lb[0].expectStored("new.lua", "n", "2")
		s.lb[1].expectStored("new.lua", "early", "1")

		s.lb[0].store("new.lua", "n", "3")
		s.lb[0].renameWhileStopped("new.lua", "web.lua")
		s.lb[0].expectStored("web.lua", "n", "3")
	})
}

func TestARenameRevivesNoSharedValue(t *testing.T) {
	for deleter, file := range []string{"new.lua", "web.lua"} {
		t.Run("deleted in "+file, func(t *testing.T) {
			onPairAndCluster(t, func(s *site) {
				s.lb[0].store("web.lua", "n", "1")
				s.lb[0].renameWhileStopped("web.lua", "new.lua")
				s.lb[deleter].values(file).Delete("n")

				s.lb[1].renameWhileStopped("web.lua", "new.lua")

				s.lb[0].expectStored("new.lua", "n", "")
				s.lb[1].expectStored("new.lua", "n", "")
			})
		})
	}
}
