package engine

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// An observed is a test rig with one service of four servers and passive health checks. The servers are numbered from
// 1. Each has a health check on a separate port, so the passive health checks probe its service port as well.
type observed struct {
	*testing.T
	engine *Engine
	kernel *ipvs.Memory
	config model.Config

	// mu guards the fields below it.
	mu sync.Mutex

	// health and port say how each server responds on its health port and on its service port.
	health map[netip.Addr]answer
	port   map[netip.Addr]answer

	// runs counts the checks and probes of all servers.
	runs int

	// refused is nil until watchRefusals is called.
	refused chan struct{}

	events     []string
	lastReason string
}

// An answer is how a server responds to a check. The zero answer passes after a millisecond.
type answer struct {
	cause checks.Cause
	delay time.Duration
}

var (
	refuses = answer{cause: checks.Refused}
	silence = answer{delay: time.Hour}
)

// A farmProbe is a check of one port of the servers, which respond as its answers say.
type farmProbe struct {
	of      *observed
	answers map[netip.Addr]answer
}

// Asks names another port than the server's own, so that the check does not replace the port probe.
func (p farmProbe) Asks(server netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(server.Addr(), 81)
}

func (p farmProbe) Check(ctx context.Context, t checks.Target) checks.Result {
	p.of.mu.Lock()
	a := p.answers[t.Addr.Addr()]
	p.of.runs++
	if a == refuses {
		select {
		case p.of.refused <- struct{}{}:
		default:
		}
	}
	p.of.mu.Unlock()

	select {
	case <-ctx.Done():
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "timeout"}
	case <-time.After(time.Millisecond + a.delay):
	}
	if a.cause != checks.NoCause {
		return checks.Result{Outcome: checks.Fail, Cause: a.cause, Reason: "it failed"}
	}
	return checks.Result{Outcome: checks.Pass}
}

func (o *observed) Hears(kind model.EventKind, _ ipvs.ServiceKey) bool {
	return kind == model.EventSuspect || kind == model.EventTrusted || kind == model.EventDown
}

func (o *observed) Observe(e model.Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.events = append(o.events, fmt.Sprint(e.Kind, " ", e.Server.Name))
	o.lastReason = e.Reason
}

// withObserved runs a test in virtual time, once all servers are up. The setup, which may be nil, can change the rig
// and its service before the service is loaded.
func withObserved(t *testing.T, setup func(*observed, *model.Service), test func(*observed)) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		o := &observed{T: t, engine: e, kernel: kernel, health: map[netip.Addr]answer{}, port: map[netip.Addr]answer{}}
		service := o.newService()
		if setup != nil {
			setup(o, &service)
		}
		o.config = model.Config{Name: "web", Services: []model.Service{service}, Observer: o}
		o.load()
		o.expectWeights(time.Minute, "1 1 1 1")
		test(o)
	})
}

func (o *observed) newService() model.Service {
	service := model.Service{
		Name: "web",
		Spec: ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "rr"},
		Observe: &model.Observe{
			Patience: 100 * time.Millisecond,
			Percent:  50,
			Port:     &model.Check{Probe: farmProbe{o, o.port}, Timeout: time.Second},
		},
	}
	check := model.Check{
		ID:       "http",
		Probe:    farmProbe{o, o.health},
		Shared:   true,
		OnDemand: true,
		Schedule: model.Every(10 * time.Second),
		Timeout:  time.Second,
		Limits:   health.Limits{Rise: 2, Fall: 3},
	}
	for n := 1; n <= 4; n++ {
		service.Servers = append(service.Servers, model.Server{
			Name:        fmt.Sprint(n),
			Destination: tabletest.Dest(fmt.Sprint(n, "=1")),
			Checks:      []model.Check{check},
		})
	}
	return service
}

func (o *observed) load() {
	if err := o.engine.Load(o.Context(), o.config); err != nil {
		o.Fatal(err)
	}
}

// set changes how some servers respond. The answers are either o.health or o.port.
func (o *observed) set(answers map[netip.Addr]answer, a answer, servers ...int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, n := range servers {
		answers[tabletest.RIP(n).Addr()] = a
	}
}

// setActive sets the number of active connections that the kernel reports for a server.
func (o *observed) setActive(server int, active uint32) {
	o.Helper()
	if err := o.kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(server), active, 0); err != nil {
		o.Fatal(err)
	}
}

// watchRefusals returns a channel that receives a value when a server refuses a check or a probe.
func (o *observed) watchRefusals() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.refused = make(chan struct{}, 1)
	return o.refused
}

// runsDuring returns how many checks and probes begin while a function runs.
func (o *observed) runsDuring(f func()) int {
	before := o.runCount()
	f()
	return o.runCount() - before
}

func (o *observed) runCount() int {
	synctest.Wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.runs
}

// suspect acts as if each of the servers had refused a client.
func (o *observed) suspect(servers ...int) {
	for _, n := range servers {
		if err := o.engine.Suspect(o.Context(), tabletest.VIP(1), tabletest.RIP(n)); err != nil {
			o.Fatal(err)
		}
	}
}

// expectWeights lets time pass, and then compares the weights of all servers in the kernel's table.
func (o *observed) expectWeights(after time.Duration, want string) {
	o.Helper()
	time.Sleep(after)
	synctest.Wait()
	table, err := o.kernel.Table()
	if err != nil {
		o.Fatal(err)
	}
	var weights []string
	for _, e := range table {
		for _, d := range e.Destinations {
			weights = append(weights, fmt.Sprint(d.Weight))
		}
	}
	if got := strings.Join(weights, " "); got != want {
		o.Fatalf("got weights %s, want %s", got, want)
	}
}

// expectEvents compares the events since its last call.
func (o *observed) expectEvents(want string) {
	o.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	if got := strings.Join(o.events, ", "); got != want {
		o.Errorf("got events %q, want %q", got, want)
	}
	o.events = nil
}

func (o *observed) expectReason(want string) {
	o.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.lastReason != want {
		o.Errorf("got reason %q, want %q", o.lastReason, want)
	}
}

func (o *observed) status() status.ServiceStatus {
	o.Helper()
	all, err := o.engine.Status(o.Context())
	if err != nil {
		o.Fatal(err)
	}
	return all.Policies[0].Services[0]
}
