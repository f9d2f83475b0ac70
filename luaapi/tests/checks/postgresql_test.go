package checks_test

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// These tests run check.postgresql against real servers. Package servertest replaces DIR and PORT in their commands
// and files.

// postgresAccessRules is the server's pg_hba.conf. Each user is named after the way in which it must log in.
const postgresAccessRules = `host all rejected 127.0.0.1/32 reject
host all md5 127.0.0.1/32 md5
hostssl all secure 127.0.0.1/32 scram-sha-256
host all secure 127.0.0.1/32 reject
host all scram 127.0.0.1/32 scram-sha-256
host all all 127.0.0.1/32 trust
`

const (
	postgresMaxConnections = 10

	// postgresReservedConnections is the number of connections that the server keeps for superusers by default.
	postgresReservedConnections = 3
)

// postgresBinary returns the path of a program of the newest PostgreSQL, as Debian installs it. Without any, it
// returns a path that does not exist, for which servertest reports the package to install.
func postgresBinary(t *testing.T, name string) string {
	t.Helper()
	const root = "/usr/lib/postgresql"
	paths, err := filepath.Glob(filepath.Join(root, "*", "bin", name))
	if err != nil {
		t.Fatal(err)
	}

	newest := 0
	for _, path := range paths {
		versionDir := filepath.Dir(filepath.Dir(path))
		if version, err := strconv.Atoi(filepath.Base(versionDir)); err == nil {
			newest = max(newest, version)
		}
	}
	return filepath.Join(root, strconv.Itoa(newest), "bin", name)
}

// startPostgres starts a server with accounts and TLS, and returns it with its self-signed certificate.
func startPostgres(t *testing.T) (server *servertest.Server, cert string) {
	server = servertest.New(t, servertest.Nobody)
	initdb := postgresBinary(t, "initdb") + " -D DIR/data -U postgres -N -A trust --no-locale --no-instructions"
	mustRun(t, server.Command("postgresql", initdb))

	cert, key := luatest.Certificate(t)
	server.Write("data/server.crt", cert)
	server.Write("data/server.key", key)
	server.Write("data/pg_hba.conf", postgresAccessRules)

	command := postgresBinary(t, "postgres") + " -D DIR/data -h 127.0.0.1 -p PORT -k DIR" +
		" -c fsync=off -c autovacuum=off -c ssl=on -c max_connections=" + strconv.Itoa(postgresMaxConnections)
	server.Start("postgresql", command, passes(t, server, `check.postgresql {}`))

	const createUser = `check.postgresql {
		query = "DO $$ BEGIN SET password_encryption = '%s'; CREATE USER %s PASSWORD 's3cret'; END $$",
	}`
	for user, encryption := range map[string]string{"md5": "md5", "scram": "scram-sha-256", "secure": "scram-sha-256"} {
		execSQL(t, server.Addr.String(), fmt.Sprintf(createUser, encryption, user))
	}
	return server, cert
}

// postgresAs returns a check that logs in as a user with the correct password, with any further fields.
func postgresAs(user string, fields ...string) string {
	return fmt.Sprintf(`check.postgresql { user = %q, password = "s3cret", %s }`, user, strings.Join(fields, ", "))
}

// postgresQuery returns a check that runs a query as the default user, with any further fields.
func postgresQuery(query string, fields ...string) string {
	return fmt.Sprintf(`check.postgresql { query = [[%s]], %s }`, query, strings.Join(fields, ", "))
}

// The subtests share one server, because it is slow to start. They run in order, and the last one shuts it down.
func TestPostgreSQLCheck(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "postgresql")
	server, cert := startPostgres(t)
	addr := server.Addr.String()

	t.Run("logs in", func(t *testing.T) { testPostgresLogin(t, addr, cert) })
	t.Run("evaluates a query or the role", func(t *testing.T) { testPostgresQuery(t, addr) })
	t.Run("leaves no query running", func(t *testing.T) { testPostgresTimeout(t, addr) })
	t.Run("leaves no trace in the log", func(t *testing.T) { testPostgresLeavesNoTrace(t, server) })
	t.Run("fails on a full or stopping server", func(t *testing.T) { testPostgresThatAdmitsNoClients(t, server) })
}

func testPostgresLogin(t *testing.T, addr, cert string) {
	trustedTLS := fmt.Sprintf(`tls = true, roots = [[%s]]`, cert)
	expectResults(t, addr, []checkCase{
		// A check without a password is satisfied once the server asks for one.
		{`check.postgresql { user = "scram" }`, "pass"},
		{postgresAs("md5"), "pass"},
		{postgresAs("scram"), "pass"},
		{`check.postgresql { user = "scram", ` + passwordFileField(t, "s3cret") + ` }`, "pass"},
		{`check.postgresql { user = "scram", password = "wrong" }`, "fail status: 28P01: "},
		{`check.postgresql { user = "rejected" }`, "fail status: 28000: pg_hba.conf rejects connection"},
		{`check.postgresql { database = "shop" }`, `fail status: 3D000: database "shop" does not exist`},

		{postgresAs("secure"), "fail status: 28000: "},
		{postgresAs("secure", trustedTLS, `server_name = "mail.example.org"`), "pass"},
		{postgresAs("secure", trustedTLS, `server_name = "other"`, `verify_name = false`), "pass"},
		{`check.postgresql { tls = true }`, "fail tls: certificate: "},

		// The check for the other database waits for a greeting, which PostgreSQL does not send.
		{`check.mysql { timeout = "300ms" }`, "fail timeout: "},
	})
}

func testPostgresQuery(t *testing.T, addr string) {
	const needsPassword = "fail status: the server asks for a password"
	expectResults(t, addr, []checkCase{
		{postgresQuery("SELECT NOT pg_is_in_recovery()"), "pass"},
		{postgresQuery("SELECT pg_is_in_recovery()"), `fail verdict: query: "f"`},
		{postgresQuery("SHOW transaction_read_only"), `fail verdict: query: "off"`},
		{postgresQuery("SHOW transaction_read_only", `expect = "off"`), "pass"},
		{postgresQuery("SELECT * FROM pg_settings WHERE name = 'fsync'"), `fail verdict: query: fsync is "off"`},
		{
			postgresQuery("SELECT 1 AS a, 'x' AS b", `column = "b"`, `expect = "y"`),
			`fail verdict: query: b is "x", want "y"`,
		},
		{postgresQuery("SELECT NULL"), "fail verdict: query: NULL"},
		{postgresQuery("SELECT * FROM orders"), "fail status: 42P01: "},
		{postgresQuery("SELECT repeat('x', 2000000)"), "fail protocol: "},
		{postgresQuery("SELECT generate_series(1, 200000)"), "pass"},
		{postgresQuery("SELECT 1", `user = "scram"`), needsPassword},

		{postgresQuery("SELECT 1 AS x", `role = "primary"`), "pass"},
		{`check.postgresql { role = "replica" }`, "fail verdict: role primary, want replica"},
		{`check.postgresql { role = "primary", user = "scram" }`, needsPassword},
	})
}

func testPostgresTimeout(t *testing.T, addr string) {
	expectResult(t, addr, postgresQuery("SELECT pg_sleep(600)", `timeout = "300ms"`), "fail timeout: ")

	const noOtherSession = `
		SELECT count(*) = 0 FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`
	awaitResult(t, addr, postgresQuery(noOtherSession), "pass")
}

func testPostgresLeavesNoTrace(t *testing.T, server *servertest.Server) {
	// testPostgresLogin sent one wrong password. The checks without a password must not have counted as further ones.
	output := server.Output()
	if got := strings.Count(output, "password authentication failed"); got != 1 {
		t.Errorf("the server logged %d wrong passwords, want 1:\n%s", got, output)
	}

	marker := logMarker{check: `check.postgresql { user = "rejected" }`, text: "pg_hba.conf rejects connection"}
	expectNothingLogged(t, server, postgresAs("scram", `query = "SELECT 1"`), marker)
	expectNothingLogged(t, server, postgresAs("scram", `tls = true`, `verify = false`), marker)
	expectNothingLogged(t, server, `check.postgresql { user = "scram" }`, marker)
	expectNothingLogged(t, server, `check.postgresql { user = "scram", tls = true, verify = false }`, marker)
}

func testPostgresThatAdmitsNoClients(t *testing.T, server *servertest.Server) {
	const tooManyConnections, shuttingDown = "busy status: 53300: ", "fail status: 57P03: "
	addr := server.Addr.String()

	slowCheck := postgresAs("scram", `every = "1m"`, `timeout = "1m"`, `query = "SELECT pg_sleep(600)"`)
	occupyConnections(t, addr, postgresMaxConnections-postgresReservedConnections, slowCheck)
	awaitResult(t, addr, postgresAs("scram"), tooManyConnections)

	// A smart shutdown waits for the occupied connections, and rejects new ones in the meantime.
	mustRun(t, server.Command("postgresql", postgresBinary(t, "pg_ctl")+" -D DIR/data -W -m smart stop"))
	awaitResult(t, addr, `check.postgresql {}`, shuttingDown)
}

const pgbouncerConfig = `[databases]
shop = host=127.0.0.1 port=%d
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = PORT
unix_socket_dir =
auth_type = md5
auth_file = DIR/users
stats_users = health
`

func TestExtendedPostgreSQLCheckOfAPgBouncerWhoseDatabaseIsDown(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	servertest.Installed(t, "pgbouncer")
	unusedPort := servertest.Port(t).Port()
	server := servertest.New(t, servertest.Nobody)
	server.Write("users", `"health" "s3cret"`+"\n")
	server.Write("pgbouncer.ini", fmt.Sprintf(pgbouncerConfig, unusedPort))
	server.Start("pgbouncer", "/usr/sbin/pgbouncer DIR/pgbouncer.ini", server.Listening)

	const adminConsole = `database = "pgbouncer"`
	expectResults(t, server.Addr.String(), []checkCase{
		{postgresAs("health", adminConsole, `query = "SHOW VERSION"`), "pass"},
		{postgresAs("health", adminConsole, `query = "SHOW DATABASES"`, `column = "paused"`, `expect = 0`), "pass"},
		{postgresAs("health", adminConsole, `query = "SHOW NONSENSE"`), "fail status: 08P01: invalid command"},

		// PgBouncer asks for the password itself, so a check without one does not notice that the database is down.
		{`check.postgresql { user = "health", database = "shop" }`, "pass"},
		{postgresAs("health", `database = "shop"`, `query = "SELECT 1"`, `timeout = "300ms"`), "fail timeout: "},
	})
}
