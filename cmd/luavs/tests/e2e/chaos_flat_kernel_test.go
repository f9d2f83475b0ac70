//go:build kernel

package e2e

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/servertest"
)

const (
	// chaosBeat is how often the test looks whether checks and jobs continue.
	chaosBeat = 8 * time.Second

	// chaosAge is how often the size of the daemon is measured.
	chaosAge = 5 * time.Second
)

// beats has the counters that must keep growing while the daemon runs, as they were at some time.
type beats struct {
	counts []uint64
	at     time.Time
}

// checkProgress checks that checks and jobs continue.
func (c *chaos) checkProgress() {
	if time.Since(c.beats.at) < chaosBeat {
		return
	}
	read := func() []uint64 { return append(c.daemon.checkRuns(), uint64(c.metric("chaos_ticks_total"))) }
	before := c.beats.counts
	eventually(c.t, fmt.Sprint("checks and jobs continue after ", c.last.Load()), func() bool {
		c.beats = beats{read(), time.Now()}
		for i := range min(len(before), len(c.beats.counts)) {
			if c.beats.counts[i] == before[i] {
				return false
			}
		}
		return true
	})
}

// metric returns a metric of the daemon, or 0 if it has none of that name.
func (c *chaos) metric(name string) float64 {
	ctx, cancel := context.WithTimeout(context.Background(), servertest.Patience)
	defer cancel()
	text, err := api.NewClient(c.daemon.socket).Metrics(ctx)
	if err != nil {
		c.t.Errorf("after %v: %v", c.last.Load(), err)
	}
	found := regexp.MustCompile(`(?m)^` + name + `(?:\{.*\})? (\S+)$`).FindSubmatch(text)
	if found == nil {
		return 0
	}
	value, err := strconv.ParseFloat(string(found[1]), 64)
	if err != nil {
		c.t.Errorf("%s: %v", found[0], err)
	}
	return value
}

// size is the memory and the number of goroutines of a daemon.
type size struct{ kB, goroutines int }

// sizes has the sizes of all daemons of the test, by their age.
type sizes struct {
	began    time.Time // the present one
	age      int       // in which it was measured last, of chaosAge; 0: it was not
	young    size      // what it took then for the first time
	first    size      // of all measured
	byAge    map[int]size
	compared int // with one before, of the same age
}

// begin starts the measurements of a new daemon.
func (z *sizes) begin() { z.began, z.age = time.Now(), 0 }

// measure checks at each age whether the daemon has grown: it must not be much larger than an earlier
// daemon of that age, nor than itself at the first measurement.
func (c *chaos) measure() {
	z := &c.sizes
	age := int(time.Since(z.began) / chaosAge)
	if age == z.age {
		return
	}
	now := size{c.resident(), int(c.metric("luavs_goroutines"))}
	if z.first == (size{}) {
		z.first = now
	}
	if z.age == 0 {
		z.young = now
	}
	z.age = age
	before, known := z.byAge[age]
	if known {
		z.compared++
	} else {
		z.byAge[age], before = now, now
	}
	if now.goroutines == 0 || now.goroutines > z.first.goroutines+20 || now.kB > before.kB*3/2+8_000 || now.kB > z.young.kB*2+10_000 {
		c.t.Errorf("after %v the daemon takes %+v; it took %+v when it was young, one as old took %+v, and the first one %+v", c.last.Load(), now, z.young, before, z.first)
	}
}

// resident returns the resident memory of the daemon, in kB.
func (c *chaos) resident() int {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.daemon.cmd.Process.Pid))
	if err != nil {
		c.t.Fatal(err)
	}
	kB, _ := strconv.Atoi(string(regexp.MustCompile(`VmRSS:\s+(\d+)`).FindSubmatch(text)[1]))
	return kB
}

// checkLeaks checks that the daemon has not leaked file descriptors or threads.
func (c *chaos) checkLeaks() {
	for what, most := range map[string]int{"fd": 60, "task": 60} {
		entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/%s", c.daemon.cmd.Process.Pid, what))
		if err != nil {
			c.t.Fatal(err)
		}
		if len(entries) > most {
			c.t.Errorf("%s of the daemon: %d, want at most %d", what, len(entries), most)
		}
	}
}
