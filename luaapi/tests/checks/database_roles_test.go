package checks_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// A role check passes only for a database server that has a certain replication role, such as primary.

// A primaryExample runs examples/database-primary in real time, against two real database servers named a and b.
type primaryExample struct {
	*policytest.Live

	// memberNames replaces the members of a virtual server with "a" and "b".
	memberNames *strings.Replacer
}

// A routing describes the three virtual servers of a primaryExample. Each field has the members and, in parentheses,
// the condition that the status shows, such as "a (well)". The word "split" follows if both claim to be the primary.
type routing struct {
	write string
	read  string

	// plain is a virtual server that the test adds. It has a role check for the primary, but no policy function.
	plain string
}

// These routings occur in several tests.
var (
	aIsPrimary = routing{write: "a (well)", read: "b (well)", plain: "a (well)"}
	bIsPrimary = routing{write: "b (well)", read: "a (well)", plain: "b (well)"}
	onlyBWorks = routing{write: "b (warn)", read: "b (warn)", plain: "b (warn)"}

	// In a split brain, writes must stay with the server that had them.
	splitBrainAfterB = routing{write: "b (bad) split", read: "a b (bad) split", plain: "a b (bad) split"}
)

// primaryExamplePolicy returns the example with only the named database, which gets the servers a and b.
func primaryExamplePolicy(t *testing.T, database string, a, b *servertest.Server) string {
	t.Helper()
	const sectionStart = "\ndatabase {"
	sections := strings.Split(policytest.ReadFile(t, "../../../examples/database-primary/policy.lua"), sectionStart)
	exampleAddresses := regexp.MustCompile(`"192\.168\..*"`)
	testAddresses := fmt.Sprintf("%q, %q", a.Addr, b.Addr)

	policy := sections[0]
	for _, section := range sections[1:] {
		if strings.Contains(section, `"`+database+`"`) {
			policy += sectionStart + exampleAddresses.ReplaceAllString(section, testAddresses)
		}
	}
	// The long timeout keeps a busy test machine from causing a failover.
	return strings.ReplaceAll(policy, "role = ", `timeout = "30s", role = `)
}

// runPrimaryExample starts the example for one of its databases. It adds the virtual server "plain" with the given
// check, and a remedy (a repair function) that only records which servers it would repair.
func runPrimaryExample(t *testing.T, database, primaryCheck string, a, b *servertest.Server) primaryExample {
	t.Helper()
	const additions = `
virtual_server "10.0.0.3:1" { name = "plain", check = %s, real_server %q, real_server %q }
repaired = {}
on("down", remedy { only_if = function(ev) repaired[ev.server.addr] = true end, function() end })`
	policy := primaryExamplePolicy(t, database, a, b) + fmt.Sprintf(additions, primaryCheck, a.Addr, b.Addr)

	memberNames := strings.NewReplacer(a.Addr.String()+"*1", "a", b.Addr.String()+"*1", "b")
	return primaryExample{Live: policytest.StartInRealTime(t, policy), memberNames: memberNames}
}

// awaitRouting waits until the virtual servers are in the wanted state.
func (e primaryExample) awaitRouting(want routing) {
	e.Helper()
	servertest.Await(e, func() error {
		services := e.PolicyStatus().Services
		if len(services) != 3 {
			return fmt.Errorf("got %d virtual servers, want 3", len(services))
		}
		got := routing{
			write: e.describeService(&services[0]),
			read:  e.describeService(&services[1]),
			plain: e.describeService(&services[2]),
		}
		return servertest.Want(got == want, "got %+v, want %+v", got, want)
	})
}

// describeService returns the state of a virtual server as a field of routing.
func (e primaryExample) describeService(service *status.ServiceStatus) string {
	members := e.memberNames.Replace(e.Members(service.Service))
	words := strings.Fields(members)
	slices.Sort(words)

	condition := summary.OfService("", service).Condition
	words = append(words, "("+string(condition)+")")
	if strings.Contains(service.Problem, "claim the primary role") {
		words = append(words, "split")
	}
	return strings.Join(words, " ")
}

// awaitRepairOfOnly waits until the remedy would repair one server, and expects that it never chose the other.
func (e primaryExample) awaitRepairOfOnly(failed, other *servertest.Server) {
	e.Helper()
	isRepaired := func(server *servertest.Server) bool {
		return e.Lua(fmt.Sprintf("return repaired[%q]", server.Addr)) == "true"
	}
	servertest.Await(e, func() error {
		return servertest.Want(isRepaired(failed), "the failed server %v is not repaired", failed.Addr)
	})
	if isRepaired(other) {
		e.Errorf("the healthy server %v was repaired, want no repair", other.Addr)
	}
}

// mustRun runs a command. If it fails, the test ends with the command's output.
func mustRun(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, output)
	}
}

// replicatingRedis starts a Redis that syncs with its replicas without delay. Package servertest replaces PORT and DIR.
const replicatingRedis = "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR --repl-diskless-sync-delay 0"

// runRedisExample starts a as the primary and b as its replica, and waits until the example has found their roles.
func runRedisExample(t *testing.T) (example primaryExample, a, b *servertest.Server) {
	t.Helper()
	a = servertest.New(t, servertest.Nobody)
	b = servertest.New(t, servertest.Nobody)
	a.Start("redis-server", replicatingRedis, a.Listening)
	b.Start("redis-server", replicatingRedis+" --replicaof 127.0.0.1 "+a.Port(), b.Listening)

	example = runPrimaryExample(t, "redis", `check.redis { role = "master", every = "1s" }`, a, b)
	example.awaitRouting(aIsPrimary)
	return example, a, b
}

// sendToRedis runs a command on a Redis server. An error ends the test.
func sendToRedis(t *testing.T, server *servertest.Server, command string) {
	t.Helper()
	mustRun(t, server.Command("redis-tools", "/usr/bin/redis-cli -e -p PORT "+command))
}

func TestSwitchoverOfRedis(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "redis-server")
	example, a, b := runRedisExample(t)

	sendToRedis(t, a, "FAILOVER")
	example.awaitRouting(bIsPrimary)

	sendToRedis(t, a, "REPLICAOF NO ONE")
	example.awaitRouting(splitBrainAfterB)

	// A replica whose replication is broken must get no reads.
	closedPort := servertest.Port(t).Port()
	sendToRedis(t, a, fmt.Sprint("REPLICAOF 127.0.0.1 ", closedPort))
	example.awaitRouting(onlyBWorks)

	sendToRedis(t, a, "REPLICAOF 127.0.0.1 "+b.Port())
	example.awaitRouting(bIsPrimary)

	sendToRedis(t, a, "SHUTDOWN NOSAVE")
	example.awaitRouting(onlyBWorks)
	example.awaitRepairOfOnly(a, b)
}

func TestAFullRedisIsBusy(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "redis-server")
	server := servertest.New(t, servertest.Nobody)
	server.Start("redis-server", replicatingRedis+" --maxclients 1", server.Listening)

	for _, check := range []string{`check.redis {}`, `check.redis { password = "s3cret" }`} {
		servertest.Await(t, func() error {
			client, err := net.Dial("tcp", server.Addr.String())
			if err != nil {
				return err
			}
			defer client.Close()
			return verifyResult(t, server.Addr.String(), check, "busy status: ")
		})
	}
}

func TestExtendedFailoverBySentinel(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	servertest.Installed(t, "redis-server")
	example, a, b := runRedisExample(t)
	sentinel := servertest.New(t, servertest.Nobody)
	sentinel.Write("sentinel.conf", `sentinel monitor db 127.0.0.1 `+a.Port()+` 1
sentinel down-after-milliseconds db 8000
`)
	const sentinelCommand = "/usr/bin/redis-server DIR/sentinel.conf --sentinel --bind 127.0.0.1 --port PORT --dir DIR"
	sentinel.Start("redis-server", sentinelCommand, sentinel.Listening)
	// Sentinel can promote the replica only after it has discovered it.
	awaitOutput(t, sentinel, "+slave", 1)

	sendToRedis(t, a, "SHUTDOWN NOSAVE")
	example.awaitRouting(onlyBWorks)
	example.awaitRepairOfOnly(a, b)

	// Server a returns as a primary, until Sentinel demotes it.
	a.Start("redis-server", replicatingRedis, a.Listening)
	example.awaitRouting(bIsPrimary)
	example.awaitRepairOfOnly(a, b)
}

func TestSwitchoverOfPostgreSQL(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "postgresql")
	runTool := func(server *servertest.Server, program, arguments string) {
		mustRun(t, server.Command("postgresql", postgresBinary(t, program)+" -D DIR/data "+arguments))
	}
	start := func(server *servertest.Server) {
		command := postgresBinary(t, "postgres") + " -D DIR/data -h 127.0.0.1 -p PORT -k DIR -c fsync=off"
		server.Start("postgresql", command, passes(t, server, `check.postgresql { user = "health" }`))
	}
	startAsReplica := func(replica, primary *servertest.Server) {
		runTool(replica, "pg_basebackup", "-U health -N -R -c fast -h 127.0.0.1 -p "+primary.Port())
		start(replica)
	}
	a := servertest.New(t, servertest.Nobody)
	b := servertest.New(t, servertest.Nobody)
	runTool(a, "initdb", "-U health -N -A trust --no-locale")
	start(a)
	startAsReplica(b, a)

	// The manual's check for the primary is tested here, because starting another pair of servers would be slow.
	recipe := doctest.Snippet(t, "how-to/databases.md", "primary")
	expectRecipe(t, recipe, ports{5432: a.Addr}, "pass")
	expectRecipe(t, recipe, ports{5432: b.Addr}, "fail verdict: ")

	const primaryCheck = `check.postgresql { user = "health", query = "select not pg_is_in_recovery();", every = "1s" }`
	example := runPrimaryExample(t, "pg", primaryCheck, a, b)
	example.awaitRouting(aIsPrimary)

	runTool(a, "pg_ctl", "stop")
	example.awaitRouting(routing{write: "(bad)", read: "b (warn)", plain: "(bad)"})
	example.awaitRepairOfOnly(a, b)

	runTool(b, "pg_ctl", "promote")
	example.awaitRouting(onlyBWorks)

	start(a)
	example.awaitRouting(splitBrainAfterB)

	runTool(a, "pg_ctl", "stop")
	err := os.RemoveAll(a.Path("data"))
	if err != nil {
		t.Fatal(err)
	}
	startAsReplica(a, b)
	example.awaitRouting(bIsPrimary)

	runTool(a, "pg_ctl", "stop")
	example.awaitRouting(onlyBWorks)
}
