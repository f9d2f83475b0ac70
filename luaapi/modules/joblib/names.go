package joblib

import (
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/store/identity"
	"luavs/internal/undo"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
)

// reserveNames makes the ID, the name and the title of a job unique until free is called. The caller holds the VM lock.
func (s *Scheduler) reserveNames(j *Job) (free func()) {
	log := s.env.VM.Undo()
	id, freeID := s.ids.take(log, j.tracking.ID)
	name, freeName := s.names.take(log, j.tracking.Name)
	title, freeTitle := s.titles.take(log, j.name)
	j.tracking.ID, j.tracking.Name, j.numbered = id, name, title
	return func() {
		freeID()
		freeName()
		freeTitle()
	}
}

// identify notes what later versions recognise a job by. One without a name continues one with the same schedule. The ID
// of any other job is its name.
func (s *Scheduler) identify(L *lua.LState, j *Job, f *lua.LFunction) {
	j.function = f
	if !s.env.Loading.Load() {
		j.setRevision()
		if !j.isNamed {
			j.tracking.ID = s.env.Rosters.LateKey(identity.Job, j.tracking.When, j.tracking.ID)
		}
		return
	}

	log := s.env.VM.Undo()
	j.codeHash = callback.CodeHashOf(f)
	undo.Save(log, &s.declared)
	s.declared = append(s.declared, j)
	if j.isNamed {
		return
	}
	j.identity = s.env.Rosters.Declare(log, identity.Job, identity.Declaration{
		Family:     j.tracking.When,
		CodeHash:   j.codeHash,
		DefaultKey: j.tracking.ID,
		NeedsName:  j.tracking.CatchUp > 0,
		At:         host.Here(L),
	})
}

// SetRevisions must be called after the whole file has run, because a function may use variables that are assigned
// further down. The caller holds the VM lock.
func (s *Scheduler) SetRevisions() {
	for _, j := range s.declared {
		j.setRevision()
	}
}

func (j *Job) setRevision() {
	j.tracking.Revision = fmt.Sprint(callback.RevisionOf(j.function), j.timeout)
}

// ApplyKeys gives the jobs without a name their final IDs. Call it after [identity.Set.Activate], before they start.
func (s *Scheduler) ApplyKeys() {
	for _, j := range s.declared {
		if j.identity != nil {
			j.tracking.ID = j.identity.Key()
			j.begins.Origin.ID = j.tracking.ID
			j.identity = nil
		}
	}
}

// numbering makes equal names unique: "a", "a#2". It records which numbers of each name are in use, up to the highest.
type numbering map[string][]bool

// take returns the name with its lowest free number, and a function that frees the number.
func (n numbering) take(log *undo.Log, name string) (unique string, free func()) {
	i := slices.Index(n[name], false)
	if i < 0 {
		i = len(n[name])
	}
	change := func(inUse bool) {
		n.set(name, i, inUse)
		log.Add(func() { n.set(name, i, !inUse) })
	}
	change(true)
	free = func() { change(false) }
	if i == 0 {
		return name, free
	}
	return fmt.Sprintf("%s#%d", name, i+1), free
}

func (n numbering) set(name string, i int, inUse bool) {
	numbers := n[name]
	for len(numbers) <= i {
		numbers = append(numbers, false)
	}
	numbers[i] = inUse
	for len(numbers) > 0 && !numbers[len(numbers)-1] {
		numbers = numbers[:len(numbers)-1]
	}
	n[name] = numbers
	if len(numbers) == 0 {
		delete(n, name)
	}
}
