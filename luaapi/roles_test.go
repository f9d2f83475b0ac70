package luaapi

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"luavs/checks"
	"luavs/checks/servertest"
	"luavs/docs"
	"luavs/engine"
	"luavs/engine/logtest"
	"luavs/engine/outlook"
	"luavs/engine/state"
	"luavs/ipvs"
)

// replicated runs examples/database-primary in real time against two real servers.
type replicated struct {
	*live
	names *strings.Replacer // from addresses to "a" and "b"
}

// runPrimaryExample runs one of the example's databases. It adds the virtual server "plain", which has a
// role check but no policy, and a remedy that only notes its servers in the table repaired.
func runPrimaryExample(t *testing.T, name, check string, a, b *servertest.Server) replicated {
	example, err := os.ReadFile("../examples/database-primary/policy.lua")
	if err != nil {
		t.Fatal(err)
	}
	sections := strings.Split(string(example), "\ndatabase {")
	src := sections[0]
	for _, section := range sections[1:] {
		if strings.Contains(section, `"`+name+`"`) {
			src += "\ndatabase {" + regexp.MustCompile(`"192\.168\..*"`).ReplaceAllString(section, fmt.Sprintf("%q, %q", a.Addr, b.Addr))
		}
	}
	src = strings.ReplaceAll(src, "fall = 2", `fall = 2, timeout = "30s"`) // a busy machine must cause no failover
	src += fmt.Sprintf(`virtual_server "10.0.0.3:1" { name = "plain", check = %s, real_server %q, real_server %q }`, check, a.Addr, b.Addr)
	src += `repaired = {}
on("down", remedy { only_if = function(ev) repaired[ev.server.addr] = true end, function() end })`

	l := &live{T: t, kernel: ipvs.NewMemory(), logged: &logtest.Text{}, store: state.Volatile()}
	l.engine = engine.New(l.kernel, slog.New(slog.NewTextHandler(t.Output(), nil)))
	var run sync.WaitGroup
	run.Go(func() { l.engine.Run(t.Context()) })
	t.Cleanup(run.Wait)
	l.load(src)
	t.Cleanup(func() { l.policy.Close(context.Background()) })
	return replicated{l, strings.NewReplacer(a.Addr.String()+"*1", "a", b.Addr.String()+"*1", "b")}
}

// await waits until the write, read and plain virtual servers have these members and conditions.
func (r replicated) await(want ...string) {
	r.Helper()
	servertest.Await(r, func() error {
		got := r.services()
		return servertest.Want(slices.Equal(got, want), "got %q, want %q", got, want)
	})
}

// awaitRepair waits until the remedy wants to repair one server, and expects that it has never wanted that for the other.
func (r replicated) awaitRepair(failed, spared *servertest.Server) {
	r.Helper()
	isRepaired := func(s *servertest.Server) bool { return r.lua(fmt.Sprintf("return repaired[%q]", s.Addr)) == "true" }
	servertest.Await(r, func() error { return servertest.Want(isRepaired(failed), "%v is not repaired", failed.Addr) })
	if isRepaired(spared) {
		r.Errorf("the replica %v was repaired", spared.Addr)
	}
}

func (r replicated) services() (all []string) {
	s, err := r.engine.Status(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	for _, service := range s.Policies[0].Services {
		words := strings.Fields(r.names.Replace(r.members(service.Service)))
		slices.Sort(words)
		words = append(words, string(outlook.RowOf("", &service).Condition))
		if strings.Contains(service.Problem, "claim the primary role") {
			words = append(words, "split")
		}
		all = append(all, strings.Join(words, " "))
	}
	return all
}

func mustRun(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}

func TestSwitchoverOfRedis(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	const line = "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR --repl-diskless-sync-delay 0"
	send := func(s *servertest.Server, command string) {
		mustRun(t, s.Command("redis-tools", "/usr/bin/redis-cli -e -p PORT "+command))
	}
	a, b := servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody)
	a.Start("redis-server", line, a.Listening)
	b.Start("redis-server", line+" --replicaof 127.0.0.1 "+a.Port(), b.Listening)
	r := runPrimaryExample(t, "redis", `check.redis { role = "master", every = "1s" }`, a, b)
	r.await("a well", "b well", "a well")

	send(a, "FAILOVER")
	r.await("b well", "a well", "b well")

	send(a, "REPLICAOF NO ONE")
	r.await("b warn split", "a b warn split", "a b warn split")

	send(a, fmt.Sprint("REPLICAOF 127.0.0.1 ", servertest.Port(t).Port())) // replication is broken
	r.await("b warn", "b warn", "b warn")

	send(a, "REPLICAOF 127.0.0.1 "+b.Port())
	r.await("b well", "a well", "b well")

	send(a, "SHUTDOWN NOSAVE")
	r.await("b warn", "b warn", "b warn")
	r.awaitRepair(a, b)
}

func TestExtendedFailoverBySentinel(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	const line = "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR --repl-diskless-sync-delay 0"
	a, b, sentinel := servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody)
	a.Start("redis-server", line, a.Listening)
	b.Start("redis-server", line+" --replicaof 127.0.0.1 "+a.Port(), b.Listening)
	r := runPrimaryExample(t, "redis", `check.redis { role = "master", every = "1s" }`, a, b)
	r.await("a well", "b well", "a well")
	sentinel.Write("sentinel.conf", "sentinel monitor db 127.0.0.1 "+a.Port()+" 1\nsentinel down-after-milliseconds db 8000\n")
	sentinel.Start("redis-server", "/usr/bin/redis-server DIR/sentinel.conf --sentinel --bind 127.0.0.1 --port PORT --dir DIR", sentinel.Listening)
	awaitOutput(t, sentinel, "+slave", 1)

	mustRun(t, a.Command("redis-tools", "/usr/bin/redis-cli -e -p PORT SHUTDOWN NOSAVE"))
	r.await("b warn", "b warn", "b warn")
	r.awaitRepair(a, b)

	a.Start("redis-server", line, a.Listening) // as a master, until Sentinel demotes it
	r.await("b well", "a well", "b well")
	r.awaitRepair(a, b)
}

func TestSwitchoverOfPostgreSQL(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "postgresql") {
		return
	}
	run := func(s *servertest.Server, program, arguments string) {
		mustRun(t, s.Command("postgresql", postgresBinary(t, program)+" -D DIR/data "+arguments))
	}
	start := func(s *servertest.Server) {
		line := postgresBinary(t, "postgres") + " -D DIR/data -h 127.0.0.1 -p PORT -k DIR -c fsync=off"
		s.Start("postgresql", line, passes(t, s, `check.postgresql { user = "health" }`))
	}
	a, b := servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody)
	run(a, "initdb", "-U health -N -A trust --no-locale")
	start(a)
	run(b, "pg_basebackup", "-U health -N -R -c fast -h 127.0.0.1 -p "+a.Port())
	start(b)
	recipe := docs.Snippet(t, setupsPage, "primary")
	expectRecipe(t, recipe, ports{5432: a.Addr}, "pass")
	expectRecipe(t, recipe, ports{5432: b.Addr}, "fail verdict: ")

	r := runPrimaryExample(t, "pg", `check.postgresql { user = "health", query = "select not pg_is_in_recovery();", every = "1s" }`, a, b)
	r.await("a well", "b well", "a well")

	run(a, "pg_ctl", "stop")
	r.await("bad", "b warn", "bad")
	r.awaitRepair(a, b)

	run(b, "pg_ctl", "promote")
	r.await("b warn", "b warn", "b warn")

	start(a)
	r.await("b warn split", "a b warn split", "a b warn split")

	run(a, "pg_ctl", "stop")
	if err := os.RemoveAll(a.Path("data")); err != nil {
		t.Fatal(err)
	}
	run(a, "pg_basebackup", "-U health -N -R -c fast -h 127.0.0.1 -p "+b.Port())
	start(a)
	r.await("b well", "a well", "b well")

	run(a, "pg_ctl", "stop")
	r.await("b warn", "b warn", "b warn")
}

func TestOnlyThePrimaryRoleMakesDecisionsExclusive(t *testing.T) {
	check := engine.CheckView{ID: "role"}
	check.Last.Outcome = checks.Pass
	v := &engine.ServiceView{Servers: []*engine.ServerView{{Checks: []engine.CheckView{check}}}}
	for id, want := range map[string]bool{check.ID: true, "another": false} {
		d, err := roleWatcher{roles: roleChecks{id: true}}.Decide(t.Context(), v)
		if err != nil || d.Exclusive != want {
			t.Errorf("the check for the primary is %s: exclusive is %v, %v", id, d.Exclusive, err)
		}
	}
}

func TestWhichSQLChecksRequireThePrimary(t *testing.T) {
	const query = `query = "SELECT NOT pg_is_in_recovery()"`
	for fields, want := range map[string]int{query: 1, query + `, expect = false`: 0, `role = "primary"`: 1, `role = "master"`: 1, `role = "replica"`: 0} {
		src := `virtual_server "10.0.0.1:5432" { real_server "192.168.0.1:5432",
			check = check.postgresql { ` + fields + ` } }`
		if got := len(load(t, "policy.lua", src, Options{}).rt.roles); got != want {
			t.Errorf("%s: %d role checks, want %d", src, got, want)
		}
	}
}
