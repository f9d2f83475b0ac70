package joblib

import (
	"cmp"
	"encoding/json"

	"luavs/engine/model"
	"luavs/engine/store"
)

// This file keeps the pauses of jobs, remedies, windows and notifiers in the store of their policy. The store is their
// only owner: it saves them, replicates them to the other directors, and drops them when they expire.

// A PauseSwitch implements [model.PauseSwitch].
type PauseSwitch struct {
	Values *store.Values

	// Name is the name that the policy has given the declaration, or empty. Directors always agree on a name.
	Name string

	// Kind separates the names of jobs, remedies, windows and notifiers.
	Kind model.PauseKind

	// Identity returns what identifies a declaration without a name across edits, which is settled only after the load.
	Identity func() string
}

// Key returns the name of the value in the store.
func (s PauseSwitch) Key() string {
	prefix := store.PausePrefix + string(s.Kind)
	if s.Name != "" {
		return prefix + "/named " + s.Name
	}
	return prefix + "/" + s.Identity()
}

// Get returns nil if there is no pause, or if its value cannot be read.
func (s PauseSwitch) Get() *model.Pause {
	key := s.Key()
	text, exists := s.Values.Get(key)
	if !exists {
		return nil
	}
	var p model.Pause
	if err := json.Unmarshal(text, &p); err != nil {
		return nil
	}

	// The clock of the director that has set the pause may differ from ours.
	_, expires := s.Values.Origin(key)
	p.Until = cmp.Or(expires, p.Until)
	return &p
}

// Set fails only if a limit of the store is exceeded.
func (s PauseSwitch) Set(p *model.Pause) error {
	if p == nil {
		s.Values.Delete(s.Key())
		return nil
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.Values.Set(s.Key(), text, p.Until)
}
