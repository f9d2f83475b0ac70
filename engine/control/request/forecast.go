package request

import (
	"slices"
	"strconv"
	"strings"

	"luavs/engine/status/assess"
)

// A Forecast says what a [Command] would do.
type Forecast struct {
	// Refusal says why the command would be refused, in which case it has no effects. BreaksKeep is true if a lower
	// [Command.Keep] would permit it.
	Refusal    string `json:"refusal,omitempty"`
	BreaksKeep bool   `json:"breaks_keep,omitempty"`

	// Effects say who would get new clients, what would become of open connections and of other commands, and of what
	// the command would warn.
	Effects []Effect `json:"effects,omitempty"`

	// AtRisk names a virtual server that may serve no client afterwards.
	AtRisk string `json:"at_risk,omitempty"`

	// Fingerprint has parts that are separated by dots. The first is a hash of who loses new clients through the command,
	// who gets those of its targets, whether any are served afterwards, and what it does to other commands. The others count
	// the destinations whose connections may finish, get a deadline, or are cut.
	Fingerprint string `json:"fingerprint"`
}

// Matches reports whether the command would do nothing else than an earlier forecast with a fingerprint has shown. It
// may affect fewer connections, because those end by themselves.
func (f Forecast) Matches(shown string) bool {
	isNoMore := func(current, earlier string) bool {
		n, _ := strconv.Atoi(current)
		limit, err := strconv.Atoi(earlier)
		return err == nil && n <= limit
	}
	current, earlier := strings.Split(f.Fingerprint, "."), strings.Split(shown, ".")
	return current[0] == earlier[0] && slices.EqualFunc(current[1:], earlier[1:], isNoMore)
}

// An Effect is one sentence of a [Forecast]. Its Condition is empty if that is neither good nor bad, or not known.
type Effect struct {
	Condition assess.Condition `json:"condition,omitempty"`
	Text      string           `json:"text"`
}
