package control

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// Isolation has two sides. Servers that die while others respond must leave the table, and a director that loses its
// own link must keep the table. Both are tested on the same random sites, with each of these timings.

// A siteTiming is the schedule and the threshold of a site's checks.
type siteTiming struct {
	name                 string
	every, timeout, fast time.Duration
	fall                 int
}

var siteTimings = []siteTiming{
	{name: "default", every: 2 * time.Second, timeout: time.Second, fall: 3},
	{name: "fall 1", every: 2 * time.Second, timeout: time.Second, fall: 1},
	{name: "fastinter", every: 10 * time.Second, timeout: time.Second, fast: 500 * time.Millisecond, fall: 3},
	{name: "haproxy", every: 2 * time.Second, timeout: 2 * time.Second, fall: 3},
	{name: "keepalived", every: time.Minute, timeout: 5 * time.Second, fast: 3 * time.Second, fall: 2},
	{name: "ldirectord", every: 10 * time.Second, timeout: 30 * time.Second, fall: 1},
	{name: "short ldirectord", every: 5 * time.Second, timeout: 3 * time.Second, fall: 1},
	{name: "random"},
}

// round is the longest time between two results of a check.
func (s siteTiming) round() time.Duration { return s.every + s.timeout }

// untilDown is the longest time that a check needs to find a server dead.
func (s siteTiming) untilDown() time.Duration { return time.Duration(s.fall) * s.round() }

// A randomSite has machines that all serve the same virtual servers. It is their check, and reads the engine's log.
type randomSite struct {
	siteTiming
	random   *rand.Rand
	kernel   *ipvs.Memory
	services int
	machines []netip.Addr
	latency  map[netip.Addr]time.Duration

	// isSilent reports whether the packets to a machine are lost.
	isSilent atomic.Pointer[func(netip.Addr) bool]

	// isolationChanged receives a value when isolation begins or ends, unless it has one already.
	isolationChanged chan struct{}
}

func newRandomSite(timing siteTiming, seed uint64) *randomSite {
	const mostLatency = 50 * time.Millisecond
	s := &randomSite{
		siteTiming:       timing,
		random:           rand.New(rand.NewPCG(seed, 0)),
		kernel:           ipvs.NewMemory(),
		latency:          map[netip.Addr]time.Duration{},
		isolationChanged: make(chan struct{}, 1),
	}
	if timing.every == 0 {
		s.every = time.Second + s.upTo(20*time.Second)
		s.timeout = 2*mostLatency + s.upTo(2*s.every)
		s.fall = 1 + s.random.IntN(3)
	}
	s.services = 2 + s.random.IntN(2)
	for i := range 6 + s.random.IntN(20) {
		machine := netip.AddrFrom4([4]byte{192, 168, byte(i), byte(1 + s.random.IntN(250))})
		s.machines = append(s.machines, machine)
		s.latency[machine] = s.upTo(mostLatency)
	}
	s.setLink(true)
	return s
}

func (s *randomSite) upTo(limit time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(int64(limit)))
}

func (s *randomSite) silence(which func(netip.Addr) bool) { s.isSilent.Store(&which) }

func (s *randomSite) setLink(isUp bool) { s.silence(func(netip.Addr) bool { return !isUp }) }

// Check implements [check.Check]. It times out if the request or the response is lost.
func (s *randomSite) Check(ctx context.Context, target check.Target) check.Result {
	machine := target.Addr.Addr()
	isRequestLost := (*s.isSilent.Load())(machine)
	time.Sleep(s.latency[machine])
	isResponseLost := (*s.isSilent.Load())(machine)
	if isRequestLost || isResponseLost {
		<-ctx.Done()
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "no response"}
	}
	return check.Result{Outcome: check.Pass}
}

// Write receives one line of the log.
func (s *randomSite) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("no server responds;")) || bytes.Contains(line, []byte("a server responds again")) {
		select {
		case s.isolationChanged <- struct{}{}:
		default:
		}
	}
	return len(line), nil
}

// config has a hold that never expires during a test.
func (s *randomSite) config() config.Config {
	check := farmCheck(s)
	check.Schedule, check.Timeout, check.Fast, check.Limits.Fall = schedule.Every(s.every), s.timeout, s.fast, s.fall
	config := config.Config{Name: "site", Isolation: model.Isolation{Hosts: 3, Services: 2, Hold: 24 * time.Hour}}
	for i := range s.services {
		service := model.Service{Name: strconv.Itoa(i), Spec: ipvstest.Table(fmt.Sprintf("%d wrr: 1=1", i+1))[0].Service}
		for _, machine := range s.machines {
			to := ipvs.Destination{Addr: netip.AddrPortFrom(machine, uint16(80+i)), Weight: 1, Forward: ipvs.NAT}
			server := model.Server{Name: to.Addr.String(), Destination: to, Checks: []model.Check{check}}
			service.Servers = append(service.Servers, server)
		}
		config.Services = append(config.Services, service)
	}
	return config
}

// expectInRotation ends the test unless each virtual server has exactly these machines.
func (s *randomSite) expectInRotation(t *testing.T, want []netip.Addr) {
	t.Helper()
	synctest.Wait()
	table, err := s.kernel.Table()
	must(t, err)
	servers := map[netip.Addr]int{}
	for _, entry := range table {
		for _, d := range entry.Destinations {
			servers[d.Addr.Addr()]++
		}
	}
	for _, machine := range want {
		if servers[machine] != s.services {
			t.Fatalf("%v is in %d of %d virtual servers, with %+v", machine, servers[machine], s.services, s.siteTiming)
		}
	}
	if extra := len(servers) - len(want); extra > 0 {
		t.Fatalf("%d dead machines are in rotation, with %+v", extra, s.siteTiming)
	}
}

func (s *randomSite) awaitIsolationChange(t *testing.T, limit time.Duration) {
	t.Helper()
	select {
	case <-s.isolationChanged:
	case <-time.After(limit):
		t.Fatalf("isolation has neither begun nor ended within %v, with %+v", limit, s.siteTiming)
	}
}

// onRandomSites runs a test on sites whose servers are all in rotation.
func onRandomSites(t *testing.T, test func(*testing.T, *randomSite)) {
	servertest.Slow(t)
	const seedsPerTiming = 12
	for i := range seedsPerTiming * len(siteTimings) {
		timing := siteTimings[i%len(siteTimings)]
		t.Run(fmt.Sprintf("%s, seed %d", timing.name, i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newRandomSite(timing, uint64(i))
				e := New(Options{Kernel: s.kernel, Log: slog.New(slog.NewTextHandler(s, nil))})
				startEngine(t, e)
				e.machine = machineWith("")
				mustLoad(t, e, s.config())
				time.Sleep(2*s.round() + s.upTo(s.round()))
				s.expectInRotation(t, s.machines)
				test(t, s)
			})
		})
	}
}

func TestDeadServersLeaveWhileOthersRespond(t *testing.T) {
	onRandomSites(t, func(t *testing.T, s *randomSite) {
		alive := s.machines[:1+s.random.IntN(len(s.machines)-3)]
		last := alive[len(alive)-1]
		s.silence(func(machine netip.Addr) bool { return last.Less(machine) })

		// False alarms can last until two rounds after the first failures would have counted, which then count from zero.
		time.Sleep(2*s.untilDown() + 2*s.round())

		for range 5 {
			s.expectInRotation(t, alive)
			time.Sleep(s.upTo(s.round()))
		}
	})
}

func TestADirectorWhoseLinkFlapsKeepsItsTable(t *testing.T) {
	onRandomSites(t, func(t *testing.T, s *randomSite) {
		// Short periods are the hard ones, because only some of the checks notice them.
		mostlyShort := func() time.Duration { return s.upTo(2*s.round()) >> s.random.IntN(10) }
		for range 10 {
			s.setLink(false)
			s.awaitIsolationChange(t, s.untilDown()+s.round())
			s.expectInRotation(t, s.machines)
			time.Sleep(mostlyShort())
			s.expectInRotation(t, s.machines)

			s.setLink(true)
			s.awaitIsolationChange(t, 2*s.round())
			time.Sleep(mostlyShort())
			s.expectInRotation(t, s.machines)
		}
	})
}
