package notify

import (
	"log/slog"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/engine/store/identity"
)

// An Env connects a notifier to its policy, the engine, the store and the other directors.
type Env struct {
	// Policy is the name of the policy, as messages print it.
	Policy string

	Log    func() *slog.Logger
	Handle *model.Handle
	Store  *store.Store

	leadership.Elections
}

// DefaultGather is the usual [Settings.GatherPeriod].
const DefaultGather = 10 * time.Second

// Settings name a notifier, and say when and in which form it sends its messages.
type Settings struct {
	// Kind is the name of the function that declared the notifier, such as "notify.mail".
	Kind string

	// Label names the notifier in messages. It must be unique, because the status keeps one error for each label.
	Label string

	// Hash differs between two versions of the notifier if its declaration was edited.
	Hash identity.CodeHash

	// GatherPeriod is how long the problems must stay unchanged before a message is sent. It is the Lua field gather.
	GatherPeriod time.Duration

	// MinInterval is the least time between two messages, which the Lua field pause sets. An urgent problem (see
	// [isUrgent]) waits neither for this interval nor for other problems to stop changing.
	MinInterval time.Duration

	// RefreshInterval is how often the open problems are sent again. Zero means never.
	RefreshInterval time.Duration

	// BatchSize is the largest number of alerts in a message. Zero means that one message summarizes all changes.
	BatchSize int

	// SendsResolved is false if the receiver wants no message when a problem ends.
	SendsResolved bool
}
