package checks_test

import (
	"net/http"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/servertest"
)

// roleResults has what a check for the primary has found on one server: as a standby, after its promotion, and after it
// has restarted as a primary.
type roleResults struct{ standby, promoted, restarted check.Result }

func awaitStop(t *testing.T, server *servertest.Server) {
	t.Helper()
	servertest.Await(t, func() error { return servertest.Want(server.Listening() != nil, "the server still listens") })
}

func expectPassWithoutRunID(t *testing.T, result check.Result) {
	t.Helper()
	if result.Outcome != check.Pass || result.RunID != check.NoRunID {
		t.Errorf("the server refuses to identify its run: got %+v, want a pass without a run ID", result)
	}
}

func recordRedisRoles(t *testing.T) (found roleResults) {
	servertest.Installed(t, "redis-server")
	const isPrimary = `check.redis { role = "master" }`
	master := servertest.New(t, servertest.Nobody)
	master.Start("redis-server", replicatingRedis, master.Listening)
	server := servertest.New(t, servertest.Nobody)
	addr := server.Addr.String()

	asReplica := replicatingRedis + " --replicaof 127.0.0.1 " + master.Port()
	server.Start("redis-server", asReplica, passes(t, server, `check.redis { role = "replica" }`))
	found.standby = loadAndRunCheck(t, addr, isPrimary)

	sendToRedis(t, server, "REPLICAOF NO ONE")
	found.promoted = loadAndRunCheck(t, addr, isPrimary)

	sendToRedis(t, server, "SHUTDOWN NOSAVE")
	awaitStop(t, server)
	server.Start("redis-server", replicatingRedis, passes(t, server, isPrimary))
	found.restarted = loadAndRunCheck(t, addr, isPrimary)

	sendToRedis(t, server, "ACL SETUSER default -info +info|replication")
	expectPassWithoutRunID(t, loadAndRunCheck(t, addr, isPrimary))
	return found
}

func recordPostgresRoles(t *testing.T) (found roleResults) {
	servertest.Installed(t, "postgresql")
	const isPrimary = `check.postgresql { user = "scram", password = "s3cret", role = "primary" }`
	server, _ := startPostgres(t)
	addr := server.Addr.String()
	control := func(action string) {
		mustRun(t, server.Command("postgresql", postgresBinary(t, "pg_ctl")+" -D DIR/data "+action))
	}
	restart := func() {
		control("stop")
		command := postgresBinary(t, "postgres") + " -D DIR/data -h 127.0.0.1 -p PORT -k DIR -c fsync=off"
		server.Start("postgresql", command, passes(t, server, `check.postgresql {}`))
	}

	server.Write("data/standby.signal", "")
	restart()
	found.standby = loadAndRunCheck(t, addr, isPrimary)

	control("promote")
	awaitResult(t, addr, isPrimary, "pass")
	found.promoted = loadAndRunCheck(t, addr, isPrimary)

	// The query that stands for the role must identify the run too.
	restart()
	found.restarted = loadAndRunCheck(t, addr, postgresQuery("SELECT NOT pg_is_in_recovery()"))

	execSQL(t, addr, `check.postgresql { query = "REVOKE EXECUTE ON FUNCTION pg_postmaster_start_time FROM PUBLIC" }`)
	expectPassWithoutRunID(t, loadAndRunCheck(t, addr, isPrimary))
	return found
}

func recordMariaDBRoles(t *testing.T) (found roleResults) {
	servertest.Installed(t, "mariadb-server-core")
	servertest.AsRoot(t)
	isPrimary := mysqlAsHealth(`role = "primary"`)
	server, _ := startMariaDB(t)
	addr := server.Addr.String()

	execSQL(t, addr, mysqlAsAdmin("SET GLOBAL read_only = 1"))
	found.standby = loadAndRunCheck(t, addr, isPrimary)

	// The start time is computed from the uptime in seconds, and must stay the same when that grows.
	execSQL(t, addr, mysqlAsAdmin("DO SLEEP(1)"))
	execSQL(t, addr, mysqlAsAdmin("SET GLOBAL read_only = 0"))
	found.promoted = loadAndRunCheck(t, addr, isPrimary)

	loadAndRunCheck(t, addr, mysqlAsAdmin("SHUTDOWN")) // the server may exit before it responds
	awaitOutput(t, server, "Shutdown complete", 1)
	server.Start("mariadb-server-core", mariadbServer+" --user=nobody", passes(t, server, isPrimary))
	found.restarted = loadAndRunCheck(t, addr, isPrimary)
	return found
}

func recordPatroniRoles(t *testing.T) roleResults {
	ask := func(status int, role string) check.Result {
		api := fakePatroni(t, status, `{"state": "running", "role": "`+role+`"}`)
		return loadAndRunCheck(t, closedPort, patroniCheck("primary", api))
	}
	leader := ask(http.StatusOK, "primary")
	return roleResults{standby: ask(http.StatusServiceUnavailable, "replica"), promoted: leader, restarted: leader}
}
