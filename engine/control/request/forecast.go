package request

import "luavs/engine/status/assess"

// A Forecast says what a [Command] would do.
type Forecast struct {
	// Refusal says why the command would be refused, in which case it has no effects. BreaksKeep is true if a lower
	// [Command.Keep] would permit it.
	Refusal    string `json:"refusal,omitempty"`
	BreaksKeep bool   `json:"breaks_keep,omitempty"`

	// Effects say who would get new clients, what would become of open connections, and of what the command would warn.
	Effects []Effect `json:"effects,omitempty"`

	// AtRisk names a virtual server that would be closed, or lose its last healthy server or its quorum.
	AtRisk string `json:"at_risk,omitempty"`

	// Fingerprint changes with the forecast, except with the numbers of connections and the times that remain. For a
	// resume or a reopen, only the refusal and the warnings count.
	Fingerprint string `json:"fingerprint"`
}

// An Effect is one sentence of a [Forecast]. Its Condition is empty if that is neither good nor bad, or not known.
type Effect struct {
	Condition assess.Condition `json:"condition,omitempty"`
	Text      string           `json:"text"`
}
