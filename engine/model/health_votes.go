package model

// Votes gives access to what the directors of a cluster currently say about one check.
type Votes interface {
	// Opinions returns the vote of each director that runs the check.
	Opinions() []Opinion

	// HasVerdict reports whether the votes have decided the state of the check.
	HasVerdict() bool
}

// An Opinion is the vote of one observer, for people and rules. Its state is unknown if the observer has not voted.
type Opinion struct {
	Director string `json:"director"`
	State    State  `json:"state"`
	Reason   string `json:"reason,omitempty"`
}
