package checks_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// These tests run max_lag against real primaries and replicas.

const lostPrimary = "fail verdict: the replica is not connected to its primary"

// awaitLag waits until a check fails with the lag of the subject.
func awaitLag(t *testing.T, addr, check, subject string) {
	t.Helper()
	want := regexp.MustCompile(`^fail verdict: ` + subject + ` is \d\S*s behind, want at most \d+m?s$`)
	servertest.Await(t, func() error {
		got := describeResult(loadAndRunCheck(t, addr, check))
		return servertest.Want(want.MatchString(got), "got %q, want %s", got, want)
	})
}

func runPostgresTool(t *testing.T, server *servertest.Server, program, arguments string) {
	t.Helper()
	mustRun(t, server.Command("postgresql", postgresBinary(t, program)+" -D DIR/data "+arguments))
}

// servePostgres starts a server that has its data directory already.
func servePostgres(t *testing.T, server *servertest.Server) (addr string) {
	command := postgresBinary(t, "postgres") + " -D DIR/data -h 127.0.0.1 -p PORT -k DIR -c fsync=off -c autovacuum=off"
	server.Start("postgresql", command, passes(t, server, `check.postgresql {}`))
	return server.Addr.String()
}

// startPostgresPrimary starts a server with two users. Only monitor has the privilege pg_read_all_stats, and health has
// none.
func startPostgresPrimary(t *testing.T) *servertest.Server {
	server := servertest.New(t, servertest.Nobody)
	runPostgresTool(t, server, "initdb", "-U postgres -N -A trust --no-locale")
	addr := servePostgres(t, server)
	execSQL(t, addr, postgresQuery("CREATE USER health"))
	execSQL(t, addr, postgresQuery("CREATE USER monitor IN ROLE pg_read_all_stats"))
	return server
}

// newPostgresReplica returns a replica that has not started yet.
func newPostgresReplica(t *testing.T, primary *servertest.Server) *servertest.Server {
	server := servertest.New(t, servertest.Nobody)
	runPostgresTool(t, server, "pg_basebackup", "-U postgres -N -R -c fast -h 127.0.0.1 -p "+primary.Port())
	return server
}

// The promoted replica lacks the last commit, so the other one is ahead of the fork, and can never follow it.
func TestMaxLagOfAStrandedPostgreSQLReplica(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "postgresql")
	const (
		privileged   = `check.postgresql { user = "monitor", max_lag = "1s" }`
		unprivileged = `check.postgresql { user = "health", max_lag = "1s" }`

		lacksPrivilege = "unknown local: max_lag: the WAL receiver is hidden; on the primary, run GRANT pg_read_all_stats TO health"
	)
	old := startPostgresPrimary(t)
	// The later copy is promoted, because a fork in an earlier segment of the log would end the receiver instead.
	stranded, promoted := newPostgresReplica(t, old), newPostgresReplica(t, old)
	replica := servePostgres(t, stranded)
	execSQL(t, old.Addr.String(), postgresQuery("CREATE TABLE last ()"))
	awaitResult(t, replica, postgresQuery("SELECT count(*) FROM last", "expect = 0"), "pass")
	awaitResult(t, replica, privileged, "pass")
	awaitResult(t, replica, unprivileged, lacksPrivilege)
	expectResult(t, old.Addr.String(), unprivileged, "pass")

	runPostgresTool(t, old, "pg_ctl", "stop")
	servePostgres(t, promoted)
	runPostgresTool(t, promoted, "pg_ctl", "promote")
	stranded.Write("data/postgresql.auto.conf", "primary_conninfo = 'host=127.0.0.1 user=postgres port="+promoted.Port()+"'")
	expectResult(t, replica, postgresQuery("SELECT pg_reload_conf()"), "pass")

	awaitResult(t, replica, privileged, "fail verdict: the replica cannot follow its primary")
	servertest.Await(t, func() error {
		result := loadAndRunCheck(t, replica, privileged)
		return servertest.Want(result.Orphan, "got %+v, want an orphan", result)
	})
	awaitResult(t, replica, unprivileged, lacksPrivilege)
}

// PostgreSQL 19 shows a row for a receiver that is still connecting. Here a view in the user's search path does so.
func TestMaxLagOfAPostgreSQLReplicaThatIsStillConnecting(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "postgresql")
	const check = `check.postgresql { user = "monitor", max_lag = "1h" }`
	a := startPostgresPrimary(t)
	primary, replica := a.Addr.String(), servePostgres(t, newPostgresReplica(t, a))
	awaitResult(t, replica, check, "pass")

	for _, statement := range []string{
		"CREATE SCHEMA later AUTHORIZATION monitor CREATE VIEW pg_stat_wal_receiver AS SELECT 'connecting'::text AS status",
		"ALTER USER monitor SET search_path = later, pg_catalog",
	} {
		execSQL(t, primary, postgresQuery(statement))
	}

	awaitResult(t, replica, check, lostPrimary)
}

func TestMaxLagOfPostgreSQL(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "postgresql")
	a := startPostgresPrimary(t)
	b := newPostgresReplica(t, a)
	primary, replica := a.Addr.String(), servePostgres(t, b)

	// Every commit is soon older than the strict limit, so the test need not wait for half a minute.
	const (
		strict  = `check.postgresql { user = "monitor", max_lag = "1ms" }`
		lenient = `check.postgresql { user = "monitor", max_lag = "1h" }`
	)
	expectResult(t, primary, strict, "pass")
	execSQL(t, primary, postgresQuery("CREATE TABLE first ()"))
	awaitResult(t, replica, postgresQuery("SELECT count(*) FROM first", "expect = 0"), "pass")
	awaitResult(t, replica, strict, "pass")
	expectResults(t, replica, []checkCase{
		{postgresQuery("SELECT 1", `max_lag = "1h"`, `role = "replica"`), "pass"},
		{postgresQuery("SELECT 0", `max_lag = "1h"`), `fail verdict: query: "0"`},
		{`check.postgresql { max_lag = "1h", role = "primary" }`, "fail verdict: role replica, want primary"},
	})

	// Without a commit, the primary sends only whole pages, so the replica has a record that it cannot replay yet.
	// This one is as long as those of an index build.
	const kib = 1024
	writeRecord := func(size int) {
		query := fmt.Sprintf("SELECT pg_logical_emit_message(false, 'bulk', repeat('x', %d)) IS NOT NULL", size)
		expectResult(t, primary, postgresQuery(query), "pass")
	}
	hasBacklog := func(size int) string {
		return postgresQuery(fmt.Sprintf("SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > %d", size))
	}
	servertest.Await(t, func() error {
		if verifyResult(t, replica, hasBacklog(0), "pass") != nil {
			writeRecord(256 * kib)
		}
		return errors.Join(
			verifyResult(t, replica, hasBacklog(240*kib), "pass"),
			verifyResult(t, replica, strict, "pass"),
			verifyResult(t, replica, hasBacklog(240*kib), "pass"))
	})
	execSQL(t, primary, postgresQuery("CREATE TABLE second ()"))
	awaitResult(t, replica, postgresQuery("SELECT count(*) FROM second", "expect = 0"), "pass")

	// One small transaction is late, although the replay is not paused.
	setDelay := func(delay string) {
		b.Write("data/postgresql.conf", "recovery_min_apply_delay = "+delay)
		expectResult(t, replica, postgresQuery("SELECT pg_reload_conf()"), "pass")
		awaitResult(t, replica, postgresQuery("SHOW recovery_min_apply_delay", fmt.Sprintf("expect = %q", delay)), "pass")
	}
	setDelay("1h")
	servertest.Await(t, func() error {
		expectResult(t, primary, postgresQuery("SELECT txid_current()"), "pass")
		return verifyResult(t, replica, hasBacklog(0), "pass")
	})
	awaitLag(t, replica, strict, "the replica")
	awaitLag(t, replica, postgresQuery("SELECT 1", `max_lag = "1ms"`, `role = "replica"`), "the replica")
	expectResult(t, replica, lenient, "pass")

	// The allowance for a partial record does not hide that transaction behind a longer write.
	writeRecord(400 * kib)
	awaitResult(t, replica, hasBacklog(380*kib), "pass")
	expectResult(t, replica, strict, "fail verdict: the replica is ")
	setDelay("0")
	awaitResult(t, replica, strict, "pass")

	expectResult(t, replica, postgresQuery("SELECT 1 FROM pg_wal_replay_pause()"), "pass")
	awaitResult(t, replica, postgresQuery("SELECT pg_get_wal_replay_pause_state()", `expect = "paused"`), "pass")
	execSQL(t, primary, postgresQuery("REVOKE SELECT ON pg_stat_wal_receiver FROM PUBLIC"))
	awaitLag(t, replica, strict, "the replica")
	expectResult(t, replica, postgresQuery("SELECT 1 FROM pg_wal_replay_resume()"), "pass")
	awaitResult(t, replica, lenient, "unknown local: max_lag: grant the check's user access to pg_stat_wal_receiver")
	execSQL(t, primary, postgresQuery("GRANT SELECT ON pg_stat_wal_receiver TO monitor"))
	awaitResult(t, replica, strict, "pass")

	runPostgresTool(t, a, "pg_ctl", "stop")
	awaitResult(t, replica, lenient, lostPrimary)
	if result := loadAndRunCheck(t, replica, lenient); !result.Orphan {
		t.Errorf("got %+v, want an orphan", result)
	}

	runPostgresTool(t, b, "pg_ctl", "promote")
	awaitResult(t, replica, strict, "pass")
}

// A mysqlFlavor has what differs between MariaDB and MySQL in a test of replication.
type mysqlFlavor struct {
	// start starts a server with the users admin and health.
	start func(t *testing.T, options ...string) *servertest.Server

	// change sets the host, user, port and delay of a channel. Its arguments are the name, the port and the delay.
	change string

	// forChannel makes a statement apply to a channel. Its arguments are START or STOP, the name and the threads.
	forChannel string
}

func TestMaxLagOfMariaDB(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "mariadb-server-core")
	servertest.AsRoot(t)
	testMaxLagOfMySQL(t, mysqlFlavor{
		start: func(t *testing.T, options ...string) *servertest.Server {
			server, _ := startMariaDB(t, options...)
			return server
		},
		change: "CHANGE MASTER '%s' TO master_host = '127.0.0.1', master_user = 'admin', master_use_gtid = no," +
			" master_port = %s, master_delay = %d",
		forChannel: "%s REPLICA '%s' %s",
	})
}

// The test is skipped even under make if MySQL is not installed, because Debian lacks it.
func TestExtendedMaxLagOfMySQL(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	servertest.AsRoot(t)
	program := filepath.Join(os.Getenv("LUAVS_TEST_REGISTRIES"), "mysqld")
	if _, err := os.Stat(program); err != nil {
		t.Skip("needs mysqld in LUAVS_TEST_REGISTRIES; make test-all installs it if micromamba is present")
	}
	testMaxLagOfMySQL(t, mysqlFlavor{
		start: func(t *testing.T, options ...string) *servertest.Server { return startMySQL(t, program, options) },
		change: "CHANGE REPLICATION SOURCE TO source_host = '127.0.0.1', source_user = 'admin'," +
			" source_port = %[2]s, source_delay = %[3]d FOR CHANNEL '%[1]s'",
		forChannel: "%[1]s REPLICA %[3]s FOR CHANNEL '%[2]s'",
	})
}

const mysqlAccounts = `SET sql_log_bin = 0;
CREATE USER health IDENTIFIED BY 's3cret';
GRANT REPLICATION CLIENT ON *.* TO health;
CREATE USER admin;
GRANT ALL ON *.* TO admin WITH GRANT OPTION;
`

func startMySQL(t *testing.T, program string, options []string) *servertest.Server {
	server := servertest.New(t, servertest.Root)
	server.Write("accounts.sql", mysqlAccounts)
	mysqld := program + " --no-defaults --user=root --datadir=DIR/data --innodb-buffer-pool-size=16M --innodb-flush-method=nosync"
	mustRun(t, server.Command("mysql-server", mysqld+" --initialize-insecure"))
	const flags = " --bind-address=127.0.0.1 --port=PORT --socket=DIR/s --mysqlx=OFF --skip-name-resolve --init-file=DIR/accounts.sql "
	server.Start("mysql-server", mysqld+flags+strings.Join(options, " "), passes(t, server, mysqlAsHealth("")))
	return server
}

// The replica has two sources: the default channel, and one with a name.
func testMaxLagOfMySQL(t *testing.T, flavor mysqlFlavor) {
	const unnamed, named = "", "b"
	sources := map[string]*servertest.Server{
		unnamed: flavor.start(t, "--server-id=1", "--log-bin=bin"),
		named:   flavor.start(t, "--server-id=2", "--log-bin=bin"),
	}
	primary := sources[unnamed].Addr.String()
	replica := flavor.start(t, "--server-id=3", "--read-only").Addr.String()
	run := func(addr, statement string, args ...any) {
		t.Helper()
		execSQL(t, addr, mysqlAsAdmin(fmt.Sprintf(statement, args...)))
	}
	follow := func(channel string, delay int) {
		t.Helper()
		run(replica, flavor.change, channel, sources[channel].Port(), delay)
		run(replica, flavor.forChannel, "START", channel, "")
	}
	lag := mysqlAsHealth(`max_lag = "30s"`)

	expectResult(t, primary, lag, "pass")
	expectResult(t, replica, lag, "fail verdict: the server is read-only, but has no primary")
	follow(unnamed, 0)
	follow(named, 0)
	awaitResult(t, replica, lag, "pass")
	expectResults(t, replica, []checkCase{
		{mysqlAsHealth(`max_lag = "30s", role = "replica", query = "SELECT 1"`), "pass"},
		{mysqlAsHealth(`max_lag = "30s", query = "SELECT 0"`), `fail verdict: query: "0"`},
		{mysqlAsHealth(`max_lag = "30s", role = "primary"`), "fail verdict: role replica, want primary"},
	})

	run(replica, "CREATE USER guest")
	expectResult(t, replica, `check.mysql { user = "guest", max_lag = "30s" }`,
		"unknown local: max_lag: grant the check's user SLAVE MONITOR in MariaDB, or REPLICATION CLIENT in MySQL")

	subjects := map[string]string{unnamed: "the replica", named: `the replica's channel "b"`}
	for _, channel := range []string{unnamed, named} {
		subject := subjects[channel]
		run(replica, flavor.forChannel, "STOP", channel, "SQL_THREAD")
		expectResult(t, replica, lag, "fail verdict: "+subject+" applies no changes")
		run(replica, flavor.forChannel, "STOP", channel, "")
		expectResult(t, replica, lag, "fail verdict: "+subject+" is not connected")

		follow(channel, 3600)
		run(sources[channel].Addr.String(), "CREATE DATABASE late_%s", channel)
		awaitLag(t, replica, mysqlAsHealth(`max_lag = "1s"`), subject)
		expectResult(t, replica, mysqlAsHealth(`max_lag = "1h"`), "pass")

		run(replica, flavor.forChannel, "STOP", channel, "")
		follow(channel, 0)
		awaitResult(t, replica, mysqlAsHealth(`max_lag = "1s"`), "pass")
	}

	loadAndRunCheck(t, primary, mysqlAsAdmin("SHUTDOWN")) // the server may exit before it responds
	awaitResult(t, replica, lag, lostPrimary)

	// A promoted replica is the primary, although it still has a dead channel.
	run(replica, "SET GLOBAL read_only = 0")
	expectResult(t, replica, lag, "pass")
}
