package model

import "time"

// Isolation says when unanswered checks are blamed on the director's own network instead of on the servers. While the
// director is isolated, no server goes down for a missing response. The zero Isolation disables the detection.
type Isolation struct {
	// Hosts is how many addresses that were up must have stopped responding. It is at least 1.
	Hosts int

	// Services is how many virtual servers those addresses must belong to. It is at least 1.
	Services int

	// Hold limits how long isolation lasts if nothing responds. After that, failures count until a response arrives.
	Hold time.Duration
}
