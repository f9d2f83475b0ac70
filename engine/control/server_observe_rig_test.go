package control

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// Passive health checks (the policy field observe) watch the traffic of clients. If a server shows signs of trouble,
// they test it immediately. If it fails while a peer passes, it is a suspect, and has weight 0 until it passes again.

// A passiveRig runs an engine with one service of four servers and passive health checks. The servers are numbered from
// 1. Each has a health check on a separate port, so the passive health checks probe its service port as well.
type passiveRig struct {
	*testing.T
	engine *Engine
	kernel *ipvs.Memory
	config config.Config

	// mu guards the fields below it.
	mu sync.Mutex

	// healthPort and servicePort say how each server responds on these ports.
	healthPort  responses
	servicePort responses

	// runs counts the checks and probes of all servers.
	runs int

	// refused is nil until watchRefusals is called.
	refused chan struct{}

	events     []string
	lastReason string
}

// A checkResponse is how a server responds to a check. It passes unless it has a cause of failure.
type checkResponse struct {
	cause check.Cause
	delay time.Duration
}

var (
	healthy = checkResponse{}
	refuses = checkResponse{cause: check.Refused}
	silent  = checkResponse{delay: time.Hour}
)

// await returns the result of a check that gets this response, which takes a millisecond in addition to its delay.
func (r checkResponse) await(ctx context.Context) check.Result {
	select {
	case <-ctx.Done():
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "timeout"}
	case <-time.After(time.Millisecond + r.delay):
	}
	if r.cause != check.NoCause {
		return check.Result{Outcome: check.Fail, Cause: r.cause, Reason: "it failed"}
	}
	return check.Result{Outcome: check.Pass}
}

// responses says how each server responds on one port. A server without an entry is healthy.
type responses map[netip.Addr]checkResponse

// A rigProbe is a check of one port of the rig's servers.
type rigProbe struct {
	rig       *passiveRig
	responses responses
}

// Asks tells the engine which address the check connects to. It is not the service port, because a check of that port
// would make a separate probe of it unnecessary.
func (p rigProbe) Asks(server netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(server.Addr(), 81)
}

// Check implements [check.Check].
func (p rigProbe) Check(ctx context.Context, t check.Target) check.Result {
	p.rig.mu.Lock()
	response := p.responses[t.Addr.Addr()]
	p.rig.runs++
	if response == refuses {
		select {
		case p.rig.refused <- struct{}{}:
		default:
		}
	}
	p.rig.mu.Unlock()

	return response.await(ctx)
}

// Hears implements [model.Observer].
func (r *passiveRig) Hears(kind model.EventKind, _ ipvs.ServiceKey) bool {
	return kind == model.EventSuspect || kind == model.EventTrusted || kind == model.EventDown
}

// Observe implements [model.Observer].
func (r *passiveRig) Observe(e model.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, fmt.Sprint(e.Kind, " ", e.Server.Name))
	r.lastReason = e.Reason
}

// withPassiveChecks runs a test in virtual time, once all servers are up. The setup, which may be nil, can change the
// rig and its service before the service is loaded.
func withPassiveChecks(t *testing.T, setup func(*passiveRig, *model.Service), test func(*passiveRig)) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		r := &passiveRig{T: t, engine: e, kernel: kernel, healthPort: responses{}, servicePort: responses{}}
		service := r.newService()
		if setup != nil {
			setup(r, &service)
		}
		r.config = config.Config{Name: "web", Services: []model.Service{service}, Observer: r}
		r.load()
		r.expectWeights(time.Minute, "1 1 1 1")
		test(r)
	})
}

func (r *passiveRig) newService() model.Service {
	service := model.Service{
		Name: "web",
		Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "rr"},
		Observe: &model.Observe{
			Patience: 100 * time.Millisecond,
			Percent:  50,
			Port:     &model.Check{Probe: rigProbe{r, r.servicePort}, Timeout: time.Second},
		},
	}
	check := model.Check{
		ID:       "http",
		Probe:    rigProbe{r, r.healthPort},
		Shared:   true,
		OnDemand: true,
		Schedule: schedule.Every(10 * time.Second),
		Timeout:  time.Second,
		Limits:   model.HealthLimits{Rise: 2, Fall: 3},
	}
	for n := 1; n <= 4; n++ {
		service.Servers = append(service.Servers, model.Server{
			Name:        fmt.Sprint(n),
			Destination: ipvs.Destination{Addr: ipvstest.RIP(n), Weight: 1},
			Checks:      []model.Check{check},
		})
	}
	return service
}

func (r *passiveRig) load() { mustLoad(r.T, r.engine, r.config) }

// respond changes how some servers respond on a port, which is either r.healthPort or r.servicePort.
func (r *passiveRig) respond(port responses, response checkResponse, servers ...int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range servers {
		port[ipvstest.RIP(n).Addr()] = response
	}
}

// setActive sets the number of active connections that the kernel reports for a server.
func (r *passiveRig) setActive(server int, active uint32) {
	r.Helper()
	must(r.T, r.kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(server), active, 0))
}

// watchRefusals returns a channel that receives a value when a server refuses a check or a probe.
func (r *passiveRig) watchRefusals() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refused = make(chan struct{}, 1)
	return r.refused
}

// runsDuring returns how many checks and probes begin while a function runs.
func (r *passiveRig) runsDuring(f func()) int {
	before := r.runCount()
	f()
	return r.runCount() - before
}

func (r *passiveRig) runCount() int {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.runs
}

// suspect acts as if each of the servers had refused a client.
func (r *passiveRig) suspect(servers ...int) {
	for _, n := range servers {
		must(r.T, r.engine.Suspect(r.Context(), ipvstest.VIP(1), ipvstest.RIP(n)))
	}
}

// expectWeights lets time pass, and then compares the weights of all servers in the kernel's table. A suspect has
// weight 0, whereas a server that is down is missing.
func (r *passiveRig) expectWeights(after time.Duration, want string) {
	r.Helper()
	advance(after)

	var weights []string
	for _, entry := range mustTable(r.T, r.kernel) {
		for _, d := range entry.Destinations {
			weights = append(weights, fmt.Sprint(d.Weight))
		}
	}
	if got := strings.Join(weights, " "); got != want {
		r.Fatalf("got weights %s, want %s", got, want)
	}
}

// expectEvents compares the events since its last call.
func (r *passiveRig) expectEvents(want string) {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if got := strings.Join(r.events, ", "); got != want {
		r.Errorf("got events %q, want %q", got, want)
	}
	r.events = nil
}

// expectReason compares the reason of the latest event.
func (r *passiveRig) expectReason(want string) {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lastReason != want {
		r.Errorf("got reason %q, want %q", r.lastReason, want)
	}
}

func (r *passiveRig) status() status.ServiceStatus { return firstServiceStatus(r.T, r.engine) }
