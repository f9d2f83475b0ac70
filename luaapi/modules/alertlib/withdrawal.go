package alertlib

import (
	"time"

	"luavs/engine/store"
)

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
