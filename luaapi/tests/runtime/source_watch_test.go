package runtime_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A source lists the real servers of a virtual server. A source with a watch function is not polled. Instead, the
// function keeps running, and calls publish with each new list.

// watchedSourcePolicy declares two virtual servers that share one watch function. That function runs whatever
// runInWatch puts into the global next_step, and ends with a failure if the step returns a reason.
const watchedSourcePolicy = `
starts, next_step, entry = 0, false, false
local shared = source.lua { id = "registry", watch = function(publish)
  starts = starts + 1
  while true do
    local step = next_step
    next_step = false
    local reason = step and step(publish)
    if reason then return nil, reason end
    sleep "100ms"
  end
end }
web = virtual_server "10.0.0.1:80" { drain = 0, servers_from = shared }
virtual_server "10.0.0.1:81" { drain = 0, servers_from = shared }
`

// runInWatch runs code in the watch function of watchedSourcePolicy, and waits until it has taken effect.
func runInWatch(l *policytest.Live, code string) {
	l.Helper()
	l.RunLua("next_step = function(publish) " + code + " end")
	l.Advance(300 * time.Millisecond)
}

// expectWatchResult compares the members of the first virtual server, and expects that the source has no problem.
func expectWatchResult(l *policytest.Live, what, wantMembers string) {
	l.Helper()
	l.ExpectMembers(what, wantMembers)
	l.Expect("problem "+what, sourceProblem(l), "")
}

func TestAWatchThatPublishesNothingIsAProblemUntilItsFirstList(t *testing.T) {
	policytest.WithActivePolicy(t, watchedSourcePolicy, func(l *policytest.Live) {
		l.Advance(11 * time.Second)
		l.ExpectMembers("without a list", "")
		l.ExpectIn("problem", sourceProblem(l), "no list within 10s")

		runInWatch(l, `publish { "192.168.0.1" }`)
		expectWatchResult(l, "after the first list", "192.168.0.1:80*1")
	})
}

func TestOneWatchServesSeveralVirtualServers(t *testing.T) {
	policytest.WithActivePolicy(t, watchedSourcePolicy, func(l *policytest.Live) {
		runInWatch(l, `publish { "192.168.0.1" }`)

		expectWatchResult(l, "of port 80", "192.168.0.1:80*1")
		l.Expect("members of port 81", l.Members("tcp 10.0.0.1:81"), "192.168.0.1:81*1")
		l.ExpectLua("starts of the watch function", `return starts`, "1")
	})
}

// Each step builds on the list of the previous one.
func TestEachCallOfPublishUpdatesTheListOrReportsAProblem(t *testing.T) {
	const (
		first  = "192.168.0.1:80*1"
		second = "192.168.0.2:80*1"
	)
	steps := []struct{ name, code, wantMembers, wantProblem string }{
		{
			name:        "a first list",
			code:        `publish { "192.168.0.1" }`,
			wantMembers: first,
		},
		{
			name:        "the last list of a burst counts",
			code:        `for i = 200, 2, -1 do publish { "192.168.0." .. i } end`,
			wantMembers: second,
		},
		{
			name:        "an entry that is promised not to change",
			code:        `entry = { "192.168.0.1" } publish({ entry }, { immutable = true })`,
			wantMembers: first,
		},
		{
			name:        "the same entry is read again without that promise",
			code:        `entry[1] = "192.168.0.2" publish { entry }`,
			wantMembers: second,
		},
		{
			name:        "a failure keeps the list",
			code:        `publish(nil, "no leader")`,
			wantMembers: second,
			wantProblem: "no leader",
		},
		{
			name:        "a partial list only adds",
			code:        `publish({ "192.168.0.1" }, { partial = true, warning = "some are hidden" })`,
			wantMembers: first + " " + second,
			wantProblem: "some are hidden",
		},
		{
			name:        "a complete list removes again",
			code:        `publish { "192.168.0.2" }`,
			wantMembers: second,
		},
		{
			name:        "an empty list is refused",
			code:        `publish {}`,
			wantMembers: second,
			wantProblem: "empty list",
		},
		{
			name:        "a list without a valid entry is refused despite allow_empty",
			code:        `publish({ "no address!" }, { allow_empty = true })`,
			wantMembers: second,
			wantProblem: "no entry is valid",
		},
		{
			name:        "allow_empty accepts an empty list",
			code:        `publish({}, { allow_empty = true })`,
			wantMembers: "",
		},
	}
	policytest.WithActivePolicy(t, watchedSourcePolicy, func(l *policytest.Live) {
		for _, step := range steps {
			runInWatch(l, step.code)

			if step.wantProblem == "" {
				expectWatchResult(l, "("+step.name+")", step.wantMembers)
				continue
			}
			l.ExpectMembers("("+step.name+")", step.wantMembers)
			l.ExpectIn("problem ("+step.name+")", sourceProblem(l), step.wantProblem)
		}
		l.ExpectLua("starts of the watch function", `return starts`, "1")
	})
}

func TestAWatchThatEndsKeepsItsListAndIsRestarted(t *testing.T) {
	endings := []struct{ code, wantProblem string }{
		{`publish { "192.168.0.1" } error "a bug after a list"`, "a bug after a list"},
		{`return "gone"`, "gone"},
		{`try(nil, "refused")`, "refused"},
		{`error "a bug"`, "a bug"},
		{`publish "web1"`, "want a list of servers"},
	}
	policytest.WithActivePolicy(t, watchedSourcePolicy, func(l *policytest.Live) {
		for _, ending := range endings {
			runInWatch(l, ending.code)

			l.ExpectMembers("after "+ending.code, "192.168.0.1:80*1")
			l.ExpectIn("problem after "+ending.code, sourceProblem(l), ending.wantProblem)
			// A minute is longer than the delay before the restart.
			l.Advance(time.Minute)
		}
		l.ExpectLua("starts of the watch function", `return starts`, "6")

		runInWatch(l, `publish { "192.168.0.2" }`)
		expectWatchResult(l, "after the last restart", "192.168.0.2:80*1")
	})
}

func TestAReloadKeepsTheListOfAWatchUntilItPublishesAgain(t *testing.T) {
	policytest.WithActivePolicy(t, watchedSourcePolicy, func(l *policytest.Live) {
		runInWatch(l, `publish { "192.168.0.2" }`)

		l.Load(watchedSourcePolicy)
		l.Advance(200 * time.Millisecond)
		expectWatchResult(l, "after the reload", "192.168.0.2:80*1")
		l.ExpectLua("name of the source", `return web.sources[1].name`, "registry")
		l.ExpectLua("the list has an age", `return web.sources[1].age > 0`, "true")
		l.ExpectLua("starts of the new watch function", `return starts`, "1")

		runInWatch(l, `publish { "192.168.0.1" }`)
		expectWatchResult(l, "after a new list", "192.168.0.1:80*1")
	})
}

// source.consul and source.kubernetes are watch functions of the built-in library.
func TestAnInvalidWatchedSourceIsRejectedAtTheUsersLine(t *testing.T) {
	tests := map[string]string{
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
	}
	for source, want := range tests {
		code := `
virtual_server "10.0.0.1:80" { servers_from = ` + source + ` }`

		policytest.ExpectLoadError(t, code, policy.Options{}, "policy.lua:2", want)
	}
}

// At shutdown, the daemon closes the policies while the engine still runs. That ends each watch function.
func TestAWatchThatEndsWithItsPolicyIsNotLoggedAsFailed(t *testing.T) {
	policytest.WithActivePolicy(t, watchedSourcePolicy, func(l *policytest.Live) {
		runInWatch(l, `publish { "192.168.0.1" }`)
		expectWatchResult(l, "before the shutdown", "192.168.0.1:80*1")

		err := l.Policy.Close(l.Context())
		if err != nil {
			l.Fatal(err)
		}
		l.Advance(5 * time.Second)

		l.ExpectLogged("source failed", 0)
	})
}

func TestAKubernetesSourceSkipsANil(t *testing.T) {
	const code = `virtual_server "10.0.0.1:80" {
  servers_from = source.kubernetes { service = "default/web", server = { nil, "https://127.0.0.1:1" } },
}`
	source := policytest.Load(t, "policy.lua", code, policy.Options{}).Config().Services[0].Sources[0]

	policytest.ExpectContains(t, "the source", fmt.Sprint(source), "https://127.0.0.1:1")
}
