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

// This file simulates the world in which TestChaos runs an engine: its services, servers and sources.

const (
	chaosServices      = 6
	chaosServersOfEach = 4
	chaosScheduler     = "wrr"

	// These are the numbers of two servers that no service declares. The policy functions select the first if no server
	// is up, and another program adds the second to the table.
	chaosSorryServer      = 900
	chaosUndeclaredServer = 800

	// settleTime is how long the engine may take to catch up with an event. Checks need up to 5 s to change their
	// state, the next resync takes 5 s more, the second step of max_change 2 s, and the first runs after a stall 2 s.
	settleTime = 14 * time.Second

	// maxDriftDelay is how long after an edit of the table the engine may report it. It notices the edit at its next
	// resync, or when the table can be read again.
	maxDriftDelay = 20 * time.Second

	// maxJobGap is the longest acceptable time without a run of the job that is due each second.
	maxJobGap = 5 * time.Second
)

// A disturbance records when an event last concerned a server or a service.
type disturbance struct{ disturbedAt time.Time }

func (d *disturbance) disturb() { d.disturbedAt = time.Now() }

// isCalm reports whether the engine has had enough time to catch up with the last event.
func (d *disturbance) isCalm() bool { return time.Since(d.disturbedAt) > settleTime }

// A chaosService is a virtual server. Its number, from 0, decides which features it uses.
type chaosService struct {
	disturbance
	number  int
	servers []*chaosServer

	// editedAt is when another program last changed the service in the kernel.
	editedAt time.Time

	policyFunctionFails bool
	sourceFault         sourceFault
}

func (s *chaosService) key() ipvs.ServiceKey    { return tabletest.VIP(s.number + 1) }
func (s *chaosService) hasPolicyFunction() bool { return s.number%2 == 0 }
func (s *chaosService) hasMaxChange() bool      { return s.number == 1 }
func (s *chaosService) hasSource() bool         { return s.number >= 4 }

func (s *chaosService) drainTime() time.Duration {
	if s.number >= 3 {
		return 5 * time.Second
	}
	return 0
}

// A sourceFault says how a service discovery source misbehaves.
type sourceFault string

const (
	sourceWorks          sourceFault = ""
	sourceFails          sourceFault = "fails"
	sourceIsEmpty        sourceFault = "is empty"
	sourceHangs          sourceFault = "hangs"
	sourceListsDuplicate sourceFault = "lists a server twice"
)

// A serverMode says how a server responds to checks.
type serverMode string

const (
	modePass    serverMode = "pass"
	modeSlow    serverMode = "slow"
	modeRefuse  serverMode = "refuse"
	modeSilent  serverMode = "silent"
	modeTooLate serverMode = "too late"

	// modeBrokenCheck makes the check itself fail. Its result is unknown, so the server keeps whichever state it had.
	modeBrokenCheck serverMode = "broken check"
)

// A chaosServer is a real server.
type chaosServer struct {
	disturbance
	service *chaosService
	addr    netip.AddrPort
	mode    serverMode

	// isMarked is true while the server is drained or in maintenance.
	isMarked bool

	// isDiscovered is true if the server comes from the source of its service, and isUnlisted while that omits it.
	isDiscovered bool
	isUnlisted   bool

	// mustSurviveOutage is true if the server was in rotation when the director lost its network.
	mustSurviveOutage bool
}

// isPredictable reports whether the engine must agree with mustServe by now.
func (s *chaosServer) isPredictable() bool { return s.isCalm() && s.mode != modeBrokenCheck }

// mustServe reports whether the server belongs in rotation.
func (s *chaosServer) mustServe() bool {
	isHealthy := s.mode == modePass || s.mode == modeSlow
	return isHealthy && !s.isMarked && !s.isUnlisted
}

// weight returns the weight of the server in a version of the config.
func (s *chaosServer) weight(version int) int {
	if s.isDiscovered {
		return 1
	}
	return 1 + version%3
}

// A world is everything that the engine talks to: its kernel and disk, and the checks, policy functions, sources and
// observer of its policy.
type world struct {
	*testing.T
	*ipvs.Memory
	saved *memoryKeeper

	services []*chaosService
	servers  []*chaosServer
	serverAt map[netip.AddrPort]*chaosServer

	// foreign is the part of the table that belongs to other programs, and must never change.
	foreign string

	// eventRand chooses the events. Only the test's goroutine uses it, so the seed alone determines their order.
	eventRand *rand.Rand

	// mu guards the fields below it, and the state of the services and servers.
	mu sync.Mutex

	// faultRand chooses the response times of servers and the faults of the kernel.
	faultRand     *rand.Rand
	faults        faultRates
	isNetworkDown bool
	jobRanAt      time.Time
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		T:         t,
		Memory:    ipvs.NewMemory(),
		saved:     newMemoryKeeper(),
		serverAt:  map[netip.AddrPort]*chaosServer{},
		eventRand: rand.New(rand.NewPCG(seed, 0)),
		faultRand: rand.New(rand.NewPCG(seed, 1)),
		jobRanAt:  time.Now(),
	}
	for number := range chaosServices {
		w.addService(number)
	}
	w.addForeignServices()
	w.foreign = w.foreignTable()
	return w
}

// addService adds a service with healthy servers. If it has a source, that lists the second half of them.
func (w *world) addService(number int) {
	s := &chaosService{number: number}
	s.disturb()
	for i := range chaosServersOfEach {
		srv := &chaosServer{
			service:      s,
			addr:         tabletest.RIP(len(w.servers) + 1),
			mode:         modePass,
			isDiscovered: s.hasSource() && i >= chaosServersOfEach/2,
		}
		srv.disturb()
		s.servers = append(s.servers, srv)
		w.servers = append(w.servers, srv)
		w.serverAt[srv.addr] = srv
	}
	w.services = append(w.services, s)
}

// addForeignServices adds two services of other programs, one with an address and one with a firewall mark.
func (w *world) addForeignServices() {
	for _, line := range []string{
		"-A -t 10.0.0.200:80 -s sh",
		"-a -t 10.0.0.200:80 -r 192.168.0.1:80 -m -w 7",
		"-A -f 9 -s rr",
		"-a -f 9 -r 192.168.0.2:0 -m -w 1",
	} {
		change, err := ipvs.ParseChange(line)
		must(w.T, err)
		errs := w.Memory.Apply([]ipvs.Change{change})
		must(w.T, errors.Join(errs...))
	}
}

// foreignTable returns what the kernel has of the services that addForeignServices adds.
func (w *world) foreignTable() string {
	return mustTable(w.T, w.Memory, tabletest.VIP(200), ipvs.MarkKey(9, ipvs.INET)).String()
}

// config declares all services. Consecutive versions differ in their weights.
func (w *world) config(version int) model.Config {
	config := model.Config{
		Name:      "chaos",
		Handle:    &model.Handle{},
		Observer:  w,
		Isolation: model.Isolation{Hosts: 3, Services: 2, Hold: time.Minute},
		Jobs: []model.Job{
			{Name: "each second", Schedule: model.Every(time.Second), Run: w.recordJobRun},
			idleJob(hourly),
		},
	}
	for _, s := range w.services {
		config.Services = append(config.Services, w.declareService(s, version))
	}
	return config
}

func (w *world) declareService(s *chaosService, version int) model.Service {
	decl := model.Service{
		Name:  fmt.Sprint(s.number),
		Spec:  ipvs.Service{ServiceKey: s.key(), Scheduler: chaosScheduler},
		Drain: s.drainTime(),
		Join:  func(m model.Member) (model.Server, error) { return w.declareServer(s, m.Addr, m.Weight), nil },
	}
	if s.hasPolicyFunction() {
		decl.Decider = w
	}
	if s.hasMaxChange() {
		decl.MaxChange = plan.MaxChange{Servers: chaosServersOfEach / 2, Within: 2 * time.Second}
	}
	if s.hasSource() {
		source := chaosSource{world: w, service: s}
		decl.Sources = []model.Discovery{{ID: "list", Source: source, Every: 3 * time.Second, Timeout: time.Second}}
	}
	for _, srv := range s.servers {
		if !srv.isDiscovered {
			decl.Servers = append(decl.Servers, w.declareServer(s, srv.addr, srv.weight(version)))
		}
	}
	return decl
}

const chaosCheckTimeout = 500 * time.Millisecond

func (w *world) declareServer(s *chaosService, addr netip.AddrPort, weight int) model.Server {
	check := model.Check{
		ID:       "chaos",
		Probe:    w,
		Schedule: model.Every(time.Second),
		Fast:     400 * time.Millisecond,
		Timeout:  chaosCheckTimeout,
		Limits:   health.Limits{Rise: 2, Fall: 3},
	}
	return model.Server{
		Name:        addr.String(),
		Destination: ipvs.Destination{Addr: addr, Weight: weight},
		Drain:       s.drainTime(),
		Checks:      []model.Check{check},
	}
}

func (w *world) recordJobRun(context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.jobRanAt = time.Now()
}

// Hears implements [model.Observer]. Drift is a change that another program has made to one of the engine's services.
func (w *world) Hears(kind model.EventKind, _ ipvs.ServiceKey) bool { return kind == model.EventDrift }

// Observe implements [model.Observer]. It checks that the engine reports drift only after a real edit.
func (w *world) Observe(e model.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.services {
		sinceEdit := time.Since(s.editedAt)
		if s.key() == e.Service.Spec.ServiceKey && sinceEdit > maxDriftDelay {
			w.Errorf("got the drift %v of %v, want none, because its last edit was %v ago", e.Drift, s.key(), sinceEdit)
		}
	}
}

// Check implements [checks.Check].
func (w *world) Check(ctx context.Context, t checks.Target) checks.Result {
	w.mu.Lock()
	mode := w.serverAt[t.Addr].mode
	if w.isNetworkDown {
		mode = modeSilent
	}
	delay := time.Duration(w.faultRand.IntN(50)) * time.Millisecond
	w.mu.Unlock()

	switch mode {
	case modeSlow:
		delay = chaosCheckTimeout - 200*time.Millisecond
	case modeTooLate:
		delay = chaosCheckTimeout + 200*time.Millisecond
	case modeSilent:
		delay = time.Hour
	}
	select {
	case <-ctx.Done():
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "no response in time"}
	case <-time.After(delay):
	}

	switch mode {
	case modeRefuse:
		return checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "connection refused"}
	case modeBrokenCheck:
		return checks.Result{Outcome: checks.Unknown, Cause: checks.Script, Reason: "attempt to index a nil value"}
	}
	return checks.Result{Outcome: checks.Pass, Reason: "status 200"}
}

// Decide implements [model.Decider]. It selects the servers that are up, or else the sorry server.
func (w *world) Decide(_ context.Context, v *model.ServiceView) (model.Decision, error) {
	w.mu.Lock()
	s := w.serverAt[v.Servers[0].Destination.Addr].service
	isBroken := s.policyFunctionFails
	w.mu.Unlock()
	if isBroken {
		return model.Decision{}, errors.New("attempt to call a nil value")
	}

	selected := upServers(v)
	if len(selected) == 0 {
		selected = []ipvs.Destination{{Addr: tabletest.RIP(chaosSorryServer), Weight: 1}}
	}
	return model.Decision{Members: selected}, nil
}

// A chaosSource is the [model.Source] of a service.
type chaosSource struct {
	world   *world
	service *chaosService
}

func (src chaosSource) List(ctx context.Context) (model.Listing, error) {
	src.world.mu.Lock()
	fault := src.service.sourceFault
	var members []model.Member
	for _, srv := range src.service.servers {
		if srv.isDiscovered && !srv.isUnlisted {
			members = append(members, model.Member{Addr: srv.addr, Weight: srv.weight(0)})
		}
	}
	src.world.mu.Unlock()

	switch fault {
	case sourceFails:
		return model.Listing{}, errors.New("no such host")
	case sourceHangs:
		<-ctx.Done()
		return model.Listing{}, ctx.Err()
	case sourceIsEmpty:
		members = nil
	case sourceListsDuplicate:
		members = []model.Member{members[0], members[0]}
	}
	return model.Listing{Members: members}, nil
}
