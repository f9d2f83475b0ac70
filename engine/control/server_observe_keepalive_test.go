package control

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
)

// These tests have servers with so many open connections that no fault shows in their counts. Passive health checks
// send such servers handshake probes, which the server's kernel answers without its program.

// A hostCondition says how a server treats a connection that arrives some time after the condition has begun. Chance is
// a random number from 0 to 1.
type hostCondition func(isFirst bool, since time.Duration, chance float64) hostResponse

// A hostResponse says how the kernel answers a handshake, and how long the program then takes for a check.
type hostResponse struct {
	kernel  checkResponse
	program time.Duration
}

// lostSYN is a handshake that succeeds when its first packet is repeated.
var lostSYN = checkResponse{delay: time.Second}

func onAllHosts(r hostResponse) hostCondition {
	return func(bool, time.Duration, float64) hostResponse { return r }
}

func onFirstHost(condition hostCondition) hostCondition {
	return func(isFirst bool, since time.Duration, chance float64) hostResponse {
		if !isFirst {
			return hostResponse{}
		}
		return condition(isFirst, since, chance)
	}
}

// pausing stops the program regularly, at a period that drifts against the interval of the checks.
func pausing(length time.Duration) hostCondition {
	const period = 7300 * time.Millisecond
	return func(_ bool, since time.Duration, _ float64) hostResponse {
		return hostResponse{program: max(0, length-since%period)}
	}
}

func queueing(longest time.Duration) hostCondition {
	return func(_ bool, _ time.Duration, chance float64) hostResponse {
		return hostResponse{program: time.Duration(chance * float64(longest))}
	}
}

// dropping loses a share of the handshakes, as a bad link or a full listen queue does.
func dropping(share float64, program time.Duration) hostCondition {
	return func(_ bool, _ time.Duration, chance float64) hostResponse {
		if chance < share {
			return hostResponse{kernel: lostSYN, program: program}
		}
		return hostResponse{program: program}
	}
}

// A hostProbe is a health check or a handshake with servers that are healthy until a condition begins.
type hostProbe struct {
	rig         *passiveRig
	condition   hostCondition
	begins      time.Time
	isHandshake bool
}

// Check implements [check.Check]. Its luck depends only on the server and the time, so that two runs of a test give
// their scheduled checks the same results.
func (p hostProbe) Check(ctx context.Context, t check.Target) check.Result {
	var response hostResponse
	if since := time.Since(p.begins); since >= 0 {
		response = p.condition(t.Addr == ipvstest.RIP(1), since, chanceOf(t.Addr, since))
	}
	if p.isHandshake {
		return response.kernel.await(ctx)
	}

	p.rig.mu.Lock()
	p.rig.runs++
	p.rig.mu.Unlock()
	return checkResponse{cause: response.kernel.cause, delay: response.kernel.delay + response.program}.await(ctx)
}

func chanceOf(server netip.AddrPort, at time.Duration) float64 {
	var seed [32]byte
	copy(seed[:], server.Addr().String()+" "+at.String())
	return rand.New(rand.NewChaCha8(seed)).Float64()
}

// withOpenConnections runs a test from the moment at which a condition begins. The checks run every two seconds and
// cover the servers' port.
func withOpenConnections(t *testing.T, condition hostCondition, hasHandshakes bool, test func(*passiveRig)) {
	var begins time.Time
	setup := func(r *passiveRig, s *model.Service) {
		begins = time.Now().Add(70 * time.Second)
		probe := hostProbe{rig: r, condition: condition, begins: begins}
		for _, srv := range s.Servers {
			srv.Checks[0].Probe = probe
			srv.Checks[0].Schedule = schedule.Every(2 * time.Second)
			srv.Checks[0].Limits.Fall = 100 // A server that left the table would lose its connections.
		}
		probe.isHandshake = true
		if hasHandshakes {
			s.Observe.Handshake = &model.Check{Probe: probe, Timeout: time.Second}
		}
	}
	withPassiveChecks(t, setup, func(r *passiveRig) {
		for n := 1; n <= 4; n++ {
			r.setActive(n, 5000)
		}
		advance(time.Until(begins))
		test(r)
	})
}

func TestHandshakesFindADeadServerAndSuspendNoOther(t *testing.T) {
	servertest.Slow(t)
	for name, c := range map[string]struct {
		condition hostCondition
		isDead    bool

		// losesHandshakes allows for checks that failed handshakes trigger.
		losesHandshakes bool
	}{
		"one is silent": {condition: onFirstHost(onAllHosts(hostResponse{kernel: silent})), isDead: true},
		"one refuses":   {condition: onFirstHost(onAllHosts(hostResponse{kernel: refuses})), isDead: true},

		"all are healthy":      {condition: onAllHosts(hostResponse{})},
		"the checks are slow":  {condition: onAllHosts(hostResponse{program: 800 * time.Millisecond})},
		"one pauses for 300ms": {condition: onFirstHost(pausing(300 * time.Millisecond))},
		"one pauses for 900ms": {condition: onFirstHost(pausing(900 * time.Millisecond))},
		"one pauses for 2s":    {condition: onFirstHost(pausing(2 * time.Second))},
		"one is overloaded":    {condition: onFirstHost(queueing(1200 * time.Millisecond))},
		"all are overloaded":   {condition: queueing(1200 * time.Millisecond)},

		"1% of the packets are lost":  {condition: dropping(0.01, 0), losesHandshakes: true},
		"all listen queues overflow":  {condition: dropping(0.3, 400*time.Millisecond), losesHandshakes: true},
		"30% of the packets are lost": {condition: dropping(0.3, 0), losesHandshakes: true},
		"10% of the packets are lost": {condition: dropping(0.1, 0), losesHandshakes: true},
		"one listen queue overflows":  {condition: onFirstHost(dropping(0.3, 200*time.Millisecond)), losesHandshakes: true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.isDead {
				withOpenConnections(t, c.condition, true, func(r *passiveRig) {
					r.expectWeights(500*time.Millisecond, "0 1 1 1")
				})
				return
			}

			without := countDisturbance(t, c.condition, false)
			with := countDisturbance(t, c.condition, true)
			t.Logf("without handshakes: %+v, with them: %+v", without, with)
			if with.suspensions > without.suspensions {
				t.Error("got more suspensions with handshakes, want no more")
			}
			if with.checks > without.checks && !c.losesHandshakes {
				t.Error("got more checks with handshakes, want no more")
			}
		})
	}
}

// A firewall that limits the rate of connections would block the director, so a policy has to ask for handshakes.
func TestOpenConnectionsCauseNoProbesByDefault(t *testing.T) {
	withOpenConnections(t, onAllHosts(hostResponse{}), false, func(r *passiveRig) {
		const scheduled = 4 * 30
		if got := r.runsDuring(func() { time.Sleep(time.Minute) }); got != scheduled {
			r.Errorf("got %d checks and probes in a minute, want only the %d scheduled checks", got, scheduled)
		}
	})
}

// A disturbance is what passive health checks have done to servers that are alive.
type disturbance struct{ suspensions, checks int }

func countDisturbance(t *testing.T, condition hostCondition, hasHandshakes bool) (d disturbance) {
	withOpenConnections(t, condition, hasHandshakes, func(r *passiveRig) {
		d.checks = r.runsDuring(func() { time.Sleep(5 * time.Minute) })
		r.mu.Lock()
		defer r.mu.Unlock()
		d.suspensions = strings.Count(strings.Join(r.events, " "), "suspect")
	})
	return d
}
