package engine

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

const (
	chaosServices = 6
	chaosServers  = 4 // of each service
	chaosSorry    = 900
	chaosForeign  = 800

	// chaosCalm is how long after an event a server must be in rotation or not, by its health: fall and
	// rise take 5 s, the next resync 5 s more, the second step of max_change 2 s, and first runs
	// after a stall 2 s.
	chaosCalm = 14 * time.Second

	// chaosEventDelay is how long after drift its event may come: at the next resync, or when the IPVS
	// table can be read again.
	chaosEventDelay = 20 * time.Second

	// chaosTick is the longest time without a run of the job that is due each second.
	chaosTick = 5 * time.Second
)

// disturbance is when an event last concerned a server or a service.
type disturbance struct{ disturbedAt time.Time }

func (r *disturbance) disturb() { r.disturbedAt = time.Now() }

func (r *disturbance) isCalm() bool { return time.Since(r.disturbedAt) > chaosCalm }

// chaosService is a virtual server of the world. Those with even numbers have a policy function, the
// second one has max_change, the last three drain, and the last two have a source that lists half of
// their servers.
type chaosService struct {
	disturbance
	number      int
	servers     []*chaosServer
	edited      time.Time // when another program changed it
	broken      bool      // its policy function fails
	sourceFault string    // how its source fails; empty: it works
}

func (s *chaosService) key() ipvs.ServiceKey { return tabletest.VIP(s.number + 1) }

func (s *chaosService) decides() bool { return s.number%2 == 0 }

func (s *chaosService) hasSource() bool { return s.number >= 4 }

func (s *chaosService) drain() time.Duration {
	if s.number >= 3 {
		return 5 * time.Second
	}
	return 0
}

// chaosServer is a server of the world.
type chaosServer struct {
	disturbance
	service      *chaosService
	addr         netip.AddrPort
	mode         string // of chaosModes
	marked       bool
	sourced      bool // the source of its service lists it
	gone         bool // that source does not list it any more
	servedBefore bool // it had to be in rotation when the network was lost
}

// chaosModes are the ways in which servers respond, and whether they are healthy then. Checks of broken
// ones have unknown results.
var chaosModes = map[string]bool{
	"pass":   true,
	"slow":   true,
	"refuse": false,
	"mute":   false,
	"late":   false,
	"broken": false,
}

// mustServe reports whether a server must be in rotation.
func (s *chaosServer) mustServe() bool { return chaosModes[s.mode] && !s.marked && !s.gone }

// weight returns the weight of a server in a version of the config.
func (s *chaosServer) weight(version int) int {
	if s.sourced {
		return 1
	}
	return 1 + version%3
}

// world is what the engine runs in: its kernel, and the checks, policy functions, sources and observer of
// its policy.
type world struct {
	*testing.T
	*ipvs.Memory
	*rand.Rand // chooses events

	saved    memoryKeeper
	services []*chaosService
	servers  []*chaosServer
	byAddr   map[netip.AddrPort]*chaosServer
	foreign  string // the foreign services, which must not change

	mu     sync.Mutex
	chance *rand.Rand // chooses delays and faults
	lost   bool       // the network is lost
	faults faults     // of the kernel
	jobRan time.Time  // when the job of each second last ran
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		T: t, Memory: ipvs.NewMemory(), Rand: rand.New(rand.NewPCG(seed, 0)), chance: rand.New(rand.NewPCG(seed, 1)),
		saved: newMemoryKeeper(), byAddr: map[netip.AddrPort]*chaosServer{}, jobRan: time.Now(),
	}
	for n := range chaosServices {
		s := &chaosService{number: n, disturbance: disturbance{time.Now()}}
		for i := range chaosServers {
			srv := &chaosServer{
				disturbance: disturbance{time.Now()},
				service:     s,
				addr:        tabletest.RIP(n*chaosServers + i + 1),
				mode:        "pass",
				sourced:     s.hasSource() && i >= chaosServers/2,
			}
			s.servers = append(s.servers, srv)
			w.servers = append(w.servers, srv)
			w.byAddr[srv.addr] = srv
		}
		w.services = append(w.services, s)
	}
	w.addForeign()
	w.foreign = w.foreignTable()
	return w
}

// addForeign adds two foreign services, one with an address and one with a firewall mark.
func (w *world) addForeign() {
	for _, line := range []string{
		"-A -t 10.0.0.200:80 -s sh", "-a -t 10.0.0.200:80 -r 192.168.0.1:80 -m -w 7",
		"-A -f 9 -s rr", "-a -f 9 -r 192.168.0.2:0 -m -w 1",
	} {
		c, err := ipvs.ParseChange(line)
		if err == nil {
			err = errors.Join(w.Memory.Apply([]ipvs.Change{c})...)
		}
		if err != nil {
			w.Fatal(err)
		}
	}
}

func (w *world) foreignTable() string {
	table, err := w.Memory.Table(tabletest.VIP(200), ipvs.MarkKey(9, ipvs.INET))
	if err != nil {
		w.Fatal(err)
	}
	return table.String()
}

// config declares all services. Each version has other weights.
func (w *world) config(version int) model.Config {
	isolation := model.Isolation{Hosts: 3, Services: 2, Hold: time.Minute}
	c := model.Config{Name: "chaos", Handle: &model.Handle{}, Observer: w, Isolation: isolation, Jobs: []model.Job{
		{Name: "each second", Schedule: model.Every(time.Second), Run: w.runJob},
		{Name: "each hour", Schedule: hourly{}, Run: func(context.Context) {}},
	}}
	for _, s := range w.services {
		c.Services = append(c.Services, w.declared(s, version))
	}
	return c
}

func (w *world) declared(s *chaosService, version int) model.Service {
	decl := model.Service{
		Name:  fmt.Sprint(s.number),
		Spec:  ipvs.Service{ServiceKey: s.key(), Scheduler: "wrr"},
		Drain: s.drain(),
	}
	decl.Join = func(m model.Member) (model.Server, error) { return w.server(s, m.Addr, m.Weight), nil }
	if s.decides() {
		decl.Decider = w
	}
	if s.number == 1 {
		decl.MaxChange = plan.MaxChange{Servers: chaosServers / 2, Within: 2 * time.Second}
	}
	if s.hasSource() {
		decl.Sources = []model.Discovery{
			{ID: "list", Source: chaosSource{w, s}, Every: 3 * time.Second, Timeout: time.Second},
		}
	}
	for _, srv := range s.servers {
		if !srv.sourced {
			decl.Servers = append(decl.Servers, w.server(s, srv.addr, srv.weight(version)))
		}
	}
	return decl
}

func (w *world) server(s *chaosService, addr netip.AddrPort, weight int) model.Server {
	destination := ipvs.Destination{Addr: addr, Weight: weight}
	return model.Server{Name: addr.String(), Destination: destination, Drain: s.drain(), Checks: []model.Check{{
		ID: "chaos", Probe: w, Schedule: model.Every(time.Second), Timeout: 500 * time.Millisecond,
		Fast: 400 * time.Millisecond, Limits: health.Limits{Rise: 2, Fall: 3},
	}}}
}

// runJob is the job of each second.
func (w *world) runJob(context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.jobRan = time.Now()
}

// Hears implements [model.Observer].
func (w *world) Hears(kind model.EventKind, _ ipvs.ServiceKey) bool { return kind == model.EventDrift }

// Observe implements [model.Observer]: drift must be recent.
func (w *world) Observe(e model.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.services {
		if s.key() == e.Service.Spec.ServiceKey && time.Since(s.edited) > chaosEventDelay {
			w.Errorf("drift of service %v, which was last changed %v ago: %v", s.key(), time.Since(s.edited), e.Drift)
		}
	}
}

// Check implements [checks.Check].
func (w *world) Check(ctx context.Context, t checks.Target) checks.Result {
	w.mu.Lock()
	mode, wait := w.byAddr[t.Addr].mode, time.Duration(w.chance.IntN(50))*time.Millisecond
	if w.lost {
		mode = "mute"
	}
	w.mu.Unlock()
	switch mode {
	case "slow":
		wait = 300 * time.Millisecond
	case "late":
		wait = 700 * time.Millisecond
	case "mute":
		wait = time.Hour
	}
	select {
	case <-ctx.Done():
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "no answer in time"}
	case <-time.After(wait):
	}
	switch mode {
	case "refuse":
		return checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "connection refused"}
	case "broken":
		return checks.Result{Cause: checks.Script, Reason: "attempt to index a nil value"}
	}
	return checks.Result{Outcome: checks.Pass, Reason: "status 200"}
}

// Decide implements [model.Decider]: it selects the servers that are up, or a sorry server.
func (w *world) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	w.mu.Lock()
	wrong := w.byAddr[v.Servers[0].Destination.Addr].service.broken
	w.mu.Unlock()
	if wrong {
		return model.Decision{}, errors.New("attempt to call a nil value")
	}
	up := upServers(v)
	if len(up) == 0 {
		up = []ipvs.Destination{{Addr: tabletest.RIP(chaosSorry), Weight: 1}}
	}
	return model.Decision{Members: up}, nil
}

// chaosSource lists half of the servers of a service.
type chaosSource struct {
	w *world
	s *chaosService
}

// List implements [model.Source].
func (src chaosSource) List(ctx context.Context) (model.Listing, error) {
	src.w.mu.Lock()
	how, listing := src.s.sourceFault, model.Listing{}
	for _, srv := range src.s.servers {
		if srv.sourced && !srv.gone {
			listing.Members = append(listing.Members, model.Member{Addr: srv.addr, Weight: srv.weight(0)})
		}
	}
	src.w.mu.Unlock()
	switch how {
	case "fails":
		return model.Listing{}, errors.New("no such host")
	case "is empty":
		return model.Listing{}, nil
	case "hangs":
		<-ctx.Done()
		return model.Listing{}, ctx.Err()
	case "lists one twice":
		listing.Members = append(listing.Members[:1], listing.Members[0])
	}
	return listing, nil
}
