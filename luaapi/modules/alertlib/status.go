package alertlib

import (
	"encoding/json"
	"fmt"
	"time"

	"luavs/engine/store"
)

// A status says how far an alert has got. The zero status is inactive. It is saved and replicated as JSON, so fields may
// be added but never renamed.
type status struct {
	// Since is when the function began to return true. Until IsFiring is true as well, the alert is pending.
	Since    time.Time `json:"since"`
	IsFiring bool      `json:"firing,omitempty"`
	Text     string    `json:"text"`

	// ID determines the key that receivers know. It is chosen when the wait begins, and so outlasts renaming the file.
	ID string `json:"id"`
}

func (s status) isActive() bool { return !s.Since.IsZero() }

// isSamePhase ignores the text, so that a text with changing figures does not cause a write at each run.
func (s status) isSamePhase(other status) bool {
	return s.isActive() == other.isActive() && s.IsFiring == other.IsFiring
}

// outageTolerance is how long a saved wait stays valid after it should have ended. A director that was switched off for
// longer knows nothing about the time in between, so its first true must not page.
const outageTolerance = time.Hour

// unlessStale returns the status, or the inactive one if it is a wait that should have ended long ago.
func (s status) unlessStale(wait time.Duration, now time.Time) status {
	if !s.IsFiring && now.Sub(s.Since)-wait > outageTolerance {
		return status{}
	}
	return s
}

const sharedPrefix = store.AlertPrefix + "shared/"

// A record is a value in the policy's store that holds a status. It does not exist while that is inactive.
type record struct {
	values *store.Values
	key    string
}

// records are what the store has for an alert.
type records struct {
	// local has what this director has decided. It is all that a starting director knows, since the shared record may
	// be outdated until it has heard from the others.
	local record

	// shared has what the director in charge has decided, and is replicated.
	shared record

	withdrawal withdrawal
}

func recordsOf(values *store.Values, name string) records {
	return records{
		local:      record{values, store.LocalAlertPrefix + name},
		shared:     record{values, sharedPrefix + name},
		withdrawal: withdrawal{values, withdrawalPrefix + name},
	}
}

// load returns the saved status. A damaged record counts as a missing one, which only begins the wait again.
func (r record) load() status {
	var saved status
	text, _ := r.values.Get(r.key)
	err := json.Unmarshal(text, &saved)
	if err != nil {
		return status{}
	}
	return saved
}

// save writes a status, unless the record already has its phase.
func (r record) save(s status) error {
	if s.isSamePhase(r.load()) {
		return nil
	}
	if !s.isActive() {
		r.values.Delete(r.key)
		return nil
	}
	text, err := json.Marshal(s)
	if err == nil {
		err = r.values.Set(r.key, text, time.Time{})
	}
	if err != nil {
		return fmt.Errorf("cannot save its state, so a restart or a failover would lose it: %w", err)
	}
	return nil
}

const withdrawalPrefix = store.AlertPrefix + "withdrawn/"

// withdrawalLifetime outlasts the warm-up, after which the leader no longer adopts the shared record.
const withdrawalLifetime = 2 * warmUp

// A withdrawal tells the other directors that a shared record is missing because a director lacks the alert, and not
// because the condition has ended. It has a key of its own, since writing to the record could replace a newer status
// that this director has not seen, which a deletion in a pair never does.
type withdrawal struct {
	values *store.Values
	key    string
}

func (w withdrawal) announce() error {
	return w.values.Set(w.key, []byte("true"), time.Now().Add(withdrawalLifetime))
}

func (w withdrawal) isRecent() bool {
	_, exists := w.values.Get(w.key)
	return exists
}
