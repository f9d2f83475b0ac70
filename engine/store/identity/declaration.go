// Package identity decides which declaration of a policy continues which after an edit:
//
// A declaration continues the one with its name. Without a name, it continues the one with the same trigger and scope.
// Unchanged code, and then order, only break a tie.
//
// Each declaration has a key, under which its state is kept, and takes over the key of the one that it continues. State
// therefore never moves, and old code that is finishing uses the same keys as its successor. A roster lists the
// declarations of one kind with their keys. It is saved in the policy's store, so a restart works like a reload.
//
// Without a saved roster, a declaration gets the key that releases up to 0.7.0 derive from its position.
package identity

import (
	"fmt"
	"hash/crc32"
)

// A Declaration is something in a policy that has state, such as a remedy. Its fields must not change after the load.
type Declaration struct {
	// Family is what no edit can change, such as the receiver of a notifier. Declarations of different families never
	// continue each other, and may have the same key.
	Family string

	// Name is empty unless the user has given one.
	Name string

	// Trigger says when the declaration acts, and on what.
	Trigger string

	CodeHash CodeHash

	// Place is its number in the file, among those of its family.
	Place int

	// DefaultKey is its key if it is new, and no other declaration has that key.
	DefaultKey string

	// NeedsName is true if confusing it with another can do harm. At is then its position, for the hint.
	NeedsName bool
	At        fmt.Stringer

	roster *roster
	index  int
}

// A CodeHash tells unchanged code from other code. It is saved and sent to other directors, and code may contain
// passwords, so its hashes are too short to confirm a guess. A collision only leaves a tie to the order.
type CodeHash struct {
	// Code covers the text of the functions.
	Code uint16

	// Values also covers settings and captured variables, in which the declarations of one loop differ.
	Values uint16
}

// Key returns the key of the declaration's state. Any goroutine may call it. Do not keep the result for a shared
// [Kind], because it can change when another director publishes its keys.
func (d *Declaration) Key() string {
	if d.roster == nil {
		return d.DefaultKey
	}
	return d.roster.keyOf(d)
}

// traits are what a roster remembers of a declaration. They are saved with package binary, so the fields are a format.
type traits struct {
	Family, Name, Trigger, Place uint32
	CodeHash

	// IsRemoved is true if the policy no longer has the declaration.
	IsRemoved bool
}

// identity returns the traits by which directors agree on a declaration: its name, or else its trigger.
func (t traits) identity() traits {
	if named(t) {
		return traits{Family: t.Family, Name: t.Name}
	}
	return traits{Family: t.Family, Trigger: t.Trigger}
}

// noName is the hash of an empty name.
const noName = 0

func hash(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }

func traitsOf(declared []*Declaration) []traits {
	all := make([]traits, len(declared))
	for i, d := range declared {
		all[i] = traits{
			Family:   hash(d.Family),
			Name:     hash(d.Name),
			Trigger:  hash(d.Trigger),
			Place:    uint32(d.Place),
			CodeHash: d.CodeHash,
		}
	}
	return all
}
