package identity

import (
	"errors"
	"fmt"
	"slices"

	"luavs/engine/store"
	"luavs/internal/undo"
)

// A Kind is a kind of declaration whose state survives a restart.
type Kind int

// The kinds.
const (
	Job Kind = iota
	Window
	Check
	Remedy
	OnceRemedy
	Notifier

	// Kinds is their number.
	Kinds
)

var kinds = [Kinds]struct {
	// name is part of a name in the store.
	name string

	// isShared is true if directors share state or elect a leader under the keys.
	isShared bool
}{
	Job:        {name: "job"},
	Window:     {name: "window"},
	Check:      {name: "check"},
	Remedy:     {name: "remedy"},
	OnceRemedy: {name: "remedy with once", isShared: true},
	Notifier:   {name: "notifier", isShared: true},
}

func (k Kind) String() string { return kinds[k].name }

// A Set has the rosters of one version of a policy. The zero value is empty.
type Set struct{ rosters [Kinds]roster }

// Declare adds a declaration while the policy loads. The caller holds the VM lock.
func (s *Set) Declare(log *undo.Log, kind Kind, d Declaration) *Declaration {
	r := &s.rosters[kind]
	d.roster = r
	d.index = len(r.declared)
	undo.Save(log, &r.declared)
	r.declared = append(r.declared, &d)
	return &d
}

// Activate assigns the keys, before any code of the policy uses them. If a roster cannot be saved, the next version is
// compared with the last one that could.
func (s *Set) Activate(values *store.Values) error {
	var errs []error
	for kind := range Kinds {
		err := s.rosters[kind].activate(kind, values)
		if err != nil {
			errs = append(errs, fmt.Errorf("save the identity of each %v: %w", kind, err))
		}
	}
	return errors.Join(errs...)
}

// LateKey returns the key for something that running code creates. No roster lists such a thing, so the key is the
// wanted one, unless a declaration has that.
func (s *Set) LateKey(kind Kind, family, wanted string) string {
	if s.rosters[kind].hasKey(family, wanted) {
		return wanted + "+late"
	}
	return wanted
}

// Hints suggests a name for each declaration that needs one, and that only its code or its order tells from another.
func (s *Set) Hints() (hints []string) {
	const format = "%v at %v has the same trigger and scope as another at %v, so an edit that changes and moves " +
		"one of them can confuse them; give each a name"
	type tie struct{ family, trigger string }
	for kind := range Kinds {
		first := map[tie]*Declaration{}
		for _, d := range s.rosters[kind].declared {
			if d.Name != "" || !d.NeedsName {
				continue
			}
			t := tie{d.Family, d.Trigger}
			if first[t] == nil {
				first[t] = d
				continue
			}
			hints = append(hints, fmt.Sprintf(format, kind, d.At, first[t].At))
		}
	}
	// A loop makes many declarations in one line.
	return slices.Compact(hints)
}
