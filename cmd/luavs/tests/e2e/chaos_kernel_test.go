//go:build kernel

package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

const (
	// chaosTurn is by when a server usually is where its health says after it has
	// changed: 2 s for fall and rise, 2 s for the second step of max_change, and
	// 3 s for a drain.
	chaosTurn = 8 * time.Second

	// chaosCalm is the same where the table has to be read first, after a
	// standstill or a start: 5 s to the next resync.
	chaosCalm = 10 * time.Second
)

// chaosForeign creates services that belong to other programs. LuaVS must not change them.
const chaosForeign = `ipvsadm -A -t 10.10.31.100:8081 -s sh -p 300
ipvsadm -a -t 10.10.31.100:8081 -r 192.168.31.101:80 -m -w 7
ipvsadm -A -f 9 -s rr`

// TestExtendedKernelChaos causes random failures while clients send requests: servers die, freeze and come
// back, are drained and resumed; policies fail; another program edits the service; the kernel module
// is unloaded, and replies of the kernel are lost; the daemon is stopped and killed; the clock is set;
// the disk of the saved state is full; the source of a server breaks.
//
// During all that, foreign services stay as they are. A healthy server that no event concerns stays in
// rotation, and an unhealthy one stays out. While no event concerns the service, no request fails, and
// the table is exactly as it should be. Checks and jobs continue. Memory and goroutines do not grow.
//
// The test runs for 45 s, or for LUAVS_CHAOS=10m (with LUAVS_KERNEL_TIMEOUT=900 and -timeout 20m), and
// until each event has happened. LUAVS_CHAOS_SEED is a number, or "random".
func TestExtendedKernelChaos(t *testing.T) {
	if !inGuest(t) {
		return
	}
	lasts, err := time.ParseDuration(os.Getenv("LUAVS_CHAOS"))
	if err != nil {
		lasts = 45 * time.Second
	}
	c := newChaos(t, chaosSeed(t))
	traffic := c.traffic()
	for end := time.Now().Add(lasts); (time.Now().Before(end) || !c.dealt) && !t.Failed(); {
		c.randomEvent()
		c.watch(time.Second/2 + time.Duration(c.Int64N(int64(min(8*time.Second, lasts/30)))))
	}
	c.settle()
	c.watch(chaosCalm + 3*time.Second)
	c.proves(traffic())
	c.checkLeaks()
}

// chaosSeed returns the seed in the environment, or a fixed one.
func chaosSeed(t *testing.T) uint64 {
	seed, text := uint64(1), os.Getenv("LUAVS_CHAOS_SEED")
	switch text {
	case "":
	case "random":
		seed = rand.Uint64()
	default:
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("LUAVS_CHAOS_SEED: %v", err)
		}
	}
	t.Logf("LUAVS_CHAOS_SEED=%d", seed)
	return seed
}

// rest says whether something must be in its desired state. After an event, the test lets it differ for a time, in
// which further events may come. Then it waits for the desired state, which must last until the next event.
type rest struct {
	until     time.Time
	disturbed bool
}

func (r *rest) disturb(within time.Duration) {
	r.disturbed = true
	if until := time.Now().Add(within); until.After(r.until) {
		r.until = until
	}
}

func (r *rest) calm() bool { return !r.disturbed }

// isDue reports whether it is time to wait for the desired state.
func (r *rest) isDue() bool { return r.disturbed && time.Now().After(r.until) }

// chaosServer is the true state of a web server.
type chaosServer struct {
	rest
	name   string
	state  string // "runs", "frozen" or "dead"
	marked bool   // it is to be drained
}

func (s *chaosServer) well() bool { return s.state == "runs" && !s.marked }

// chaos is the state of the test. Only the goroutine of the test uses it, except the fields that mu
// guards.
type chaos struct {
	*lab
	*rand.Rand
	daemon  *daemon
	path    string
	servers []*chaosServer
	nginx   map[string]*exec.Cmd // by host
	foreign string
	stands  bool          // the daemon is stopped
	full    bool          // the disk
	offset  time.Duration // by which the clock was set
	deck    []int         // the events that are still to come, of chaosEvents
	dealt   bool          // all of them have come

	proof proof
	sizes sizes
	beats beats

	last    atomic.Value // what happened last
	mu      sync.Mutex   // guards the rest of all
	service rest         // that of our service, and of all that is in it
}

func newChaos(t *testing.T, seed uint64) *chaos {
	c := &chaos{lab: newLab(t), nginx: map[string]*exec.Cmd{}, Rand: rand.New(rand.NewPCG(seed, 0)), sizes: sizes{byAge: map[int]size{}}, proof: proof{began: time.Now()}}
	c.sh(chaosForeign)
	c.foreign = c.foreignTable()
	for name := range spare {
		c.join(name)
		c.start(name)
	}
	for _, name := range []string{"web1", "web2", "web3", "web4"} {
		if name != "web4" {
			c.start(name)
		}
		c.servers = append(c.servers, &chaosServer{name: name, state: "runs"})
	}
	c.smallDisk()
	c.list(chaosListed)
	t.Setenv(faultsVariable, c.faultsFile())
	c.path = c.policy("chaos.lua", c.chaosPolicy("vs:up()", 1))
	t.Cleanup(c.resetClock)
	c.launch()
	t.Cleanup(func() {
		for _, s := range c.servers {
			c.signal(s, syscall.SIGCONT)
		}
	})
	c.holds("web1", "web2", "web3", "web4")
	c.watch(6 * time.Second) // to be compared with what comes later
	return c
}

// launch starts the daemon.
func (c *chaos) launch() {
	c.daemon = c.run(c.path)
	c.sizes.begin()
	c.beats = beats{}
}

// chaosPolicy returns a policy whose function returns the servers that decides selects, or else a
// sorry server. The third server comes from a source, and code adds the fourth. A job runs every
// second, and another one at a time of day.
func (c *chaos) chaosPolicy(decides string, weight int) string {
	return fmt.Sprintf(`
isolation(false)
local web = virtual_server "10.10.31.100:80" {
  scheduler = "rr", drain = "3s", max_change = { 2, within = "2s" },
  check = check.http { path = "/", every = "500ms", timeout = "400ms", rise = 2, fall = 2 },
  real_server "192.168.31.101:80" { weight = %[2]d }, real_server "192.168.31.102:80",
  servers_from = { source.file { path = %[3]q, every = "1s" } },
  policy = function(vs)
    local up = %[1]s
    if #up > 0 then return up end
    return { "192.168.31.109:80" }
  end,
}
on("start", function()
  if not store.get("added") then
    assert(web:add("192.168.31.104:80"))
    store.set("added", true)
  end
end)
local ticks = metrics.counter("chaos_ticks_total")
every("1s", function() ticks:add() end)
cron("0 * * * *", function() end)`, decides, weight, c.listing())
}

// disturb records an event that concerns some servers, or all if none is given, and how long they may
// take to reach their desired state.
func (c *chaos) disturb(what string, within time.Duration, servers ...*chaosServer) {
	c.t.Log(what)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last.Store(what)
	c.service.disturb(within)
	if len(servers) == 0 {
		servers = c.servers
	}
	for _, s := range servers {
		s.disturb(within)
	}
}

// touch records an event that may change the table and disturb requests, but must not affect a server.
func (c *chaos) touch(what string) {
	c.note(what)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.service.disturb(chaosCalm)
}

// note records an event that must affect neither servers nor requests, and must not delay other
// changes.
func (c *chaos) note(what string) {
	c.t.Log(what)
	c.last.Store(what)
}

// hinder records an event that must affect neither servers nor requests, but may delay changes that
// are due. Servers that are in their desired state must stay in it.
func (c *chaos) hinder(what string) {
	c.note(what)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.service.calm() {
		c.service.disturb(chaosCalm)
	}
	for _, s := range c.servers {
		if !s.calm() {
			s.disturb(chaosCalm)
		}
	}
}

// settle ends all failures.
func (c *chaos) settle() {
	c.room()
	c.list(chaosListed)
	c.resetClock()
	for _, s := range c.servers {
		if s.marked {
			c.mark(s)
		}
		if s.state != "runs" {
			c.revive(s)
		}
	}
	c.disturb("all is well again", chaosCalm)
}
