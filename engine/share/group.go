package share

import (
	"context"
	"encoding/json"
	"log/slog"
	"reflect"
	"sync"
	"time"

	"luavs/engine/journal"
	"luavs/engine/share/internal/gossip"
)

// Options are what a [Group] works with.
type Options struct {
	Name    string // of this director; no other has it, and it has no "/"
	Version string // of the program; it is only shown
	Log     *slog.Logger
	Journal *journal.Journal
	Keeper  journal.Keeper // saves the records
	Dial    func(context.Context, Connection) (Store, error)
	Host    gossip.Host // through which it reaches peers; nil: this machine
}

// A Group is the directors that share an etcd and a prefix, or that are each other's peers, as one of them sees it.
// Any goroutine may call its methods.
type Group struct {
	Options
	Orders, Values *Records

	toWrite, toCount signal
	keyring          keyring

	mu         sync.Mutex // also of the records, voters and targets
	changed    chan struct{}
	spec       *Spec  // nil: nothing is shared
	disconnect func() // ends the use of the present Connection
	tried      bool   // the records were read through it, or that has failed
	failure    string // why etcd cannot be used, or the port for peers
	id         string // see the key id
	writes     uint64 // keys
	presence
	votes
	silence
	standings
	witness witness
	listed  time.Time // when all keys were last read
	jobs    map[string]*job
	peers   map[string]peer
	drained map[string]Revisions // by this director, for each topic
	pair    *pair                // nil: the Connection has no peers
	ledger  ledger
	stops   peerStops
}

// A signal wakes one goroutine, and never blocks.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// New returns a group that shares nothing yet.
func New(o Options) *Group {
	g := &Group{Options: o, toWrite: make(signal, 1), toCount: make(signal, 1), changed: make(chan struct{}), disconnect: func() {}, jobs: map[string]*job{}}
	g.keyring = newKeyring()
	if g.Host == nil {
		g.Host = gossip.Machine{}
	}
	g.peers, g.drained = map[string]peer{}, map[string]Revisions{}
	saved := o.Keeper.Recall()
	json.Unmarshal(saved[idKey], &g.id) // without one, the records are offered to etcd
	json.Unmarshal(saved[witnessKey], &g.witness.revision)
	g.Orders, g.Values = newRecords(g, "orders/", saved), newRecords(g, "values/", saved)
	g.ledger, g.stops = newLedger(saved), newPeerStops(o.Keeper, saved)
	return g
}

// Run takes part in the group that is declared, until ctx ends. Then it leaves, within a second.
func (g *Group) Run(ctx context.Context) {
	var counting sync.WaitGroup
	defer counting.Wait()
	counting.Go(func() { g.keepCounting(ctx) })
	for {
		var talk func(context.Context)
		declared, disconnect := context.WithCancel(ctx)
		if g.await(ctx, func() bool {
			if g.spec != nil {
				talk, g.disconnect = g.transport(), disconnect
			}
			return g.spec != nil
		}) {
			talk(declared)
		}
		disconnect()
		if ctx.Err() != nil {
			return
		}
	}
}

// transport returns the function that talks to the other directors until its context ends.
func (g *Group) transport() func(context.Context) {
	if g.pair != nil {
		return g.pair.run
	}
	return (&session{g: g, Connection: g.spec.Connection}).run
}

// patience is how long a caller waits for etcd or a peer before it goes on without.
const patience = 2 * time.Second

// Declare sets what is shared; nil is nothing. With a new connection it returns when the records were read
// or that has failed, and after two seconds at the latest.
func (g *Group) Declare(ctx context.Context, spec *Spec) {
	g.change(func() {
		old := g.spec
		g.spec = spec
		if spec == nil {
			g.Orders.forgetDeleted(0) // orders that are given from now on are newer
			g.Values.forgetDeleted(0)
		}
		if spec == old {
			return
		}
		if spec == nil || old == nil || !reflect.DeepEqual(spec.Connection, old.Connection) {
			g.disconnect()
			g.leave()
			g.tried, g.failure = false, ""
			g.pair = newPair(g, spec)
		}
		if spec == nil || old != nil && spec.Prefix != old.Prefix {
			clear(g.peers) // they belong to another cluster
		}
		g.recountAll()
	})
	g.awaitBriefly(ctx, func() bool { return g.tried || spec == nil })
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

func (g *Group) locked(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}

// change changes the group, and wakes all that may wait for that.
func (g *Group) change(f func()) {
	g.locked(func() {
		f()
		close(g.changed)
		g.changed = make(chan struct{})
	})
	g.toWrite.raise()
}

// await waits until so, which holds the lock, returns true. It reports false if ctx ends first.
func (g *Group) await(ctx context.Context, so func() bool) (ok bool) {
	for {
		var changed <-chan struct{}
		g.locked(func() { ok, changed = so(), g.changed })
		if ok {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

func (g *Group) awaitBriefly(ctx context.Context, so func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return g.await(ctx, so)
}

// note adds an entry about a director to the journal.
func (g *Group) note(director string, kind journal.Kind, reason string) {
	g.Journal.Add("", journal.Subject{Service: director, Name: "director " + director}, kind, reason, "")
}
