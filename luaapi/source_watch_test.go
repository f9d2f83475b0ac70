package luaapi

import (
	"strings"
	"testing"
	"time"
)

// watching declares two virtual servers with one watch function, which runs each function that is put into step.
const watching = `runs, step, entry = 0, false, false
local shared = source.lua { id = "registry", watch = function(publish)
  runs = runs + 1
  while true do
    local f = step
    step = false
    local reason = f and f(publish)
    if reason then return nil, reason end
    sleep "10ms"
  end
end }
web = virtual_server "10.0.0.1:80" { drain = 0, servers_from = shared }
virtual_server "10.0.0.1:81" { drain = 0, servers_from = shared }
`

// step runs code in the watch function, and compares the members of the first service and the problem of its source.
func (l *live) step(code, members, problem string) {
	l.Helper()
	l.lua("step = function(publish) " + code + " end")
	l.pass(200 * time.Millisecond)
	l.expect(code, l.members("tcp 10.0.0.1:80"), members)
	if got := l.lua("return web.sources[1].problem"); !strings.Contains(got, problem) || (got == "") != (problem == "") {
		l.Errorf("%s: the problem is %q, want %q", code, got, problem)
	}
}

func TestWatchFunction(t *testing.T) {
	const one, two = "192.168.0.1:80*1", "192.168.0.2:80*1"
	withActivePolicy(t, watching, func(l *live) {
		l.pass(11 * time.Second)
		l.step(``, "", "no list within 10s")
		l.step(`publish { "192.168.0.1" }`, one, "")
		l.expect("the second service", l.members("tcp 10.0.0.1:81"), "192.168.0.1:81*1")
		l.step(`for i = 200, 2, -1 do publish { "192.168.0." .. i } end`, two, "")
		l.step(`entry = { "192.168.0.1" } publish({ entry }, { immutable = true })`, one, "")
		l.step(`entry[1] = "192.168.0.2" publish { entry }`, two, "")
		l.step(`publish(nil, "no leader")`, two, "no leader")
		l.step(`publish({ "192.168.0.1" }, { partial = true, warning = "some are hidden" })`, one+" "+two, "some are hidden")
		l.step(`publish { "192.168.0.2" }`, two, "")
		l.step(`publish {}`, two, "empty list")
		l.step(`publish({}, { allow_empty = true })`, "", "")
		l.expect("runs", l.lua("return runs"), "1")

		l.step(`publish { "192.168.0.1" } return "gone"`, one, "gone")
		for code, problem := range map[string]string{
			`try(nil, "refused")`: "refused", `error "a bug"`: "a bug", `publish "web1"`: "want a list of servers",
		} {
			l.pass(time.Minute)
			l.step(code, one, problem)
		}
		l.pass(time.Minute)
		l.expect("runs", l.lua("return runs"), "5")
		l.step(`publish({ "no address!" }, { allow_empty = true })`, one, "no entry is valid")
		l.step(`publish { "192.168.0.2" }`, two, "")

		l.load(watching)
		l.step(``, two, "")
		l.expect("the list after a reload", l.lua("return web.sources[1].name, web.sources[1].age > 0, runs"), "registry true 1")
		l.step(`publish { "192.168.0.1" }`, one, "")
	})
}

func TestMistakesInWatchedSources(t *testing.T) {
	for source, want := range map[string]string{
		`source.lua { watch = print, every = "1s" }`:                             "neither every nor",
		`source.lua { watch = print, id = "added" }`:                             `other than "added"`,
		`source.consul {}`:                                                       "want the name of a service",
		`source.consul { service = "web", tag = "a" }`:                           `"tags"`,
		`source.consul { service = "web", address = "http://a:b@c" }`:            "without credentials",
		`source.consul { service = "web", token = "a", bearer_file = "/b" }`:     "not both",
		`source.consul { service = "web", max_watches = 0 }`:                     "want an integer",
		`source.kubernetes { service = "web" }`:                                  "a namespace and a name",
		`source.kubernetes { service = "a/web", node_port = 30080 }`:             "either service or node_port",
		`source.kubernetes { service = "a/web", bearer_file = "/b" }`:            "needs server",
		`source.kubernetes { service = "a/web", kubeconfig = "~/.kube/config" }`: "absolute path",
	} {
		_, err := Load(t.Context(), "policy.lua", []byte("\nvirtual_server '10.0.0.1:80' { servers_from = "+source+" }"), Options{})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "policy.lua:2") {
			t.Errorf("%s: got %v, want %q in line 2", source, err, want)
		}
	}
}

// The daemon stops the policies before the engine.
func TestAStoppedWatchHasNotFailed(t *testing.T) {
	withActivePolicy(t, watching, func(l *live) {
		l.step(`publish { "192.168.0.1" }`, "192.168.0.1:80*1", "")
		err := l.policy.Close(l.Context())
		if err != nil {
			t.Fatal(err)
		}
		l.pass(5 * time.Second)
		if logged := l.logged.String(); strings.Contains(logged, "source failed") {
			t.Errorf("the log has a failure:\n%s", logged)
		}
	})
}
