package simulate

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"luavs/checks/check"
	"luavs/engine/alert/notify"
	"luavs/engine/pool/discovery"
	"luavs/internal/feed"
)

// A world simulates everything outside the daemon: the servers, the responses to the policy's calls, the lists of
// sources and the environment. The test changes it while the daemon's goroutines read it.
type world struct {
	timeline

	// lenient lets calls without a mock succeed. It is for luavs plan --down, which has no test that could mock them.
	lenient bool

	// redactor is nil in a test, whose secrets are made up.
	redactor *redactor

	// lifetime ends with the story. A program of exec.start outlives even the daemon, but not this.
	lifetime context.Context

	// observer is nil unless a search for faults runs the scenario.
	observer *observer

	// listsChanged wakes the sources that push their lists, after each t:source.
	listsChanged feed.Latest[struct{}]

	// exclusive says for the key of each virtual server whether its last decision was exclusive.
	exclusive sync.Map

	// mu guards the remaining fields. It is not held while a mock responds, because that can run Lua.
	mu sync.Mutex

	// behaviours has what the test has said about servers. An address with port 0 stands for a whole machine.
	behaviours map[netip.AddrPort]behaviour

	// serverNames has all real servers that the policies have had so far.
	serverNames map[netip.AddrPort]string

	// uses has the addresses of servers, checks and calls so far.
	uses map[netip.AddrPort]addressUse

	// These have the latest calls of the policies, oldest first. The many calls of health checks are kept apart, so that
	// they cannot displace the others in a long story.
	calls, checkCalls []call

	// sources has the names of all sources that the policies have had so far.
	sources []string

	// These record t:answer, t:source, t:track, t:env and t:assume_success. Later entries override earlier ones.
	rules          []*rule
	lists          []list
	tracks         trackRules
	env            map[string]string
	assumesSuccess bool
}

// A behaviour is what a simulated server does. The zero behaviour is that of a healthy one.
type behaviour struct {
	check.Reply

	// hasReply is true if the test has given the Reply, which then also goes to the policy's own calls.
	hasReply bool

	// If failure is not empty, the checks whose names contain failingChecks fail with that reason, whatever the Reply.
	failure       string
	failingChecks string

	// isHostDead is true after s:dies(), which also applies to the ports at which the other servers there are checked.
	isHostDead bool

	// isReportedByTest is true once the test sends the reports for check.ttl, which ends the automatic ones.
	isReportedByTest bool
}

func (b behaviour) isHealthy() bool { return b.Reach == check.Answers && b.failure == "" }

// An addressUse says what the policies do with an address.
type addressUse struct {
	// servers has the real servers whose checks connect to the address.
	servers []netip.AddrPort

	// checks has the names of the checks that connect to the address, or that belong to the real server there.
	checks []string
}

// noteUse records that an address is used. The server and the name of its check may be zero.
func (w *world) noteUse(addr, server netip.AddrPort, checkID string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	use := w.uses[addr]
	if server.IsValid() {
		use.servers = appendNew(use.servers, server)
	}
	if checkID != "" {
		use.checks = appendNew(use.checks, checkID)
	}
	w.uses[addr] = use
}

// A rule is the mock for the calls that match a pattern.
type rule struct {
	pattern call
	answer  func(call) check.Reply
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// setBehaviour sets what a server does. With port 0, it does so for all servers on the machine.
func (w *world) setBehaviour(addr netip.AddrPort, b behaviour) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if addr.Port() == 0 {
		maps.DeleteFunc(w.behaviours, func(other netip.AddrPort, _ behaviour) bool { return other.Addr() == addr.Addr() })
	}
	w.behaviours[addr] = b
}

// behaviourAt returns what happens at an address. A port that is not a real server, such as that of an agent, behaves
// like the real server on its machine whose checks use it, or else like any server there. Of several, it follows one that
// the test has made special.
func (w *world) behaviourAt(addr netip.AddrPort) behaviour {
	w.mu.Lock()
	defer w.mu.Unlock()
	if b, ok := w.behaviours[addr]; ok {
		return b
	}
	b := w.behaviours[netip.AddrPortFrom(addr.Addr(), 0)]
	if _, isServer := w.serverNames[addr]; isServer {
		return b
	}
	owners := w.uses[addr].servers
	isOnMachine := func(server netip.AddrPort) bool { return server.Addr() == addr.Addr() }
	hasLocalOwner := slices.ContainsFunc(owners, isOnMachine)
	for _, other := range slices.SortedFunc(maps.Keys(w.behaviours), netip.AddrPort.Compare) {
		isUnrelated := hasLocalOwner && !slices.Contains(owners, other) && !w.behaviours[other].isHostDead
		if !isOnMachine(other) || w.serverNames[other] == "" || isUnrelated {
			continue
		}
		b = w.behaviours[other]
		if b.hasReply || !b.isHealthy() {
			break
		}
	}
	return b
}

// behaviourForCheck returns what the check of a server meets at an address. s:fails() also applies on another machine,
// unless several servers are checked there, because they may share the result.
func (w *world) behaviourForCheck(server, addr netip.AddrPort) behaviour {
	b := w.behaviourAt(addr)
	if addr.Addr() == server.Addr() || b.failure != "" {
		return b
	}
	own := w.behaviourAt(server)
	w.locked(func() {
		if len(w.uses[addr].servers) == 1 {
			b.failure, b.failingChecks = own.failure, own.failingChecks
		}
	})
	return b
}

// lookupEnv implements [host.Mocks.Env].
func (w *world) lookupEnv(name string) (value string, isSet bool) {
	w.locked(func() { value, isSet = w.env[name] })
	if !isSet {
		w.observer.noteUnset(name)
	}
	return value, isSet
}

// An outside is the world as one daemon reaches it.
type outside struct {
	*world

	// caller is nil for the calls of the test itself.
	caller *process
}

// call implements [host.Mocks.Call].
func (o outside) call(ctx context.Context, name string, fields map[string]string) (check.Reply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(o.lifetime, cancel)
	defer stop()
	return o.await(ctx, call{name: name, fields: fields, by: o.caller})
}

// await returns the response to a call once its response time has passed.
func (w *world) await(ctx context.Context, c call) (check.Reply, error) {
	reply, err := w.reply(ctx, c)
	if err != nil {
		return check.Reply{}, err
	}
	reply.After = max(reply.After, w.minResponseTime(ctx))
	noteEnd := w.observer.noteAction(ctx, c, reply)
	err = reply.Await(ctx)
	noteEnd(err)
	return reply, err
}

// reply records a call to an address, and returns its response. A mock takes precedence over the server there.
func (w *world) reply(ctx context.Context, c call) (check.Reply, error) {
	if c.by.isKilled() {
		return check.Reply{Reach: check.Hangs}, nil
	}
	w.recordCall(ctx, c)
	if reply, ok := w.mockedReply(c); ok {
		return reply, nil
	}
	addr, _ := discovery.ParseAddr(c.fields["addr"]) // A host name gives the zero address, at which there is no server.
	checked, _ := ctx.Value(checkedServerKey{}).(netip.AddrPort)
	w.noteUse(addr, checked, "")
	server := w.behaviourAt(addr)
	switch {
	case c.by != nil && c.by.cannotReach(addr):
		return check.Reply{Reach: check.Dead}, nil
	case c.name == "icmp.ping" && server.Reach != check.Dead:
		return check.Reply{}, nil
	case server.hasReply || server.Reach != check.Answers:
		return server.Reply, nil
	}
	return check.Reply{}, w.handleUnmocked(ctx, c)
}

// recordCall keeps a call for the test's expectations. The timeline omits those of checks, which would bury all else.
func (w *world) recordCall(ctx context.Context, c call) {
	if isCheck(ctx) {
		w.locked(func() { w.checkCalls = appendRecent(w.checkCalls, c) })
	} else {
		w.locked(func() { w.calls = appendRecent(w.calls, c) })
		w.add("%s", c.by.label("call "+w.describe(ctx, c)))
	}
	w.observer.noteCall(ctx, c)
	w.observer.noteRequest(ctx, c)
}

func (w *world) describe(ctx context.Context, c call) string {
	if w.redactor == nil {
		return c.String()
	}
	return w.redactor.describe(ctx, c)
}

// mockedReply returns the response of the last mock that matches a call.
func (w *world) mockedReply(c call) (reply check.Reply, ok bool) {
	var rules []*rule
	w.locked(func() { rules = w.rules })
	for _, r := range slices.Backward(rules) {
		if c.matches(r.pattern) {
			w.observer.noteMocked(c, r.pattern)
			return r.answer(c), true
		}
	}
	return check.Reply{}, false
}

// handleUnmocked deals with a call for which the test has no response. It returns nil if the call succeeds anyway.
func (w *world) handleUnmocked(ctx context.Context, c call) error {
	abortCheck, inCheck := ctx.Value(abortCheckKey{}).(func(call))
	switch {
	case inCheck:
		abortCheck(c)
	case w.lenient, c.name == "notify.mail", notify.IsDelivery(ctx):
		return nil
	case w.isAssumingSuccess():
		w.observer.noteAssumed(c)
		return nil
	default:
		w.gap("%s failed only because the test has no t:answer for it", strings.TrimSpace(c.name+" "+c.destination()))
	}
	return check.Faultf(check.Local, "the test has no t:answer for %v", c)
}

// abortCheckKey is the context key of a func(call), which ends a check that is written in Lua at a call without a mock.
type abortCheckKey struct{}

// checkedServerKey is the context key of the address of the real server that a check in Lua is about.
type checkedServerKey struct{}

// isCheck reports whether a call comes from a health check that is written in Lua.
func isCheck(ctx context.Context) bool { return ctx.Value(abortCheckKey{}) != nil }
