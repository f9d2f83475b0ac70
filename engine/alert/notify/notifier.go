package notify

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/engine/store/identity"
)

// A Notifier sends the messages of one declaration in a policy, such as notify.mail {...}.
type Notifier struct {
	// Identity provides [Notifier.Key]. It must be set before the first run.
	Identity *identity.Declaration

	// Pause holds the operator's pause of all notifiers with the same name. It is nil for one without a name.
	Pause model.PauseSwitch

	env      Env
	settings Settings
	coverage Coverage

	// sendToReceiver sends one message in the way of the [Receiver].
	sendToReceiver func(context.Context, Notification) error

	// retryDeferred retries the mail that a server has deferred for some recipients. It is nil for other notifiers.
	retryDeferred func(context.Context) error

	// wasTested is true if a test message has arrived since the last run. That proves that the receiver works, so the
	// next run clears the last failure and retries undelivered messages without delay.
	wasTested atomic.Bool

	gathering gathering

	*lineage
	runState

	// mu guards the fields below.
	mu sync.Mutex

	// notes are the undelivered lines from [Notifier.Add]. The slice is nil until the saved ones are loaded.
	notes []string

	// movedNotes are the notes that a repetition has moved to the end since the last report was built. That report has
	// them in their old place, so they must be sent again.
	movedNotes map[string]bool

	// unfitNotes has, for each VIP, the last note that this director has become ineligible.
	unfitNotes map[string]string
}

// runState is the part of a Notifier that only [Notifier.Run] uses, so it needs no lock.
//
// The problem sets and lastFailure are nil until their first use loads them from the store. They cannot be loaded when
// the notifier is declared, because the previous version of the policy is then still running and may change them.
type runState struct {
	// reportedOwn has the reported, unresolved problems of this director itself, such as a state file that cannot be
	// written.
	reportedOwn problemSet

	// reportedShared has the reported, unresolved problems of servers. The directors of a cluster share this record.
	reportedShared problemSet

	// reportedPair has the unresolved problems of servers that this director has reported as a VRRP master.
	reportedPair problemSet

	// listVersion is the version of the director's problem list at the last run. A run compares it with the current
	// version to detect any change.
	listVersion uint64

	// lostPeers counts the covered problems of the kind vrrp-peer-gone at the last run.
	lostPeers int

	// attemptedUrgent has the urgent problems that the last report tried to deliver. A new urgent problem ends the
	// backoff after a failure, so that it is sent immediately. This set limits each problem to one such attempt, since
	// a receiver that is down would otherwise be tried at every run.
	attemptedUrgent map[urgentKey]bool

	// hasRun is true once this version has had its first turn.
	hasRun bool

	// lastFailure points to the reason of the last failed delivery, or to an empty string if the notifier works. Read
	// it through [Notifier.loadLastFailure].
	lastFailure *string

	// peers is nil unless the director shares state with others. Only then are relay and remoteProblems used.
	peers          *peers
	relay          relay
	remoteProblems remoteProblems

	// inhibited has the problems that are only consequences of another one.
	inhibited inhibited

	// nextRefresh is when the open problems are sent again.
	nextRefresh time.Time

	// nextRenewal is when the saved values are written again, so that they do not expire.
	nextRenewal time.Time

	// resends has the times of the next attempts for the changes whose content the receiver has rejected.
	resends resends
}

// New returns a notifier that sends the covered problems to a receiver. It does nothing until [Notifier.Run] is called.
func New(env Env, settings Settings, coverage Coverage, to Receiver) *Notifier {
	n := &Notifier{env: env, settings: settings, coverage: coverage, unfitNotes: map[string]string{}}
	n.lineage = newLineage(n)
	to.attach(n)
	return n
}

// String returns [Settings.Label].
func (n *Notifier) String() string { return n.settings.Label }

// ID identifies the notifier among those of all policies. It is the same in each process that loads the policy.
func (n *Notifier) ID() string { return filepath.Base(n.env.Policy) + " " + n.Identity.DefaultKey }

// Key identifies the notifier within its policy, across edits and among directors. It begins the keys of everything
// that the notifier saves.
func (n *Notifier) Key() string { return n.Identity.Key() }

// election names the job whose leader reports in a cluster. Files of one name have it in common, which only gives them
// the same leader.
func (n *Notifier) election() string { return filepath.Base(n.env.Policy) + " " + n.Key() }

// policyName returns the name by which other directors know the policy. It is settled only when the policy is active.
func (n *Notifier) policyName() string { return n.storedValues().PolicyName() }

// isShared reports whether this director shares state with others, in a cluster or a pair.
func (n *Notifier) isShared() bool { return n.env.Candidate.Group.IsDeclared() }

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
