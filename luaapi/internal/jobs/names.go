package jobs

import (
	"fmt"
	"slices"

	"luavs/engine/model"
)

// reserveNames makes the ID and the name of a job unique until free is called. The caller holds the VM lock.
func (s *Scheduler) reserveNames(t *model.Tracking) (free func()) {
	id, freeID := s.ids.take(t.ID)
	name, freeName := s.names.take(t.Name)
	t.ID, t.Name = id, name
	return func() {
		freeID()
		freeName()
	}
}

// numbering makes equal names unique: "a", "a#2". It records which numbers of each name are in use.
type numbering map[string][]bool

// take returns the name with its lowest free number, and a function that frees the number.
func (n numbering) take(name string) (unique string, free func()) {
	i := slices.Index(n[name], false)
	if i < 0 {
		i = len(n[name])
		n[name] = append(n[name], false)
	}
	n[name][i] = true
	free = func() {
		n[name][i] = false
		if !slices.Contains(n[name], true) {
			delete(n, name)
		}
	}
	if i == 0 {
		return name, free
	}
	return fmt.Sprintf("%s#%d", name, i+1), free
}
