package cluster

import (
	"context"
	"encoding/json"
	"log/slog"
	"reflect"
	"sync"
	"time"

	"luavs/engine/ha/gossip"
	"luavs/engine/model/history"
)

// Options are what a [Group] works with.
type Options struct {
	// Name is that of this director. It is unique, and contains no "/".
	Name string

	// Version is that of the program. It is only displayed.
	Version string

	Log     *slog.Logger
	History *history.Log

	// Saver saves the records.
	Saver history.Saver

	// Dial connects to etcd.
	Dial func(context.Context, Connection) (Store, error)

	// Host is the network through which peers are reached. Nil stands for that of this machine.
	Host gossip.Host

	// VIPsOf returns the keys in [Group.ReportVIPs] whose holders get the clients of a topic. It may be nil.
	VIPsOf func(topic string) []string
}

// A Group is the directors that share an etcd and a prefix, or that are each other's peers, as one of them sees it.
// Any goroutine may call its methods.
type Group struct {
	Options
	Overrides, Values *Records

	// toWrite wakes the goroutine that writes to etcd or the peers, and toCount the one that counts votes.
	toWrite, toCount signal
	keyring          keyring

	// mu guards the fields below, and also the records, voters and targets.
	mu sync.Mutex

	// changed is closed and replaced to wake the callers of [Group.await].
	changed chan struct{}

	// spec is nil if nothing is shared. disconnect ends the use of its Connection.
	spec       *Spec
	disconnect func()

	// hasTried is true once the records were read through that connection, or that has failed.
	hasTried bool

	// failure says why etcd, or the port for peers, cannot be used.
	failure string

	// listedAt is when all keys were last read.
	listedAt time.Time

	// writes counts the keys that were written.
	writes uint64

	// drained has what this director has drained, by topic.
	drained map[string]Revisions

	// vips is nil until [Group.ReportVIPs] is called.
	vips map[string]VIPState

	// These are for etcd. id is the value of [idKey].
	id string
	presence
	votes
	silence
	standings
	restoreSentinel restoreSentinel
	jobs            map[string]*job
	knownDirectors  map[string]knownDirector

	// These are for peers. pair is nil if the Connection has none.
	pair  *pair
	clock vectorClock
	stops peerStops
	gaps  gapList

	// routers is nil until [Group.ReportRouters] is called.
	routers []Router
}

// New returns a group that shares nothing yet.
func New(o Options) *Group {
	if o.Host == nil {
		o.Host = gossip.Machine{}
	}
	saved := o.Saver.Recall()
	g := &Group{
		Options:         o,
		toWrite:         make(signal, 1),
		toCount:         make(signal, 1),
		keyring:         newKeyring(),
		changed:         make(chan struct{}),
		disconnect:      func() {},
		drained:         map[string]Revisions{},
		restoreSentinel: recallSentinel(saved, o.Name),
		jobs:            map[string]*job{},
		knownDirectors:  map[string]knownDirector{},
		clock:           newVectorClock(saved),
		stops:           newPeerStops(o.Saver, saved),
		gaps:            newGapList(o.Saver, saved),
	}
	g.Overrides = newRecords(g, "orders/", saved)
	g.Values = newRecords(g, "values/", saved)

	// Without a saved ID, any etcd counts as new, and is offered the records.
	json.Unmarshal(saved[idKey], &g.id)
	return g
}

// Run takes part in the group that is declared, until ctx ends. Then it leaves, within a second.
func (g *Group) Run(ctx context.Context) {
	var counting sync.WaitGroup
	counting.Go(func() { g.keepCounting(ctx) })
	for {
		g.useNextConnection(ctx)
		if ctx.Err() != nil {
			counting.Wait()
			return
		}
	}
}

// useNextConnection waits until a connection is declared, and uses it until it is replaced or ctx ends.
func (g *Group) useNextConnection(ctx context.Context) {
	declared, disconnect := context.WithCancel(ctx)
	defer disconnect()
	var run func(context.Context)
	isDeclared := g.await(ctx, func() bool {
		if g.spec == nil {
			return false
		}
		run = g.transport()
		g.disconnect = disconnect
		return true
	})
	if isDeclared {
		run(declared)
	}
}

// transport returns the function that talks to the other directors until its context ends.
func (g *Group) transport() func(context.Context) {
	if g.pair != nil {
		return g.pair.run
	}
	return (&session{g: g, Connection: g.spec.Connection}).run
}

// Declare sets what is shared, which is nothing if spec is nil. With a new connection it returns when the records were
// read or that has failed, and after two seconds at the latest.
func (g *Group) Declare(ctx context.Context, spec *Spec) {
	g.change(func() { g.setSpec(spec) })
	g.awaitBriefly(ctx, func() bool { return g.hasTried || spec == nil })
}

func (g *Group) setSpec(spec *Spec) {
	old := g.spec
	g.spec = spec
	if spec == nil {
		// A command that is given while nothing is shared must not yield to an earlier deletion.
		g.Overrides.forgetDeleted(0)
		g.Values.forgetDeleted(0)
	}
	if spec == old {
		return
	}

	keepsSharing := spec != nil && old != nil
	keepsConnection := keepsSharing && reflect.DeepEqual(spec.Connection, old.Connection)
	if !keepsConnection {
		g.disconnect()
		g.leave()
		g.hasTried = false
		g.failure = ""
		g.pair = newPair(g, spec)
	}
	changesCluster := keepsSharing && spec.Prefix != old.Prefix
	if spec == nil || changesCluster {
		clear(g.knownDirectors)
	}
	g.recountAll()
}

// IsDeclared reports whether anything is shared. A nil Group shares nothing.
func (g *Group) IsDeclared() (declared bool) {
	if g != nil {
		g.locked(func() { declared = g.spec != nil })
	}
	return declared
}

// Elects reports whether the directors vote on checks and elect leaders, which takes etcd. A nil Group does not.
func (g *Group) Elects() (elects bool) {
	if g != nil {
		g.locked(func() { elects = g.spec != nil && g.pair == nil })
	}
	return elects
}

// IsAlone reports whether the director decides for itself, because it is not in touch with etcd. One with peers
// needs nobody, and is never alone in this sense.
func (g *Group) IsAlone() (alone bool) {
	g.locked(func() { alone = g.isAlone() })
	return alone
}

func (g *Group) isAlone() bool { return g.pair == nil && !g.isMember() }

// note adds an entry about a director to the event history.
func (g *Group) note(director string, kind history.Kind, reason string) {
	g.History.Add("", history.Subject{Service: director, Name: "director " + director}, kind, reason, "")
}
