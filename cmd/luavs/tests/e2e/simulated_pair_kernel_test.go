//go:build kernel

package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/checktest"
)

// Each story is played on a real pair. What happens there becomes the expectations of a Lua test with the same steps.

const comparedPolicy = `local function note(...) exec.run { "NOTE", ... } end
local web = virtual_server "10.0.0.1:80" {
  name = "web", check = check.http { path = "/healthz" }, --[[policy]]
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
}
vrrp "web" {
  interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.0.3" }, sync = "eth1",
  addresses = { "10.0.0.1", { "192.168.0.254", interface = "eth1" } },
  on = { master = function() note "master" end, backup = function() note "backup" end },
}
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "/etc/luavs/pair.secret" }
on({ "up", "down" }, function(ev) if web.in_charge then note(ev.kind, ev.server.name) end end)
cron("0 3 29 2 *", { name = "backup", once = true }, function()
  local rs = web:find "web1"
  rs:drain { wait = true, duration = "1h" }
  note("job", rs.name)
  rs:resume()
end)
`

// A comparedStep is the same thing in a test and on the real pair.
type comparedStep struct {
	lua  string
	real func(*comparedPair)
}

var (
	web1Fails    = comparedStep{`t:server("web1"):refuses()`, func(p *comparedPair) { p.stop("web1") }}
	web1Recovers = comparedStep{`t:server("web1"):recovers()`, func(p *comparedPair) { p.start("web1") }}
	web1Drains   = comparedStep{`lb1:server("web1"):drain()`, func(p *comparedPair) { p.lb[0].says("exit 0", "drain", "web1") }}
	lb1Yields    = comparedStep{`lb1:yields()`, func(p *comparedPair) { p.lb[0].says("exit 0", "yield", "web") }}
	lb1Dies      = comparedStep{`lb1:dies()`, func(p *comparedPair) { p.lb[0].losePower() }}
	timePasses   = comparedStep{"", func(*comparedPair) {}}

	lb1Restarts = comparedStep{`lb1:restart()`, func(p *comparedPair) {
		p.lb[0].signal(syscall.SIGTERM)
		p.lb[0].boot()
	}}
	lb2LosesLink = comparedStep{`lb2:loses_link()`, func(p *comparedPair) { p.ip("", "link set lb2-outer down\nlink set lb2-inner down") }}
	lb2Recovers  = comparedStep{`lb2:recovers()`, func(p *comparedPair) { p.ip("", "link set lb2-outer up\nlink set lb2-inner up") }}
	jobStarts    = comparedStep{`lb1:run("backup", { wait = false })`, (*comparedPair).startJob}

	clientsConnect = comparedStep{`for _ = 1, 2 do table.insert(clients, t:connect "web") end`, (*comparedPair).connectTwo}
	clientsLeave   = comparedStep{`for _, c in ipairs(clients) do c:close() end`, (*comparedPair).closeAll}
)

func TestExtendedKernelASimulatedPairAgreesWithARealOne(t *testing.T) {
	withoutSync := []string{`sync = "eth1",`, ""}
	withPools := []string{"--[[policy]]", `policy = function(vs) return { vs:up()[1] } end,`}
	for _, story := range []struct {
		name  string
		edit  []string
		steps []comparedStep
	}{
		{"a server fails and recovers", nil, []comparedStep{web1Fails, web1Recovers}},
		{"the master dies", nil, []comparedStep{lb1Dies}},
		{"the master dies without sync", withoutSync, []comparedStep{lb1Dies}},
		{"the master yields and a server fails", nil, []comparedStep{lb1Yields, web1Fails}},
		{"the master restarts", nil, []comparedStep{lb1Restarts}},
		{"a drain outlives its master", nil, []comparedStep{web1Drains, lb1Dies}},
		{"the backup is cut off", nil, []comparedStep{lb2LosesLink, lb2Recovers}},
		{"connections hold up a job", nil, []comparedStep{jobStarts, clientsLeave}},
		{"the master of a waiting job dies", nil, []comparedStep{jobStarts, lb1Dies, clientsLeave}},
		{"the first pool returns", withPools, []comparedStep{web1Fails, clientsConnect, web1Recovers, timePasses}},
	} {
		t.Run(story.name, func(t *testing.T) {
			p := newComparedPair(t, strings.NewReplacer(story.edit...).Replace(comparedPolicy))
			script := `local lb1, lb2 = t:pair()
local clients, cut = {}, {}
t:answer("exec.run", {}, { code = 0 })
t:load "policies/web.lua"
`
			for _, step := range append([]comparedStep{clientsConnect}, story.steps...) {
				step.real(p)
				p.settle()
				script += step.lua + "\nt:wait '25s'\n"
			}
			p.expectInSimulation(script + p.expectations())
		})
	}
}

type comparedPair struct {
	*pair
	calls   string // the path of a file with a line for each
	clients []*comparedClient
}

type comparedClient struct {
	net.Conn
	server          string
	isCut, isClosed bool
}

func newComparedPair(t *testing.T, policy string) *comparedPair {
	p := &comparedPair{pair: newPair(t, "10.0.0.1")}
	p.addServers()
	p.calls = filepath.Join(p.dir, "calls")
	note := p.program("note", `echo "$(ip netns identify) $*" >>`+p.calls)
	p.policy("web.lua", p.withSecret(strings.Replace(policy, "NOTE", note, 1)))
	for _, d := range p.lb {
		d.runFlags = []string{"--allow-exec", "--exec-user", "root"}
	}
	p.lb[0].boot()
	p.lb[0].awaitServing()
	p.lb[1].boot()
	p.lb[1].awaitReady()
	return p
}

func (d *director) losePower() {
	d.cut("outer")
	d.cut("inner")
	d.signal(syscall.SIGKILL)
}

func (p *comparedPair) startJob() {
	cmd := luavs("jobs", "--run", "backup", "--listen", p.lb[0].luavs.socket)
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
}

func (p *comparedPair) connectTwo() {
	for range 2 {
		c, err := p.dialFrom("client")(p.t.Context(), "tcp", "10.0.0.1:80")
		if err != nil {
			p.t.Fatal(err)
		}
		p.t.Cleanup(func() { c.Close() })
		io.WriteString(c, "GET / HTTP/1.1\r\nHost: web\r\n\r\n")
		response, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			p.t.Fatal(err)
		}
		name, _ := io.ReadAll(response.Body)
		p.clients = append(p.clients, &comparedClient{Conn: c, server: strings.TrimSpace(string(name))})
	}
	p.useConnections()
}

func (p *comparedPair) closeAll() {
	for _, c := range p.clients {
		c.Close()
		c.isClosed = true
	}
}

func (p *comparedPair) useConnections() {
	for _, c := range p.clients {
		c.isCut = c.isCut || !c.isClosed && !isAlive(c)
	}
}

// settle lets 20 to 25 seconds pass. lb2 never dies.
func (p *comparedPair) settle() {
	p.lb[1].luavs.awaitResyncs(4)
	p.useConnections()
}

// expectations returns Lua that wants the rotation, the cut connections and the calls of the real pair.
func (p *comparedPair) expectations() string {
	var rotation, cut []string
	for line := range strings.Lines(p.sh("ip netns exec %s ipvsadm -Sn", p.reachedMaster().name)) {
		if words := strings.Fields(line); words[0] == "-a" && words[len(words)-1] != "0" {
			rotation = append(rotation, fmt.Sprintf("%q", words[4]))
		}
	}
	for _, c := range p.clients {
		if c.isCut {
			cut = append(cut, c.server)
		}
	}
	slices.Sort(cut)
	script := fmt.Sprintf(`t:expect("web", { %s })
for _, c in ipairs(clients) do if c.cut then table.insert(cut, c.server) end end
table.sort(cut)
assert(table.concat(cut, " ") == %q, "cut: " .. table.concat(cut, " "))
`, strings.Join(rotation, ", "), strings.Join(cut, " "))

	text, err := os.ReadFile(p.calls)
	if err != nil {
		p.t.Fatal(err)
	}
	calls := slices.Collect(strings.Lines(string(text)))
	for _, call := range slices.Compact(slices.Sorted(slices.Values(calls))) {
		director, arguments, _ := strings.Cut(strings.TrimSpace(call), " ")
		script += fmt.Sprintf("t:expect_called('exec.run', { command = %q, director = %s }, %d)\n",
			"note "+arguments, director, strings.Count(string(text), call))
	}
	return script + fmt.Sprintf("t:expect_called('exec.run', {}, %d)\n", len(calls))
}

// reachedMaster returns the director that gets the packets of the client.
func (p *comparedPair) reachedMaster() (master *director) {
	eventually(p.t, "a director gets the packets", func() bool {
		master = p.reached()
		return master != nil
	})
	return master
}

func (p *comparedPair) expectInSimulation(script string) {
	path := filepath.Join(p.dir, "web_test.lua")
	checktest.Write(p.t, path, []byte("test('the same', function(t)\n"+script+"end)\n"))
	out, err := luavs("test", "-v", path).CombinedOutput()
	p.t.Log(script)
	if err != nil {
		p.t.Errorf("the simulation differs: %v\n%s", err, out)
	}
}
