package override

import (
	"cmp"
	"encoding/json"
	"math"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// A message is the value of a shared record. It is stored and replicated, so fields are never renamed.
type message struct {
	model.Override

	// Summary is true if the message only repeats another; see ownerless.go.
	Summary bool `json:"summary,omitempty"`

	// Was is the command that was invalidated. Versions before 0.6.0 leave it out.
	Was *model.Override `json:"was,omitempty"`
}

// These verbs occur only in messages.
const (
	doEnd        model.OverrideVerb = ""
	doInvalidate model.OverrideVerb = "ended"
)

const (
	// endTTL is how long the end of a command stays among the shared records.
	endTTL = 24 * time.Hour
	// invalidationTTL is how long an operator's invalidated command stays there, for a disconnected director.
	invalidationTTL = 30 * 24 * time.Hour
)

// messageOf returns the message for a command, whose times count from now.
func messageOf(r *Record) message {
	now, m := time.Now(), message{Override: r.Override}
	m.Deadline, m.For = span(now, r.Until()), span(now, r.Expires())
	return m
}

func endBy(a Author) message {
	return message{Override: model.Override{Do: doEnd, By: a.By, Why: a.Why}}
}

func expiryOf(r *Record) message {
	what := string(r.Do)
	if r.Server == AllServers {
		what = "closure"
	}
	return endBy(Author{By: r.By, Why: "the " + what + " has expired"})
}

func invalidationOf(r *Record) message {
	return message{Override: model.Override{Do: doInvalidate, Declared: r.Declared}, Was: new(messageOf(r).Override)}
}

// ttl returns how long a message is kept. It is zero for a command, which stays until it is replaced.
func (m message) ttl() time.Duration {
	switch {
	case m.Was != nil && m.Was.Owner.Kind() == model.OwnerOperator:
		return invalidationTTL
	case m.Do == doEnd, m.Do == doInvalidate:
		return endTTL
	}
	return 0
}

// A state says what the other directors know of a key.
type state int

const (
	// unknown also stands for a message that is not valid.
	unknown state = iota
	live
	ended
	invalidated
	// expired is an invalidation of a command that has no time left.
	expired
)

// An entry is a shared record that was read.
type entry struct {
	message
	state state
	at    time.Time

	// isDeleted is true for an end whose record has expired, so that its author and reason are unknown.
	isDeleted bool

	// record has the command that is live or was invalidated.
	record *Record
}

// typicalVerbs stand in for the verb of a command that an earlier version reports as invalidated.
var typicalVerbs = map[Setting]model.OverrideVerb{Membership: DoAdd, AdminStates: DoMaintenance, Weight: DoWeight}

func parseEntry(k Key, shared cluster.Record) entry {
	e := entry{at: shared.At, isDeleted: shared.Value == nil}
	if !e.isDeleted {
		if err := json.Unmarshal(shared.Value, &e.message); err != nil {
			return entry{}
		}
	}
	e.Override = printable(e.Override)

	c := e.Override
	switch {
	case c.Do == doEnd:
		e.state = ended
		return e
	case c.Do != doInvalidate:
		e.state = live
	case e.Was != nil && e.Was.For < 0:
		e.state, c = expired, printable(*e.Was)
	case e.Was != nil:
		e.state, c = invalidated, printable(*e.Was)
	default:
		e.state, c.Do = invalidated, typicalVerbs[k.Setting]
	}
	if !isValid(c, k.Setting) {
		return entry{}
	}

	isFromEarlierVersion := c.Stamp == 0
	if isFromEarlierVersion {
		c.Stamp, c.Owner = shared.Stamp, model.OwnerBy(c.By)
	}
	c.Owner = cmp.Or(k.Owner, c.Owner)
	e.record = &Record{Override: c, Server: k.Server, Since: shared.At}
	return e
}

func printable(c model.Override) model.Override {
	c.By, c.Why, c.Name = textfmt.OneLine(c.By), textfmt.OneLine(c.Why), textfmt.OneLine(c.Name)
	c.RollStopped = textfmt.OneLine(c.RollStopped)
	return c
}

func isValid(c model.Override, wanted Setting) bool {
	setting, isVerb := settings[c.Do]
	isWeight := c.Weight >= 0 && c.Weight <= math.MaxInt32
	isState := c.State == "" || c.State == model.AdminDrain || c.State == model.AdminMaintenance
	return isVerb && setting == wanted && isWeight && isState
}
