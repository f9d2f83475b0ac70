package model

import (
	"fmt"
	"slices"
)

// A State says whether a server is up, or why it is not.
type State uint8

// The states. The zero value is StateUnknown: no check has a result yet.
const (
	StateUnknown State = iota
	StateUp
	StateDown
	StateDraining    // see [AdminDrain]
	StateMaintenance // see [AdminMaintenance]
)

var stateWords = []string{"unknown", "up", "down", "draining", "maintenance"}

// String returns the name of the state, as policies use it.
func (s State) String() string {
	if int(s) < len(stateWords) {
		return stateWords[s]
	}
	return stateWords[StateUnknown]
}

// IsTakenOut reports whether a drain or a maintenance keeps the server out of rotation, whatever its checks say.
func (s State) IsTakenOut() bool { return s == StateDraining || s == StateMaintenance }

// MarshalText returns the name of the state, for JSON.
func (s State) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads the name of a state.
func (s *State) UnmarshalText(text []byte) error {
	known := slices.Index(stateWords, string(text))
	if known < 0 {
		return fmt.Errorf("%q is not a state; want one of %v", text, stateWords)
	}
	*s = State(known)
	return nil
}
