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
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// An observed is a service of four servers with passive health checks. Its check asks another port.
type observed struct {
	*testing.T
	engine *Engine
	kernel *ipvs.Memory
	config model.Config

	mu           sync.Mutex
	health, port map[netip.Addr]answer
	runs         int
	refused      chan struct{} // receives after a probe was refused, unless it is nil
	events       []string
	reason       string // of the last event
}

// An answer is how a server answers a probe. The zero answer passes after a millisecond.
type answer struct {
	cause checks.Cause
	delay time.Duration
}

var (
	refuses = answer{cause: checks.Refused}
	silence = answer{delay: time.Hour}
)

// A farmProbe gives the answers of one port.
type farmProbe struct {
	of      *observed
	answers map[netip.Addr]answer
}

func (p farmProbe) Asks(server netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(server.Addr(), 81)
}

func (p farmProbe) Check(ctx context.Context, t checks.Target) checks.Result {
	p.of.mu.Lock()
	a := p.answers[t.Addr.Addr()]
	p.of.runs++
	if a == refuses && len(p.of.refused) < cap(p.of.refused) {
		p.of.refused <- struct{}{}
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
	o.reason = e.Reason
}

func withObserved(t *testing.T, change func(*model.Service), f func(*observed)) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		o := &observed{T: t, engine: e, kernel: kernel, health: map[netip.Addr]answer{}, port: map[netip.Addr]answer{}}
		s := model.Service{
			Name: "web", Spec: ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "rr"},
			Observe: &model.Observe{Patience: 100 * time.Millisecond, Percent: 50, Port: &model.Check{Probe: farmProbe{o, o.port}, Timeout: time.Second}},
		}
		for n := 1; n <= 4; n++ {
			s.Servers = append(s.Servers, model.Server{Name: fmt.Sprint(n), Destination: tabletest.Dest(fmt.Sprint(n, "=1")), Checks: []model.Check{{
				ID: "http", Probe: farmProbe{o, o.health}, Shared: true, OnDemand: true,
				Schedule: model.Every(10 * time.Second), Timeout: time.Second, Limits: health.Limits{Rise: 2, Fall: 3},
			}}})
		}
		if change != nil {
			change(&s)
		}
		o.config = model.Config{Name: "web", Services: []model.Service{s}, Observer: o}
		o.load()
		o.expect(time.Minute, "1 1 1 1")
		f(o)
	})
}

func (o *observed) load() {
	if err := o.engine.Load(o.Context(), o.config); err != nil {
		o.Fatal(err)
	}
}

func (o *observed) set(answers map[netip.Addr]answer, a answer, servers ...int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, n := range servers {
		answers[tabletest.RIP(n).Addr()] = a
	}
}

func (o *observed) runCount() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.runs
}

func (o *observed) suspect(servers ...int) {
	for _, n := range servers {
		if err := o.engine.Suspect(o.Context(), tabletest.VIP(1), tabletest.RIP(n)); err != nil {
			o.Fatal(err)
		}
	}
}

// expect waits, and compares the weights in all services.
func (o *observed) expect(after time.Duration, want string) {
	o.Helper()
	time.Sleep(after)
	synctest.Wait()
	table, _ := o.kernel.Table()
	var weights []string
	for _, e := range table {
		for _, d := range e.Destinations {
			weights = append(weights, fmt.Sprint(d.Weight))
		}
	}
	if got := strings.Join(weights, " "); got != want {
		o.Fatalf("weights %s, want %s", got, want)
	}
}

func (o *observed) expectEvents(want string) {
	o.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	if got := strings.Join(o.events, ", "); got != want {
		o.Errorf("events %q, want %q", got, want)
	}
	o.events = nil
}

func (o *observed) expectReason(want string) {
	o.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.reason != want {
		o.Errorf("reason %q, want %q", o.reason, want)
	}
}
