package engine

import (
	"context"
	"errors"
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

// TestChaos breaks everything at random, and checks four times a second what must always hold: foreign
// services are never changed; without recent events, healthy servers are in rotation and others are not,
// and services are in the kernel exactly as declared; jobs run on; and memory does not grow. A round is
// half an hour of virtual time with a seed of its own, which is logged. LUAVS_CHAOS_SEED is the first
// seed, or "random"; LUAVS_CHAOS_ROUNDS is the number of rounds.
func TestChaos(t *testing.T) {
	if !servertest.Slow(t) {
		return
	}
	rounds, _ := strconv.Atoi(os.Getenv("LUAVS_CHAOS_ROUNDS"))
	seed := chaosSeed(t)
	for range max(1, rounds) {
		t.Logf("LUAVS_CHAOS_SEED=%d", seed)
		synctest.Test(t, func(t *testing.T) { (&chaos{world: newWorld(t, seed)}).round() })
		if t.Failed() {
			return
		}
		seed++
	}
}

// chaosSeed returns the seed in the environment; by default it is always the same.
func chaosSeed(t *testing.T) uint64 {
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

// chaos is one round: a world, and an engine in it.
type chaos struct {
	*world
	engine        *Engine
	stop          func() // ends the engine
	log           logtest.Text
	handle        *model.Handle
	version       int
	deck          []int  // the next events, of chaosEvents
	last          string // the last event, for messages
	serverChecks  int    // checks of calm servers
	serviceChecks int    // checks of services with calm servers only
}

// chaosRate is the probability of an event in a quarter of a second. With more events, too few servers
// would be calm.
const chaosRate = 0.04

// A round proves something only with enough checks. These are a little less than usual.
const (
	leastServerChecks  = 60_000
	leastServiceChecks = 5_000
)

// round runs for half an hour.
func (c *chaos) round() {
	c.start()
	var before uint64
	idle := runtime.NumGoroutine()
	for minute := range 30 {
		c.minute()
		if n := runtime.NumGoroutine(); n > idle+2*len(c.servers) {
			c.Errorf("%d goroutines at first, %d after %d minutes", idle, n, minute+1)
		}
		if minute == 4 {
			before = heapSize()
		}
	}
	if after := heapSize(); after > before*3/2+1<<20 {
		c.Errorf("the heap had %d bytes after five minutes, and has %d after half an hour", before, after)
	}
	if c.serverChecks < leastServerChecks || c.serviceChecks < leastServiceChecks {
		c.Errorf("looked at a server %d times and at a service %d times, want %d and %d: the rest was not known",
			c.serverChecks, c.serviceChecks, leastServerChecks, leastServiceChecks)
	}
	c.Logf("looked at a server %d times and at a service %d times", c.serverChecks, c.serviceChecks)
	c.stop()
}

// minute runs for a minute.
func (c *chaos) minute() {
	for range 60 * 4 {
		if c.Float64() < chaosRate {
			c.nextEvent()
		}
		time.Sleep(250 * time.Millisecond)
		synctest.Wait()
		c.checkAll()
		if c.Failed() {
			text := c.log.Take()
			c.Fatalf("the end of the log:\n%s", text[max(0, len(text)-20_000):])
		}
	}
	c.log.Take()
}

// start starts an engine with the saved state.
func (c *chaos) start() {
	ctx, end := context.WithCancel(c.Context())
	c.engine = New(c.world, slog.New(slog.NewTextHandler(&c.log, nil)))
	c.engine.machine = machineWith("")
	c.engine.UseKeeper(&c.saved)
	ended := make(chan error, 1)
	go func(e *Engine) { ended <- e.Run(ctx) }(c.engine)
	c.stop = func() {
		end()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			c.Errorf("Run: got %v, want context.Canceled", err)
		}
	}
	c.load()
	if err := c.engine.Release(c.Context()); err != nil {
		c.Fatal(err)
	}
}

// load loads the config.
func (c *chaos) load() {
	config := c.config(c.version)
	if err := c.engine.Load(c.Context(), config); err != nil {
		c.Fatal(err)
	}
	c.handle = config.Handle
}

func heapSize() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
