package library_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// reopenedSite takes a policy, and the response times of its servers a, b and c.
const reopenedSite = `
local a, b, c = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"
local delays = { [a] = %[2]q, [b] = %[3]q, [c] = %[4]q }
virtual_server "10.0.0.1:80" {
  name = "web", scheduler = "wrr",
  check = check.lua { every = "10s", timeout = "10s", function(rs)
    sleep(delays[rs.addr])
    return true
  end },
  real_server(a) { name = "a" }, real_server(b) { name = "b" }, real_server(c) { name = "c", tags = { canary = true } },
  policy = %[1]s,
}
`

// reopenedPolicies has each built-in policy, with the options that make it prefer some servers.
var reopenedPolicies = []string{
	`nil`,
	`function(vs) return { vs:up()[1] } end`,
	`policy.standard { sorry_server = "192.168.0.9:80" }`,
	`policy.standard { backups = { b, c } }`,
	`policy.standard { backups = { c }, quorum = 2 }`,
	`policy.standard { quorum = 2, hysteresis = 1, panic = "50%" }`,
	`policy.keepalived { quorum = 2, inhibit_on_failure = true }`,
	`policy.ldirectord { fallback = c }`,
	`policy.haproxy {}`,
	`policy.haproxy { backups = { b, c } }`,
	`policy.haproxy { first = true }`,
	`policy.haproxy { stick = true }`,
	`policy.haproxy { only_one = true }`,
	`policy.haproxy { use_server = { { a } } }`,
	`policy.primary {}`,
	`policy.primary { roles = false }`,
	`policy.primary { roles = false, failback = true }`,
	`policy.blue_green { blue = { a }, green = { b, c }, active = "blue" }`,
	`policy.blue_green { blue = { a }, green = { b, c }, active = "blue", fall_back = true }`,
	`policy.canary { share = "0%" }`,
	`policy.canary { share = "5%" }`,
	`policy.weighted { function() return 5 end, over = policy.standard { backups = { b, c } } }`,
}

// responseTimes are those of a, b and c.
type responseTimes [3]string

// slowestFirst makes the preferred server the last to respond. Even after a run that is under way, it does so in time.
var slowestFirst = responseTimes{"2s", "1s", "100ms"}

// The virtual clock begins at midnight, so a window opens once the start has been watched.
const (
	watchTime      = 15 * time.Second
	interruptedFor = time.Minute
	windowSchedule = `cron = "1 0 * * *", timezone = "UTC", duration = "1m"`
)

// An interruption takes all servers out of rotation. Its function returns at the moment at which they are resumed.
type interruption struct {
	declaration string
	run         func(l *policytest.Live)
}

func commands(stop, resume request.Command) interruption {
	return interruption{run: func(l *policytest.Live) {
		l.Order(stop)
		l.Advance(interruptedFor)
		l.Order(resume)
	}}
}

func windowWith(field string) interruption {
	const windowEnds = 2 * time.Minute
	return interruption{
		declaration: fmt.Sprintf("window { %s, %s }", windowSchedule, field),
		run: func(l *policytest.Live) {
			l.Advance(windowEnds - watchTime - time.Second)
			l.Expect("servers in the window", strings.Join(serversWithClients(l), " "), "")
			l.Advance(time.Second)
		},
	}
}

var (
	allServers = []string{"a", "b", "c"}
	resumeAll  = request.Command{Do: request.DoResume, Servers: allServers}
	stopAll    = request.Command{Do: request.DoMaintenance, Servers: allServers}
	closure    = commands(request.Command{Do: request.DoClose, Service: "web"}, request.Command{Do: request.DoReopen, Service: "web"})
)

// serversWithClients returns the names of the real servers that have a weight.
func serversWithClients(l *policytest.Live) (names []string) {
	nameOf := map[string]string{"192.168.0.1:80": "a", "192.168.0.2:80": "b", "192.168.0.3:80": "c"}
	for member := range strings.FieldsSeq(l.Members(policytest.Service)) {
		addr, weight, _ := strings.Cut(member, "*")
		if weight != "0" && nameOf[addr] != "" {
			names = append(names, nameOf[addr])
		}
	}
	return names
}

// watchClients describes which servers get clients at any moment of the next watchTime, and which have them at its end.
func watchClients(l *policytest.Live) string {
	const step = 250 * time.Millisecond
	served := map[string]bool{}
	for range watchTime / step {
		l.Advance(step)
		for _, name := range serversWithClients(l) {
			served[name] = true
		}
	}
	return fmt.Sprintf("%v, then %v", slices.Sorted(maps.Keys(served)), serversWithClients(l))
}

// startAndReopen returns what [watchClients] sees at a start, and after an interruption.
func startAndReopen(t *testing.T, policy string, times responseTimes, how interruption) (atStart, reopened string) {
	site := fmt.Sprintf(reopenedSite, policy, times[0], times[1], times[2])
	policytest.WithActivePolicy(t, site+how.declaration, func(l *policytest.Live) {
		atStart = watchClients(l)
		how.run(l)
		reopened = watchClients(l)
	})
	return atStart, reopened
}

func TestReopeningChoosesAsAStartDoes(t *testing.T) {
	servertest.Slow(t)
	interruptions := map[string]interruption{
		"closure":            closure,
		"maintenance":        commands(stopAll, resumeAll),
		"closing window":     windowWith(`close = true`),
		"maintenance window": windowWith(`maintenance = { "a", "b", "c" }`),
	}
	for _, policy := range reopenedPolicies {
		for name, how := range interruptions {
			t.Run(policy+"/"+name, func(t *testing.T) {
				atStart, reopened := startAndReopen(t, policy, slowestFirst, how)
				if reopened != atStart {
					t.Errorf("the clients go to %s, want as at a start: %s", reopened, atStart)
				}
			})
		}
	}
}

func TestReopeningIsComparedForEveryBuiltInPolicy(t *testing.T) {
	const minPolicies = 7
	for _, file := range policytest.Glob(t, "../../lib/policy/*.lua", minPolicies) {
		name := "policy." + strings.TrimSuffix(filepath.Base(file), ".lua")
		isCompared := slices.ContainsFunc(reopenedPolicies, func(policy string) bool { return strings.HasPrefix(policy, name) })
		if !isCompared && name != "policy.parts" {
			t.Errorf("reopenedPolicies lacks %s", name)
		}
	}
}

// At a start, only a gets clients in each of these scenarios.
func TestWhereReopeningDiffersFromAStart(t *testing.T) {
	const (
		backups = `policy.standard { backups = { b, c } }`
		onlyA   = "[a], then [a]"
	)
	oneByOne := func(l *policytest.Live, verb string, servers ...string) {
		for _, server := range servers {
			l.Order(request.Command{Do: verb, Server: server})
			l.Advance(2 * time.Second)
		}
	}
	stoppedOneByOne := interruption{run: func(l *policytest.Live) {
		oneByOne(l, request.DoMaintenance, "a", "b", "c")
		l.Order(resumeAll)
	}}
	backupResumedFirst := interruption{run: func(l *policytest.Live) {
		l.Order(stopAll)
		oneByOne(l, request.DoResume, "b", "a")
	}}

	tests := map[string]struct {
		policy string
		times  responseTimes
		how    interruption
		want   string
	}{
		"a check outlasts the wait":     {backups, responseTimes{"7s", "1s", "1s"}, closure, "[a b], then [a]"},
		"a backup is resumed earlier":   {backups, responseTimes{"4s", "1s", "1s"}, backupResumedFirst, "[a b], then [a]"},
		"stick keeps the last server":   {`policy.haproxy { stick = true }`, slowestFirst, stoppedOneByOne, "[c], then [c]"},
		"primary keeps the last server": {`policy.primary { roles = false }`, slowestFirst, stoppedOneByOne, "[c], then [c]"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			atStart, reopened := startAndReopen(t, tt.policy, tt.times, tt.how)
			if atStart != onlyA || reopened != tt.want {
				t.Errorf("the clients go to %s at a start, and to %s afterwards; want %s and %s", atStart, reopened, onlyA, tt.want)
			}
		})
	}
}

func TestReopeningIsShownAsAPendingDecision(t *testing.T) {
	site := fmt.Sprintf(reopenedSite, `policy.standard { backups = { b, c } }`, "3s", "1s", "1s")
	policytest.WithActivePolicy(t, site, func(l *policytest.Live) {
		l.Advance(watchTime)
		closure.run(l)

		l.Advance(2 * time.Second)

		if !l.PolicyStatus().Services[0].View.Deciding {
			t.Error("the status shows no pending decision during the wait")
		}
	})
}
