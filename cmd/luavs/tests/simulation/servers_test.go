package simulation

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/luaapi/policy"
)

// A server is the number of a real server.
type server int

// spare is the server that neither a policy nor the registry lists. Operators add it.
const spare server = 4

// otherServer stands for any server that the rules ignore, such as a sorry server. It is always healthy.
const otherServer server = 0

var (
	listedServers = []server{1, 2, 3}
	allServers    = []server{1, 2, 3, spare}
)

func (n server) String() string { return fmt.Sprintf("s%d", int(n)) }

// A condition is how a server treats new connections.
type condition string

const (
	healthy condition = "is healthy"
	refuses condition = "refuses connections"
	hangs   condition = "hangs"
	dead    condition = "is dead"
	full    condition = "has too many connections" // It still serves those that it has.

	hasBrokenPage condition = "has a broken health page" // It serves clients as usual.
)

// A machine is the true state of a server.
type machine struct {
	condition condition
	since     time.Time
	bootsAt   time.Time // It refuses connections until then.

	// onlyFor is the only director that sees the condition. If it is nil, all do.
	onlyFor *director

	// Checks give the wrong result until misleadsUntil.
	misleadsUntil time.Time

	// brokenBy is the update that has caused the condition, if any.
	brokenBy *work
}

// conditionOf returns the condition of a server, and since when it has had it.
func (w *world) conditionOf(n server) (condition, time.Time) {
	m := w.machines[n]
	switch {
	case time.Now().Before(m.bootsAt):
		return refuses, m.since
	case m.bootsAt.After(m.since):
		return m.condition, m.bootsAt
	}
	return m.condition, m.since
}

func (w *world) is(n server, want ...condition) bool {
	c, _ := w.conditionOf(n)
	return slices.Contains(want, c)
}

// hasBeen reports whether a server has had one of some conditions for long enough to be noticed.
func (w *world) hasBeen(n server, want ...condition) bool {
	return w.is(n, want...) && w.hasLasted(n, noticeTime)
}

// hasLasted reports whether a server has had its present condition for some time.
func (w *world) hasLasted(n server, d time.Duration) bool {
	_, since := w.conditionOf(n)
	return time.Since(since) > d
}

func (w *world) healServers() {
	for _, n := range allServers {
		if !w.is(n, healthy) {
			w.setCondition(n, healthy)
		}
	}
}

// misleadChecks falsifies at most one result of each director, which rise and fall must absorb.
func (w *world) misleadChecks(n server) {
	w.pass(riseTakes)
	w.locked(func() { w.machines[n].misleadsUntil = time.Now().Add(2 * time.Second) })
	w.pass(riseTakes)
}

func (w *world) setCondition(n server, c condition) {
	w.machines[n] = machine{condition: c, since: time.Now()}
}

const bootTakes = 15 * time.Second

func (w *world) boot(n server) {
	w.machines[n] = machine{condition: healthy, since: time.Now(), bootsAt: time.Now().Add(bootTakes)}
}

// canServe reports whether a server is of use to clients of the virtual server.
func (w *world) canServe(n server) bool {
	hasRole := !w.site.isDatabase || n == w.primary
	return hasRole && w.is(n, healthy, full, hasBrokenPage)
}

// hide makes a healthy server look dead to one director for a while.
func (w *world) hide(n server, from *director) {
	w.locked(func() {
		if w.is(n, healthy) {
			w.machines[n] = machine{condition: dead, since: time.Now(), onlyFor: from}
		}
	})
	w.pass(noticeTime)
	w.locked(func() {
		if w.machines[n].onlyFor != nil {
			w.setCondition(n, healthy)
		}
	})
}

// sees returns the condition of a server as the checks of a director find it.
func (d *director) sees(n server) condition {
	if only := d.world.machines[n].onlyFor; only != nil && only != d {
		return healthy
	}
	if d.lacksRouteTo(n) {
		return dead
	}
	c, _ := d.world.conditionOf(n)
	return c
}

func (d *director) lacksRouteTo(n server) bool {
	if d.flaw == lacksRoute {
		return n == singledOut
	}
	return d.flaw == lacksNetwork
}

func (d *director) replyOf(n server) check.Reply {
	w := d.world
	w.mu.Lock()
	defer w.mu.Unlock()
	c := d.sees(n)
	if time.Now().Before(w.machines[n].misleadsUntil) {
		c = map[condition]condition{healthy: refuses, refuses: healthy}[c]
	}
	reply := check.Reply{After: w.responseTakes, Reach: map[condition]check.Reach{refuses: check.Refuses, hangs: check.Hangs, dead: check.Dead}[c]}
	if c == hasBrokenPage {
		reply.Status = http.StatusInternalServerError
	}
	if d.flaw == seesDegraded && n == singledOut {
		reply.Status = http.StatusTooManyRequests
	}
	if d.flaw == seesOldCertificate {
		reply.Expires = w.began.Add(24 * time.Hour)
	}
	return reply
}

// simulateChecks makes the checks that are written in Go ask the world. Those in Lua reach it through dial.
func (d *director) simulateChecks(c config.Config) config.Config {
	isExample := d.world.site.example != nil
	simulate := func(s model.Server) model.Server {
		s.Checks = slices.Clone(s.Checks)
		for i := range s.Checks {
			c := &s.Checks[i]
			c.Jitter = 0
			if isExample {
				d.simplifyCheck(c)
			} else if !policy.IsScript(c.Probe) {
				c.Probe = &probe{d, c.Probe}
			}
		}
		return s
	}
	for i := range c.Jobs {
		// Nothing may wait for inotify.
		c.Jobs[i].Files = nil
	}
	for i := range c.Services {
		service := &c.Services[i]
		for i, s := range service.Servers {
			service.Servers[i] = simulate(s)
		}
		if isExample {
			d.simplify(service)
		}
		d.simulatePortProbe(service)
		if service.Spec.ServiceKey == d.world.site.key() {
			d.world.locked(func() { d.world.receiver.service = service.Name })
		}
		join := service.Join
		service.Join = func(m model.DynamicServer) (model.Server, error) {
			s, err := join(m)
			return simulate(s), err
		}
	}
	return c
}

// simulatePortProbe stops passive health checks from opening connections of their own.
func (d *director) simulatePortProbe(service *model.Service) {
	if service.Observe == nil {
		return
	}
	simulate := func(c *model.Check) *model.Check {
		if c == nil {
			return nil
		}
		simulated := *c
		simulated.Probe = &probe{director: d}
		return &simulated
	}
	observe := *service.Observe
	observe.Port, observe.Handshake = simulate(observe.Port), simulate(observe.Handshake)
	service.Observe = &observe
}

type probe struct {
	director *director
	real     check.Check // If it is nil, any response passes.
}

func (p *probe) Check(ctx context.Context, t check.Target) check.Result {
	// The simulation of a check reads no file.
	var hasToken bool
	p.director.world.locked(func() { hasToken = p.director.flaw != lacksToken })
	if !hasToken {
		return check.Result{Outcome: check.Unknown, Reason: "cannot read the token"}
	}
	return checks.Simulate(ctx, p.real, t, p.director.replyOf(p.director.world.site.serverAt(t.Addr)))
}

// dial connects to a database server, which speaks the protocol of Redis.
func (d *director) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	n := d.world.site.serverAt(netip.MustParseAddrPort(addr))
	reply := d.replyOf(n)
	if reply.Reach == check.Refuses || reply.Reach == check.Dead {
		return nil, reply.Await(ctx)
	}
	ours, theirs := net.Pipe()
	// Unlike a socket, a pipe has no buffer for the responses to commands that are sent together.
	const maxCommands = 3
	responses := make(chan string, maxCommands)
	go func() {
		defer theirs.Close()
		for response := range responses {
			io.WriteString(theirs, response)
		}
	}()
	go func() {
		defer close(responses)
		for lines := bufio.NewScanner(theirs); lines.Scan(); {
			if response := d.redisResponse(n, lines.Text()); response != "" {
				responses <- response
			}
		}
	}()
	return ours, nil
}

// redisResponse returns the response to the last line of a request, and nothing for other lines.
func (d *director) redisResponse(n server, line string) string {
	w := d.world
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case line == "PING" && d.sees(n) == full:
		return "-ERR max number of clients reached\r\n"
	case d.sees(n) != healthy:
		return ""
	case line == "PING":
		return "+PONG\r\n"
	case line == "server":
		// A simulated server never restarts into another role, so one run ID is enough.
		return "$8\r\nrun_id:1\r\n"
	case line != "replication":
		return ""
	}
	info := "role:master"
	if n != w.primary && d.flaw != seesPrimaries {
		info = "role:slave\r\nmaster_link_status:up"
	}
	if !w.canServe(w.primary) {
		info = strings.Replace(info, ":up", ":down", 1)
	}
	return fmt.Sprintf("$%d\r\n%s\r\n", len(info), info)
}
