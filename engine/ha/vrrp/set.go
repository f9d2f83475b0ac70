package vrrp

import (
	"context"
	"log/slog"
	"maps"
	"os/exec"
	"slices"
	"sync"
	"time"

	"luavs/engine/model/history"
	"luavs/ipvs"
)

// The set has the specs that the policies declare now. A spec keeps its state across a reload, also under a new name, and
// a mastership that no spec continues is withdrawn first.

// Options are what a [Set] works with.
type Options struct {
	Log     *slog.Logger
	History *history.Log

	// Saver saves yields.
	Saver history.Saver

	// Claims saves that the director has been master. It may be nil.
	Claims history.Saver

	// Peers saves which other directors exist. It may be nil.
	Peers history.Saver

	// Kernel is used only in a simulation. A worker process opens its own connection.
	Kernel ipvs.SyncDaemons

	// Health returns the health of the director according to the checks of a policy.
	Health func(ctx context.Context, policy string) (Health, error)

	// Changed is called after [Set.Status] may have changed. It must not block; it may be nil.
	Changed func()

	// WithdrawAtEnd has [Set.Run] remove all addresses when it ends, but for those of a lone VRRP master. Otherwise,
	// those that no other director takes stay, and go on attracting clients.
	WithdrawAtEnd bool

	Forwarder Forwarder

	// Worker returns a command that calls [Work] with its standard input and output. Without one, the set
	// simulates a lone director: it sends nothing and changes no address.
	Worker func() *exec.Cmd
}

// A Set runs the specs of all policies. Any goroutine may call its methods.
type Set struct {
	Options
	running sync.WaitGroup

	// changed holds a value while the worker needs new instructions.
	changed chan struct{}

	// mu guards the remaining fields. Unless noted otherwise, the key of a map is the name of a spec.
	mu       sync.Mutex
	declared map[string]*declared
	yields   map[string]Yield
	peers    knownPeers
	isSealed bool

	// withdrawn has the result of [Set.Withdraw], until the next [Set.Declare].
	withdrawn []Spec

	// evaluators has, for each policy, the function that stops the evaluation of its eligibility.
	evaluators map[string]context.CancelFunc

	// watchers has the functions that were passed to [Set.Watch].
	watchers map[*func(Change)]bool

	// reported and wasMaster are from the worker's last [snapshot] of each spec.
	reported  map[string]Status
	wasMaster map[string]bool

	// inherited has what was passed to [Set.Inherit], until the worker has taken it.
	inherited map[string]Status

	// workerFailure says why the worker has exited. It is cleared when the next one reports.
	workerFailure string
}

// declared is the daemon's state of a spec. It outlives reloads.
type declared struct {
	Spec  Spec
	since time.Time

	// baseEligibility follows from the health and from [Spec.Fit], without the tracked checks.
	baseEligibility eligibility
	fitCall         fitCall
	tracked         []Tracked

	// lastState is the last master or backup event that was passed to the policy.
	lastState event
	repeat    masterRepeat

	// followers are the other policies that get the events, by their names.
	followers map[string]*follower
}

func (d *declared) eligibility() eligibility {
	return d.baseEligibility.withTracked(d.tracked, d.Spec.StrictTrack)
}

// NewSet returns a set without specs.
func NewSet(o Options) *Set {
	return &Set{
		Options:    o,
		changed:    make(chan struct{}, 1),
		declared:   map[string]*declared{},
		peers:      recallPeers(o.Peers),
		yields:     recallYields(o.Saver),
		wasMaster:  recallMasterships(o.Claims),
		evaluators: map[string]context.CancelFunc{},
	}
}

// Run runs the specs until ctx ends. Then it hands all addresses over, which takes up to three seconds.
// Addresses that no director takes stay for their lifetime, and the sync daemons for good.
func (s *Set) Run(ctx context.Context) {
	s.supervise(ctx)
	s.Seal()
	s.running.Wait()
}

// Seal keeps the specs and the eligibility as they are for the rest of [Set.Run], which can then outlast the policies.
func (s *Set) Seal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, cancel := range s.evaluators {
		cancel()
	}
	s.isSealed = true
}

// updateWorker has new instructions sent to the worker. It does not block.
func (s *Set) updateWorker() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Declare makes these the specs of the set. They must have no [Spec.Conflict]. One that was declared before,
// by its name or by its interface and id, keeps its state.
//
// A follower is a copy of one of the specs, with the name and the event functions of another policy.
func (s *Set) Declare(specs []Spec, followers ...Spec) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isSealed {
		return
	}

	s.moveYields(specs)
	old := s.declared
	hasChanged := len(specs) != len(old)
	s.declared = map[string]*declared{}
	for _, spec := range specs {
		d := predecessorOf(spec, old, specs)
		if d == nil {
			d = &declared{}
		}
		if d.Spec.Name != spec.Name {
			d.since = time.Now()
			s.warnIfSimulated(spec)
		}
		hasChanged = hasChanged || !d.Spec.hasSameData(spec)
		d.repeat.noteWithdrawn(s.withdrawn, d.Spec.Policy, spec.Policy)
		d.replaceFollowers(spec.Name, followers)
		d.replace(spec)
		s.declared[spec.Name] = d
		s.track(d)
	}
	s.withdrawn = nil
	for name := range old {
		if s.declared[name] == nil {
			s.peers.forget(name)
		}
	}

	s.assignEvaluators()
	if hasChanged {
		s.updateWorker()
	}
}

// predecessorOf returns the state that one of the next specs continues, also under a new name, or nil.
func predecessorOf(spec Spec, old map[string]*declared, next []Spec) *declared {
	if d := old[spec.Name]; d != nil {
		return d
	}
	for name, d := range old {
		keepsName := func(other Spec) bool { return other.Name == name }
		if spec.isSameRouter(d.Spec) && !slices.ContainsFunc(next, keepsName) {
			return d
		}
	}
	return nil
}

func (s *Set) isSimulated() bool { return s.Worker == nil }

func (s *Set) warnIfSimulated(spec Spec) {
	if s.isSimulated() {
		s.Log.Warn("virtual address is only simulated", "of", spec.String(),
			"fix", "use --dataplane kernel, add --proxy-vips to the proxy, or move the VIP with keepalived and luavs fit")
	}
}

// replace takes the current spec. A reload cancels the handlers of the old version of a policy, so if they had not
// finished, the new version is notified of the state again.
func (d *declared) replace(spec Spec) {
	wasInterrupted := d.Spec.wasInterrupted()
	d.Spec = spec
	if wasInterrupted {
		spec.notify(d.lastState)
	}
}

// instructions returns what the worker should do now.
func (s *Set) instructions() instructions {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []assignment
	for _, name := range slices.Sorted(maps.Keys(s.declared)) {
		d := s.declared[name]
		a := assignment{Spec: d.Spec, Yield: s.yields[name], Fitness: d.eligibility(), Claimed: s.wasMaster[name]}
		a.Inherited = s.inheritedRole(d.Spec)
		all = append(all, a)
	}
	return instructions{All: all, Forwarder: s.Forwarder}
}

// saveOrDelete saves a record if it is needed, and deletes it otherwise. It does nothing if the saver is nil.
func saveOrDelete(saver history.Saver, key string, record any, isNeeded bool) {
	if saver == nil {
		return
	}
	if isNeeded {
		saver.Save(key, record)
	} else {
		saver.Save(key, nil)
	}
}

// Withdraw prepares a [Set.Declare] of the next specs. It gives up the masterships that none of them continues, and
// returns their specs. Those get the event backup now, while the policies that have their handlers are still active.
func (s *Set) Withdraw(next []Spec) (withdrawn []Spec) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isSealed {
		return nil
	}
	added := slices.DeleteFunc(slices.Clone(next), func(spec Spec) bool { return predecessorOf(spec, s.declared, next) != nil })
	claims := claimsOf(next...)
	for name, d := range s.declared {
		isContinued := d.Spec.isContinuedBy(next, claims) || slices.ContainsFunc(added, d.Spec.hasSameRole)
		// A director can hold the VIPs before its first event.
		isMaster := d.lastState.Kind == history.Master || s.reported[name].State == Master
		if isContinued || !isMaster {
			continue
		}
		delete(s.declared, name)
		s.peers.forget(name)
		s.updateWorker()
		d.notifyPolicies(event{Kind: history.Backup, Reason: "it is no longer declared"})
		withdrawn = append(withdrawn, d.Spec)
	}
	s.withdrawn = withdrawn
	return withdrawn
}

// hasSameRole reports whether two specs have no address to tell them apart, and elect a master for the same policy.
func (s Spec) hasSameRole(other Spec) bool {
	return len(s.Addresses) == 0 && len(other.Addresses) == 0 && s.Policy == other.Policy
}

// isContinuedBy reports whether the events of next say what becomes of the spec's addresses. A backup event of the old
// spec would run beside them, and its handler could undo the work of a master event.
func (s Spec) isContinuedBy(next []Spec, claims addressClaims) bool {
	return claims.competeWith(s) || slices.ContainsFunc(next, s.isSameRouter) || slices.ContainsFunc(next, s.hasSameTitle)
}
