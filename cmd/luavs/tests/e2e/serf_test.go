package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

const serfKey = "-encrypt=MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

// An agent is a real serf agent on loopback.
type agent struct {
	t                 *testing.T
	name, gossip, rpc string
	cmd               *exec.Cmd
}

func newAgent(t *testing.T, name string, flags ...string) *agent {
	a := &agent{t: t, name: name, gossip: servertest.Port(t).String(), rpc: servertest.Port(t).String()}
	a.start(flags...)
	t.Cleanup(a.kill)
	return a
}

func (a *agent) start(flags ...string) {
	a.cmd = exec.Command("serf", append([]string{"agent", "-node", a.name, "-bind", a.gossip, "-rpc-addr", a.rpc, "-profile=local", "-retry-interval=1s"}, flags...)...)
	if err := a.cmd.Start(); err != nil {
		a.t.Fatal(err)
	}
}

func (a *agent) kill() {
	a.cmd.Process.Kill()
	a.cmd.Wait()
}

func (a *agent) do(command string, args ...string) string {
	out, _ := exec.Command("serf", append([]string{command, "-rpc-addr", a.rpc}, args...)...).CombinedOutput()
	return string(out)
}

func TestServersAnnounceThemselvesBySerf(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "serf")
	lb := newAgent(t, "lb")
	daemon, _, log := startProxy(t, writeTemp(t, reportedShop+fmt.Sprintf(`
		virtual_server "%v" { name = "pool", servers_from = source.serf { agent = %q, tags = { role = "web" }, from = "127.0.0.0/8",
		  on = { deploy = function(ev) print(ev.name .. " of " .. ev.payload) end } } }`, servertest.Port(t), lb.rpc)), 3)
	logged := func() string { text, _ := os.ReadFile(log); return string(text) }
	logs := func(text string) func() bool { return func() bool { return strings.Contains(logged(), text) } }
	has := func(want string) func() bool {
		return func() bool {
			status, err := daemon.Status(t.Context())
			if err != nil {
				return false
			}
			pool, got := status.Policies[0].Services[len(status.Policies[0].Services)-1], ""
			for _, srv := range pool.Servers {
				got += fmt.Sprintf("%s %v, ", srv.Name, srv.State)
			}
			return got+fmt.Sprint(len(pool.Members), " in rotation") == want
		}
	}
	sendUntil := func(so func() bool, event ...string) { // events may get lost
		t.Helper()
		until(t, func() bool { lb.do("event", append([]string{"-coalesce=false"}, event...)...); return so() }, log)
	}
	until(t, logs("the agent has no key"), log)
	lb.kill()
	lb.start(serfKey)

	join := "-retry-join=" + lb.gossip
	newAgent(t, "stranger", strings.Replace(serfKey, "MDEy", "AAAA", 1), join, "-tag=role=web", "-tag=port=9")
	a := newAgent(t, "a", serfKey, join, "-tag=role=web", "-tag=port=1")
	b := newAgent(t, "b", serfKey, join, "-tag=role=web", "-tag=port=2", "-tag=state=maintenance")
	newAgent(t, "c", serfKey, join, "-tag=role=web", "-tag=port=http")
	until(t, has("a up, b maintenance, 1 in rotation"), log)
	until(t, logs("is left out: tags port and weight"), log)
	b.do("tags", "-delete=state")
	until(t, has("a up, b up, 2 in rotation"), log)

	sendUntil(has("a draining, b up, 1 in rotation"), "pause", "a")
	sendUntil(logs("b stays in pool"), "pause", "b 127.0.0.1 web")
	sendUntil(logs("serf event names no server"), "pause", "nobody")
	if err := daemon.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	sendUntil(logs("deploy of v7"), "deploy", "v7")
	sendUntil(has("a up, b up, 2 in rotation"), "resume", "a")

	lb.kill()
	before := len(logged())
	lb.start(serfKey, "-retry-join="+a.gossip)
	until(t, func() bool { return strings.Contains(logged()[before:], "server source works again") }, log)
	a.kill()
	until(t, func() bool { return strings.Contains(lb.do("members", "-name=a"), "failed") }, log)
	if logs("server removed")() {
		t.Errorf("the end of an agent removed a server:\n%s", logged())
	}
	b.do("leave")
	until(t, func() bool { lb.do("force-leave", "b"); return has("a up, 1 in rotation")() }, log) // serf takes some leaves for failures
}
