package checks_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// These tests run check.mysql against a real MariaDB. Package servertest replaces DIR and PORT in commands and files.

const (
	mariadbd = "/usr/sbin/mariadbd --no-defaults --datadir=DIR/data --tmpdir=DIR --lc-messages-dir=/usr/share/mysql" +
		" --skip-innodb --default-storage-engine=Aria"
	mariadbServer = mariadbd + " --bind-address=127.0.0.1 --port=PORT --socket=DIR/s --pid-file=DIR/p"

	// mysqlMaxConnections is the lowest limit that the server accepts. It admits one more client for an administrator.
	mysqlMaxConnections = 10

	// mysqlMaxConnectErrors is the default number of interrupted logins after which the server blocks a host.
	mysqlMaxConnectErrors = 100

	mysqlTooManyConnections = "busy status: error 1040: "
	mysqlAccessDenied       = "fail status: error 1045: "
)

const mariadbAccounts = `FLUSH PRIVILEGES;
CREATE DATABASE shop;
CREATE USER health@'%' IDENTIFIED BY 's3cret';
GRANT SELECT ON shop.* TO health@'%';
GRANT SLAVE MONITOR ON *.* TO health@'%';
CREATE USER admin@'%';
GRANT ALL ON *.* TO admin@'%';
CREATE USER secure@'%' IDENTIFIED BY 's3cret' REQUIRE SSL;
`

// mariadbHosts gives names to the addresses of clients, because the server counts the interrupted logins only of hosts
// that have a name. It would ask the name server about any other address.
const mariadbHosts = `127.0.0.1 localhost
127.0.0.2 lb1.example.org
127.0.0.3 lb2.example.org
127.0.0.4 proxy.example.org
`

// mariadbStartScript runs in a mount namespace of its own, so that only the server sees the replaced hosts file.
const mariadbStartScript = `set -e
mount --bind DIR/hosts /etc/hosts
chmod 644 DIR/hosts
chown -R nobody DIR
cd /usr/share/mysql
{ printf 'CREATE DATABASE mysql;\nUSE mysql;\n'
  cat mysql_system_tables.sql mysql_performance_tables.sql mysql_system_tables_data.sql DIR/accounts.sql; } |
  ` + mariadbd + ` --user=nobody --bootstrap
exec ` + mariadbServer + ` --user=nobody --ssl-cert=DIR/cert.pem --ssl-key=DIR/key.pem `

// startMariaDB starts a server with accounts and TLS, and returns it with its self-signed certificate. The
// options are added to its command line.
func startMariaDB(t *testing.T, options ...string) (server *servertest.Server, cert string) {
	// Only the mount needs root. The server itself runs as nobody.
	server = servertest.New(t, servertest.Root)
	cert, key := luatest.Certificate(t)
	server.Mkdir("data")
	server.Write("cert.pem", cert)
	server.Write("key.pem", key)
	server.Write("hosts", mariadbHosts)
	server.Write("accounts.sql", mariadbAccounts)
	server.Write("start", mariadbStartScript+strings.Join(options, " "))

	server.Start("util-linux", "/usr/bin/unshare -m /bin/sh DIR/start", passes(t, server, `check.mysql {}`))
	awaitOutput(t, server, "ready for connections", 1)
	return server, cert
}

// mysqlAsHealth returns a check with the given fields that logs in as the unprivileged user "health".
func mysqlAsHealth(fields string) string {
	return `check.mysql { user = "health", password = "s3cret", ` + fields + ` }`
}

// mysqlAsAdmin returns a check that runs a query as the administrator, with any further fields.
func mysqlAsAdmin(query string, fields ...string) string {
	return fmt.Sprintf(`check.mysql { user = "admin", query = [[%s]], %s }`, query, strings.Join(fields, ", "))
}

// dialWithoutLogin connects from a source address, and returns once the server has begun its greeting.
func dialWithoutLogin(t *testing.T, source, addr string) net.Conn {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
	conn, err := dialer.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return conn
}

func TestMySQLCheckWithoutALoginFailsOnAFullServer(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "mariadb-server-core")
	server := servertest.New(t, servertest.Nobody)
	server.Mkdir("data")
	command := fmt.Sprintf("%s --skip-grant-tables --max-connections=%d", mariadbServer, mysqlMaxConnections)
	server.Start("mariadb-server-core", command, passes(t, server, `check.mysql {}`))
	addr := server.Addr.String()

	// The check for the other database must not accept this server, even while it has room.
	expectResult(t, addr, `check.postgresql {}`, "fail protocol: the answer is not PostgreSQL's")

	for range mysqlMaxConnections + 1 {
		conn := dialWithoutLogin(t, "127.0.0.1", addr)
		defer conn.Close()
	}
	expectResult(t, addr, `check.mysql {}`, mysqlTooManyConnections)
}

// The subtests share one server, because it is slow to start. Their order matters: the first expects that no client
// has been aborted yet, and the last leaves the server full.
func TestMySQLCheck(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "mariadb-server-core")
	servertest.AsRoot(t)
	server, cert := startMariaDB(t)
	addr := server.Addr.String()

	t.Run("leaves no trace in the log", func(t *testing.T) { testMySQLLeavesNoTrace(t, server) })
	t.Run("logs in", func(t *testing.T) { testMySQLLogin(t, addr, cert) })
	t.Run("verifies the role", func(t *testing.T) { testMySQLRole(t, addr) })
	t.Run("understands read_only as a word", func(t *testing.T) { testMySQLReadOnlyAsAWord(t, addr) })
	t.Run("evaluates a query", func(t *testing.T) { testMySQLQuery(t, addr) })
	t.Run("evaluates variables", func(t *testing.T) { testMySQLVariables(t, addr) })
	t.Run("evaluates the replica status", func(t *testing.T) { testMySQLReplicaStatus(t, addr) })
	t.Run("leaves no query running", func(t *testing.T) { testMySQLTimeout(t, addr) })
	t.Run("sends a PROXY header", func(t *testing.T) { testMySQLProxyProtocol(t, addr) })
	t.Run("never gets its host blocked", func(t *testing.T) { testMySQLIsNeverBlocked(t, addr) })
	t.Run("fails if its host is blocked", func(t *testing.T) { testMySQLFromABlockedHost(t, addr) })
	t.Run("needs TLS only to log in", func(t *testing.T) { testMySQLThatRequiresTLS(t, addr) })
	t.Run("fails on a full server", func(t *testing.T) { testMySQLThatIsFull(t, addr) })
}

func testMySQLLeavesNoTrace(t *testing.T, server *servertest.Server) {
	marker := logMarker{check: `check.mysql {}`, text: "Access denied"}
	expectNothingLogged(t, server, mysqlAsHealth(`query = "SELECT 1"`), marker)
	expectNothingLogged(t, server, mysqlAsHealth(`query = "SELECT 1", tls = true, verify = false`), marker)

	const noClientWasAborted = `
		SELECT variable_value = 0 FROM information_schema.global_status WHERE variable_name = 'ABORTED_CLIENTS'`
	expectResult(t, server.Addr.String(), mysqlAsAdmin(noClientWasAborted), "pass")
}

func testMySQLLogin(t *testing.T, addr, cert string) {
	verifiedTLS := fmt.Sprintf(`tls = true, roots = [[%s]], server_name = "mail.example.org"`, cert)
	expectResults(t, addr, []checkCase{
		{mysqlAsHealth(``), "pass"},
		{mysqlAsHealth(`database = "shop"`), "pass"},
		{mysqlAsHealth(`database = "mysql"`), "fail status: error 1044: "},
		{`check.mysql { user = "health", ` + passwordFileField(t, "s3cret") + ` }`, "pass"},
		{`check.mysql { user = "health", password = "wrong" }`, mysqlAccessDenied},
		{`check.mysql { user = "nobody" }`, mysqlAccessDenied},
		{mysqlAsHealth(verifiedTLS), "pass"},
		{mysqlAsHealth(`tls = true`), "fail tls: certificate: "},
		{`check.mysql { user = "secure", password = "s3cret" }`, mysqlAccessDenied},
		{`check.mysql { user = "secure", password = "s3cret", ` + verifiedTLS + ` }`, "pass"},
	})
}

func testMySQLRole(t *testing.T, addr string) {
	expectResults(t, addr, []checkCase{
		{mysqlAsHealth(`role = "primary"`), "pass"},
		{mysqlAsHealth(`role = "replica"`), "fail verdict: role primary, want replica"},
		{mysqlAsHealth(`role = "master", query = "SELECT 0"`), `fail verdict: query: "0"`},
	})

	execSQL(t, addr, mysqlAsAdmin("SET GLOBAL read_only = 1"))
	defer execSQL(t, addr, mysqlAsAdmin("SET GLOBAL read_only = 0"))

	expectResults(t, addr, []checkCase{
		{mysqlAsHealth(`role = "primary", query = "SELECT 0"`), "fail verdict: role replica, want primary"},
		{mysqlAsHealth(`role = "replica"`), "pass"},
	})
}

// asMariaDB12 relays to an older server, and replaces read_only by a variable whose values are words too. Both names have
// the same length, so the packets stay valid.
func asMariaDB12(t *testing.T, addr string) string {
	return checktest.Serve(t, func(client *net.TCPConn) {
		server, err := net.Dial("tcp", addr)
		if err != nil {
			t.Error(err)
			return
		}
		defer server.Close()
		go io.Copy(client, server)
		packet := make([]byte, 4096)
		for {
			n, err := client.Read(packet)
			if err != nil {
				return
			}
			server.Write(bytes.ReplaceAll(packet[:n], []byte("@@global.read_only"), []byte("@@query_cache_type")))
		}
	}).String()
}

func testMySQLReadOnlyAsAWord(t *testing.T, addr string) {
	const standby = `fail verdict: query: "`
	defer execSQL(t, addr, mysqlAsAdmin("SET GLOBAL read_only = OFF, GLOBAL query_cache_type = OFF"))
	for _, tt := range []struct{ settings, wantOfPrimaryQuery, wantOfReplicaQuery string }{
		{"read_only = OFF, GLOBAL query_cache_type = OFF", "pass", standby},
		{"read_only = ON, GLOBAL query_cache_type = ON", standby, "pass"},
		{"read_only = ON, GLOBAL query_cache_type = DEMAND", standby, "pass"},
	} {
		execSQL(t, addr, mysqlAsAdmin("SET GLOBAL "+tt.settings))
		for _, server := range []string{addr, asMariaDB12(t, addr)} {
			expectResults(t, server, []checkCase{
				{mysqlAsHealth(`query = "SELECT @@global.read_only = 0"`), tt.wantOfPrimaryQuery},
				{mysqlAsHealth(`query = "select not @@global.read_only;"`), tt.wantOfPrimaryQuery},
				{mysqlAsHealth(`query = "SELECT @@global.read_only = 1"`), tt.wantOfReplicaQuery},
				{mysqlAsHealth(`query = "SELECT @@global.read_only"`), tt.wantOfReplicaQuery},
			})
		}
	}
}

func testMySQLQuery(t *testing.T, addr string) {
	expectResults(t, addr, []checkCase{
		{mysqlAsHealth(`query = "SELECT 1"`), "pass"},
		{mysqlAsHealth(`query = "SELECT @@read_only = 0"`), "pass"},
		{mysqlAsHealth(`query = "SELECT @@read_only"`), `fail verdict: query: "0"`},
		{mysqlAsHealth(`query = "SELECT NULL"`), "fail verdict: query: NULL"},
		{mysqlAsHealth(`query = "SELECT 1 FROM dual WHERE 1 = 2"`), noRow},
		{mysqlAsHealth(`query = "SELECT * FROM shop.orders"`), "fail status: error 1146: "},
		{mysqlAsHealth(`query = "SELECT REPEAT('x', 2000000)"`), "fail protocol: answer: more than 1048576 bytes"},

		{mysqlAsAdmin("SELECT 0 AS a, 4 AS b", `column = "B"`, `expect = { 2, 4 }`), "pass"},
		{mysqlAsAdmin("SELECT 1, NULL AS b", `column = 2`, `expect = ""`), "fail verdict: query: b is NULL"},
		{mysqlAsAdmin("SELECT 1", `column = "b"`), `fail verdict: query: no column "b"`},

		// The first row of this query is valid, and the error comes with the second.
		{mysqlAsAdmin("SELECT (SELECT 1 UNION SELECT seq) FROM mysql.seq_1_to_2"), "fail status: error 1242: "},
		{mysqlAsAdmin("SELECT seq FROM mysql.seq_1_to_200000"), "pass"},
	})
}

// These queries return rows with a name and a value, and the check must evaluate the value instead of the first column.
func testMySQLVariables(t *testing.T, addr string) {
	expectResults(t, addr, []checkCase{
		{mysqlAsAdmin("SHOW STATUS LIKE 'wsrep_ready'"), `fail verdict: query: wsrep_ready is "OFF"`},
		{mysqlAsAdmin("SHOW STATUS LIKE 'wsrep_ready'", `expect = false`), "pass"},
		{mysqlAsAdmin("SHOW STATUS LIKE 'no_such_variable'"), noRow},
		{mysqlAsAdmin("SHOW STATUS"), "pass"},
		{mysqlAsAdmin("SHOW VARIABLES LIKE 'autocommit'"), "pass"},
		{
			mysqlAsAdmin("SELECT * FROM information_schema.global_status WHERE variable_name = 'wsrep_ready'"),
			"fail verdict: ",
		},
		{
			mysqlAsAdmin("SHOW VARIABLES WHERE variable_name IN ('autocommit', 'read_only')"),
			`fail verdict: query: read_only is "OFF"`,
		},
		{
			mysqlAsAdmin("SHOW STATUS LIKE 'wsrep_cluster_status'", `expect = "Primary"`),
			`fail verdict: query: wsrep_cluster_status is "Disconnected", want "Primary"`,
		},
	})
}

func testMySQLReplicaStatus(t *testing.T, addr string) {
	expectResult(t, addr, mysqlAsAdmin("SHOW REPLICA STATUS"), noRow)

	// Nothing listens on the port of the primary, so the replica's SQL thread runs but its I/O thread cannot connect.
	changePrimary := fmt.Sprintf("CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'admin', master_port = %d",
		servertest.Port(t).Port())
	execSQL(t, addr, mysqlAsAdmin(changePrimary))
	execSQL(t, addr, mysqlAsAdmin("START REPLICA"))
	defer execSQL(t, addr, mysqlAsAdmin("STOP REPLICA"))

	const notConnected = "fail verdict: query: Slave_IO_Running is "
	expectResults(t, addr, []checkCase{
		{mysqlAsAdmin("SHOW REPLICA STATUS"), notConnected},
		{mysqlAsAdmin("SHOW REPLICA STATUS", `column = "Slave_IO_Running"`), notConnected},
		{mysqlAsAdmin("SHOW REPLICA STATUS", `column = "Slave_SQL_Running"`), "pass"},
	})
}

func testMySQLTimeout(t *testing.T, addr string) {
	endless := mysqlAsHealth(`timeout = "300ms", query = "SELECT BENCHMARK(1e12, MD5('x'))"`)
	expectResult(t, addr, endless, "fail timeout: ")

	const queryHasEnded = "SELECT COUNT(*) = 0 FROM information_schema.processlist WHERE info LIKE 'SELECT BENCHMARK%'"
	awaitResult(t, addr, mysqlAsAdmin(queryHasEnded), "pass")
}

func testMySQLProxyProtocol(t *testing.T, addr string) {
	const refused = "fail status: error 1130: Proxy header is not accepted"
	execSQL(t, addr, mysqlAsAdmin("SET GLOBAL proxy_protocol_networks = '127.0.0.4'"))

	for _, header := range []string{`proxy_protocol = "v1"`, `proxy_protocol = "v2"`} {
		expectResults(t, addr, []checkCase{
			{mysqlAsAdmin("SELECT 1", header, `source = "127.0.0.4"`), "pass"},
			{mysqlAsAdmin("SELECT 1", header), refused},
			{`check.mysql { ` + header + ` }`, refused},
		})
	}
}

// The server must not count a check that has no valid credentials as an interrupted login.
func testMySQLIsNeverBlocked(t *testing.T, addr string) {
	tests := []checkCase{
		{`check.mysql { source = "127.0.0.2" }`, "pass"},
		{`check.mysql { source = "127.0.0.2", user = "health", password = "wrong" }`, mysqlAccessDenied},
	}
	for _, tt := range tests {
		check := policytest.LoadCheck(t, addr, tt.check)
		for run := range 2 * mysqlMaxConnectErrors {
			got := describeResult(runCheck(t, check, addr))
			if !strings.HasPrefix(got, tt.want) {
				t.Fatalf("run %d of %s: got %q, want it to begin with %q", run, tt.check, got, tt.want)
			}
		}
	}

	expectResult(t, addr, mysqlAsHealth(`source = "127.0.0.2"`), "pass")
}

func testMySQLFromABlockedHost(t *testing.T, addr string) {
	interruptLogins := func(count int) {
		for range count {
			conn := dialWithoutLogin(t, "127.0.0.3", addr)
			conn.Close()
		}
	}
	interruptLogins(mysqlMaxConnectErrors)

	// If the check arrives before the server has counted them all, it may reset the count. Each attempt therefore
	// interrupts more logins.
	servertest.Await(t, func() error {
		interruptLogins(10)
		return verifyResult(t, addr, `check.mysql { source = "127.0.0.3" }`, "fail status: error 1129")
	})
}

func testMySQLThatRequiresTLS(t *testing.T, addr string) {
	execSQL(t, addr, mysqlAsAdmin("SET GLOBAL require_secure_transport = ON"))
	restore := mysqlAsAdmin("SET GLOBAL require_secure_transport = OFF", `tls = true`, `verify = false`)
	defer execSQL(t, addr, restore)

	expectResults(t, addr, []checkCase{
		{`check.mysql { user = "admin" }`, "fail status: error "},
		{`check.mysql {}`, "pass"},
	})
}

func testMySQLThatIsFull(t *testing.T, addr string) {
	setLimit := fmt.Sprintf("SET GLOBAL max_connections = %d", mysqlMaxConnections)
	execSQL(t, addr, mysqlAsAdmin(setLimit))

	slowCheck := mysqlAsHealth(`every = "1m", timeout = "1m", query = "SELECT SLEEP(600)"`)
	occupyConnections(t, addr, mysqlMaxConnections, slowCheck)

	awaitResult(t, addr, mysqlAsHealth(``), mysqlTooManyConnections)
}

func TestExtendedAServerWithReadOnlyInnoDBIsAReplica(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	servertest.Installed(t, "mariadb-server-core")
	server := servertest.New(t, servertest.Nobody)
	server.Mkdir("data")
	mustRun(t, server.Command("mariadb-server-core", mariadbd+" --innodb --bootstrap"))
	const flags = " --innodb --innodb-read-only --skip-grant-tables"
	server.Start("mariadb-server-core", mariadbServer+flags, passes(t, server, `check.mysql {}`))

	expectResults(t, server.Addr.String(), []checkCase{
		{`check.mysql { user = "root", query = "SELECT @@read_only", expect = 0 }`, "pass"},
		{`check.mysql { user = "root", role = "primary" }`, "fail verdict: role replica, want primary"},
	})
}
