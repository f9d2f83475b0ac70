package engine

import (
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/servertest"
	"luavs/engine/logtest"
	"luavs/engine/model"
)

// TestChaos injects random faults into an engine and its simulated world, and checks four times a second that:
//
//   - the services of other programs are unchanged;
//   - unless an event has concerned them recently, healthy servers are in rotation and others are not, and services are
//     in the kernel exactly as declared;
//   - jobs keep running.
//
// It also checks that goroutines and memory do not accumulate. A round is half an hour of virtual time with its own
// seed, which is logged. LUAVS_CHAOS_SEED sets the first seed, or "random". LUAVS_CHAOS_ROUNDS sets the number of rounds.
func TestChaos(t *testing.T) {
	servertest.Slow(t)
	rounds, _ := strconv.Atoi(os.Getenv("LUAVS_CHAOS_ROUNDS"))
	seed := firstChaosSeed(t)

	for range max(1, rounds) {
		t.Logf("LUAVS_CHAOS_SEED=%d", seed)
		synctest.Test(t, func(t *testing.T) {
			c := &chaos{world: newWorld(t, seed)}
			c.runRound()
		})
		if t.Failed() {
			return
		}
		seed++
	}
}

// firstChaosSeed returns the seed from the environment. The default is fixed, so that the test is reproducible.
func firstChaosSeed(t *testing.T) uint64 {
	text := os.Getenv("LUAVS_CHAOS_SEED")
	switch text {
	case "":
		return 1
	case "random":
		return rand.Uint64()
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("LUAVS_CHAOS_SEED: %v", err)
	}
	return seed
}

// chaos is the state of one round: a simulated world, and an engine that runs in it.
type chaos struct {
	*world
	engine     *Engine
	stopEngine func()
	log        logtest.Text

	// handle and version belong to the config that was loaded last.
	handle  *model.Handle
	version int

	// upcoming holds the next events, and lastEvent describes the latest one for failure messages.
	upcoming  []func(*chaos)
	lastEvent string

	// These fields count how often the state of a server or a service was predictable, and could be verified.
	serversVerified  int
	servicesVerified int
}

const (
	// chaosStep is the time between two verifications.
	chaosStep = 250 * time.Millisecond

	// eventChance is the probability of an event in each step. With more events, too little would be predictable.
	eventChance = 0.04

	// A round proves something only if it has verified enough. These limits leave room for unlucky seeds.
	minServersVerified  = 60_000
	minServicesVerified = 5_000
)

func (c *chaos) runRound() {
	const minutes, warmUpMinutes = 30, 5
	c.startEngine()
	maxGoroutines := runtime.NumGoroutine() + 2*len(c.servers)

	var warmHeap uint64
	for minute := 1; minute <= minutes; minute++ {
		c.runMinute()
		if got := runtime.NumGoroutine(); got > maxGoroutines {
			c.Errorf("after %d minutes: got %d goroutines, want at most %d", minute, got, maxGoroutines)
		}
		if minute == warmUpMinutes {
			warmHeap = heapSize()
		}
	}

	const megabyte = 1 << 20
	if got, limit := heapSize(), warmHeap*3/2+megabyte; got > limit {
		c.Errorf("the heap has grown from %d to %d bytes, want at most %d", warmHeap, got, limit)
	}
	if c.serversVerified < minServersVerified {
		c.Errorf("verified a server %d times, want at least %d", c.serversVerified, minServersVerified)
	}
	if c.servicesVerified < minServicesVerified {
		c.Errorf("verified a service %d times, want at least %d", c.servicesVerified, minServicesVerified)
	}
	c.Logf("verified a server %d times and a service %d times", c.serversVerified, c.servicesVerified)
	c.stopEngine()
}

func (c *chaos) runMinute() {
	const logBytesShown = 20_000
	for range time.Minute / chaosStep {
		if c.eventRand.Float64() < eventChance {
			c.causeNextEvent()
		}
		advance(chaosStep)

		c.verify()
		if c.Failed() {
			log := c.log.Take()
			c.Fatalf("the end of the log:\n%s", log[max(0, len(log)-logBytesShown):])
		}
	}

	// The log is discarded, because it would look like a memory leak.
	c.log.Take()
}

// startEngine starts an engine with the saved state, as the daemon does.
func (c *chaos) startEngine() {
	c.engine = New(c.world, slog.New(slog.NewTextHandler(&c.log, nil)))
	c.engine.machine = machineWith("")
	c.engine.UseKeeper(c.saved)
	c.stopEngine = startEngine(c.T, c.engine)
	c.load()
	must(c.T, c.engine.Release(c.Context()))
}

func (c *chaos) load() {
	config := c.config(c.version)
	mustLoad(c.T, c.engine, config)
	c.handle = config.Handle
}
