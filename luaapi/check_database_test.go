package luaapi

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
)

const mariadbd = "/usr/sbin/mariadbd --no-defaults --datadir=DIR/data --tmpdir=DIR --lc-messages-dir=/usr/share/mysql --skip-innodb --default-storage-engine=Aria "

func TestProbeOfAFullMySQL(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "mariadb-server-core") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	d.Mkdir("data")
	d.Start("mariadb-server-core", mariadbd+"--skip-grant-tables --bind-address=127.0.0.1 --port=PORT --socket=DIR/s --pid-file=DIR/p --max-connections=10", passes(t, d, `check.mysql {}`))
	expectResults(t, d.Addr.String(), `check.postgresql {}`, "fail protocol: the answer is not PostgreSQL's")
	for range 11 { // max-connections, and one for an administrator
		hangUp := readGreeting(t, "127.0.0.1", d.Addr.String())
		defer hangUp()
	}
	expectResults(t, d.Addr.String(), `check.mysql {}`, "fail status: error 1040: ")
}

// readGreeting connects from an address and reads the first byte of the server.
func readGreeting(t *testing.T, source, addr string) (hangUp func() error) {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
	conn, err := dialer.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return conn.Close
}

// startMariaDB starts a server with accounts, TLS, and names for 127.0.0.2 and 127.0.0.3: it counts
// failed logins only of machines that have a name.
func startMariaDB(t *testing.T) (d *servertest.Server, roots string) {
	d = servertest.New(t, servertest.Root) // to mount a hosts file; the server runs as nobody
	d.Mkdir("data")
	cert, key := scripttest.Certificate(t)
	d.Write("cert.pem", cert)
	d.Write("key.pem", key)
	d.Write("hosts", "127.0.0.1 localhost\n127.0.0.2 lb1.example.org\n127.0.0.3 lb2.example.org\n")
	d.Write("accounts.sql", `FLUSH PRIVILEGES;
CREATE DATABASE shop;
CREATE USER health@'%' IDENTIFIED BY 's3cret';
GRANT SELECT ON shop.* TO health@'%';
CREATE USER admin@'%';
GRANT ALL ON *.* TO admin@'%';
CREATE USER secure@'%' IDENTIFIED BY 's3cret' REQUIRE SSL;
`)
	d.Write("start", `set -e
mount --bind DIR/hosts /etc/hosts
chmod 644 DIR/hosts
chown -R nobody DIR
cd /usr/share/mysql
{ printf 'CREATE DATABASE mysql;\nUSE mysql;\n'
  cat mysql_system_tables.sql mysql_performance_tables.sql mysql_system_tables_data.sql DIR/accounts.sql; } |
  `+mariadbd+` --user=nobody --bootstrap
exec `+mariadbd+` --user=nobody --bind-address=127.0.0.1 --port=PORT --socket=DIR/s --pid-file=DIR/p --ssl-cert=DIR/cert.pem --ssl-key=DIR/key.pem
`)
	d.Start("util-linux", "/usr/bin/unshare -m /bin/sh DIR/start", passes(t, d, `check.mysql {}`))
	awaitOutput(t, d, "ready for connections", 1)
	return d, cert
}

func TestProbeOfMySQL(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "mariadb-server-core") || !servertest.AsRoot(t) {
		return
	}
	d, roots := startMariaDB(t)
	t.Run("quiet", func(t *testing.T) {
		const login = `user = "health", password = "s3cret", query = "SELECT 1"`
		for _, quiet := range []string{`check.mysql { ` + login + ` }`, `check.mysql { timeout = "5s", tls = true, verify = false, ` + login + ` }`} {
			expectNothingLogged(t, d, quiet, `check.mysql {}`, "Access denied")
		}
		expectResult(t, d.Addr.String(), `check.mysql { user = "admin", query = "SELECT variable_value = 0 FROM information_schema.global_status WHERE variable_name = 'ABORTED_CLIENTS'" }`, "pass")
	})
	t.Run("results", func(t *testing.T) { expectMySQLResults(t, d.Addr.String(), roots) })
	t.Run("values", func(t *testing.T) { expectMySQLValues(t, d.Addr.String()) })
	t.Run("blocked", func(t *testing.T) { expectNeverBlocked(t, d.Addr.String()) })
	t.Run("full", func(t *testing.T) {
		addr := d.Addr.String()
		expectResult(t, addr, `check.mysql { user = "admin", query = "SET GLOBAL max_connections = 10" }`, "fail verdict: query: no row")
		occupy(t, addr, 10, `check.mysql { user = "health", password = "s3cret", query = "SELECT SLEEP(600)" }`)
		servertest.Await(t, func() error {
			return hasResult(t, addr, `check.mysql { user = "health", password = "s3cret" }`, "fail status: error 1040: ")
		})
	})
}

// hasResult is the condition that the result of a check begins with want.
func hasResult(t *testing.T, addr, check, want string) error {
	got := describeResult(resultFrom(t, addr, check))
	return servertest.Want(strings.HasPrefix(got, want), "%s: got %q, want %q", check, got, want)
}

// awaitOutput waits until a server has printed a text n times.
func awaitOutput(t *testing.T, d *servertest.Server, text string, n int) {
	t.Helper()
	servertest.Await(t, func() error {
		out := d.Output()
		return servertest.Want(strings.Count(out, text) >= n, "the server has not printed %q %d times:\n%s", text, n, out)
	})
}

// occupy keeps n runs of a check waiting for the server until the test ends.
func occupy(t *testing.T, addr string, n int, check string) {
	t.Helper()
	c := loadCheck(t, addr, strings.Replace(check, "{", `{ every = "1m", timeout = "1m",`, 1))
	var runs sync.WaitGroup
	t.Cleanup(runs.Wait)
	for range n {
		runs.Go(func() {
			for t.Context().Err() == nil {
				runCheck(t, c, addr)
			}
		})
	}
}

// expectNothingLogged expects that the server logs nothing about check, which must pass. Then it
// runs the check logged, and waits until the server has logged words about that.
func expectNothingLogged(t *testing.T, d *servertest.Server, check, logged, words string) {
	t.Helper()
	mark := func() { // afterwards, all earlier lines have arrived
		n := strings.Count(d.Output(), words)
		resultFrom(t, d.Addr.String(), logged)
		awaitOutput(t, d, words, n+1)
	}
	mark()
	before := len(d.Output())
	for range 10 {
		expectResult(t, d.Addr.String(), check, "pass")
	}
	mark()
	if line, _, _ := strings.Cut(d.Output()[before:], "\n"); !strings.Contains(line, words) {
		t.Errorf("%s: the server logged %s", check, line)
	}
}

func expectMySQLResults(t *testing.T, addr, roots string) {
	const login = `timeout = "5s", user = "health", password = "s3cret"`
	secure := fmt.Sprintf(`tls = true, roots = [[%s]], server_name = "mail.example.org"`, roots)
	expectResults(t, addr,
		`check.mysql { `+login+` }`, "pass",
		`check.mysql { `+login+`, database = "shop" }`, "pass",
		`check.mysql { `+login+`, database = "mysql" }`, "fail status: error 1044: ",
		`check.mysql { timeout = "5s", user = "health", `+passwordFile(t, "s3cret")+` }`, "pass",
		`check.mysql { user = "health", password = "wrong" }`, "fail status: error 1045: ",
		`check.mysql { user = "nobody" }`, "fail status: error 1045: ",
		`check.mysql { `+login+`, `+secure+` }`, "pass",
		`check.mysql { `+login+`, tls = true }`, "fail tls: certificate: ",
		`check.mysql { user = "secure", password = "s3cret" }`, "fail status: error 1045: ",
		`check.mysql { timeout = "5s", user = "secure", password = "s3cret", `+secure+` }`, "pass",
		`check.mysql { `+login+`, query = "SELECT 1" }`, "pass",
		`check.mysql { `+login+`, query = "SELECT @@read_only = 0" }`, "pass",
		`check.mysql { `+login+`, query = "SELECT @@read_only" }`, `fail verdict: query: "0"`,
		`check.mysql { `+login+`, role = "primary" }`, "pass",
		`check.mysql { `+login+`, role = "replica" }`, "fail verdict: role primary, want replica",
		`check.mysql { `+login+`, role = "master", query = "SELECT 0" }`, `fail verdict: query: "0"`,
		`check.mysql { user = "admin", query = "SET GLOBAL read_only = 1" }`, "fail verdict: query: no row",
		`check.mysql { `+login+`, role = "primary", query = "SELECT 0" }`, "fail verdict: role replica, want primary",
		`check.mysql { `+login+`, role = "replica" }`, "pass",
		`check.mysql { user = "admin", query = "SET GLOBAL read_only = 0" }`, "fail verdict: query: no row",
		`check.mysql { `+login+`, query = "SELECT NULL" }`, "fail verdict: query: NULL",
		`check.mysql { `+login+`, query = "SELECT 1 FROM dual WHERE 1 = 2" }`, "fail verdict: query: no row",
		`check.mysql { `+login+`, query = "SELECT * FROM shop.orders" }`, "fail status: error 1146: ",
		`check.mysql { `+login+`, query = "SELECT REPEAT('x', 2000000)" }`, "fail protocol: answer: more than 1048576 bytes",
		`check.mysql { timeout = "300ms", user = "health", password = "s3cret", query = "SELECT BENCHMARK(1e12, MD5('x'))" }`, "fail timeout: ")
	servertest.Await(t, func() error { // the server ends the query that timed out
		return hasResult(t, addr, `check.mysql { user = "admin", query = "SELECT COUNT(*) = 0 FROM information_schema.processlist WHERE info LIKE 'SELECT BENCHMARK%'" }`, "pass")
	})
}

func expectMySQLValues(t *testing.T, addr string) {
	ask := func(query, fields string) string {
		return fmt.Sprintf(`check.mysql { user = "admin", query = [[%s]], %s }`, query, fields)
	}
	const done = "fail verdict: query: no row"
	expectResults(t, addr,
		ask("SHOW STATUS LIKE 'wsrep_ready'", ""), `fail verdict: query: wsrep_ready is "OFF"`,
		ask("SHOW STATUS LIKE 'wsrep_ready'", "expect = false"), "pass",
		ask("SHOW STATUS LIKE 'no_such_variable'", ""), done,
		ask("SHOW STATUS", ""), "pass",
		ask("SELECT * FROM information_schema.global_status WHERE variable_name = 'wsrep_ready'", ""), "fail verdict: ",
		ask("SHOW VARIABLES LIKE 'autocommit'", ""), "pass",
		ask("SHOW VARIABLES WHERE variable_name IN ('autocommit', 'read_only')", ""), `fail verdict: query: read_only is "OFF"`,
		ask("SHOW STATUS LIKE 'wsrep_cluster_status'", `expect = "Primary"`), `fail verdict: query: wsrep_cluster_status is "Disconnected", want "Primary"`,
		ask("SELECT 0 AS a, 4 AS b", `column = "B", expect = { 2, 4 }`), "pass",
		ask("SELECT 1, NULL AS b", `column = 2, expect = ""`), "fail verdict: query: b is NULL",
		ask("SELECT 1", `column = "b"`), `fail verdict: query: no column "b"`,
		ask("SELECT (SELECT 1 UNION SELECT seq) FROM mysql.seq_1_to_2", ""), "fail status: error 1242: ",
		ask("SELECT seq FROM mysql.seq_1_to_200000", ""), "pass",
		ask("SHOW REPLICA STATUS", ""), done,
		ask(fmt.Sprint("CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'admin', master_port = ", servertest.Port(t).Port()), ""), done,
		ask("START REPLICA", ""), done,
		ask("SHOW REPLICA STATUS", ""), `fail verdict: query: Slave_IO_Running is `,
		ask("SHOW REPLICA STATUS", `column = "Slave_IO_Running"`), `fail verdict: query: Slave_IO_Running is `,
		ask("SHOW REPLICA STATUS", `column = "Slave_SQL_Running"`), "pass",
		ask("STOP REPLICA", ""), done,
		ask("SET GLOBAL proxy_protocol_networks = '127.0.0.4'", ""), done,
		ask("SELECT 1", `source = "127.0.0.4", proxy_protocol = "v1"`), "pass",
		ask("SELECT 1", `source = "127.0.0.4", proxy_protocol = "v2"`), "pass")
	for _, version := range []string{"v1", "v2"} {
		const refused = "fail status: error 1130: Proxy header is not accepted"
		header := fmt.Sprintf(`timeout = "5s", proxy_protocol = %q`, version)
		expectResults(t, addr, ask("SELECT 1", header), refused, `check.mysql { `+header+` }`, refused)
	}
}

// A server blocks a machine after 100 interrupted logins (max_connect_errors).
func expectNeverBlocked(t *testing.T, addr string) {
	for check, want := range map[string]string{
		`check.mysql { source = "127.0.0.2" }`:                                      "pass",
		`check.mysql { source = "127.0.0.2", user = "health", password = "wrong" }`: "fail status: error 1045: ",
	} {
		c := loadCheck(t, addr, check)
		for range 1000 {
			if got := describeResult(runCheck(t, c, addr)); !strings.HasPrefix(got, want) {
				t.Fatalf("%s: %s, want %s", check, got, want)
			}
		}
	}
	expectResult(t, addr, `check.mysql { source = "127.0.0.2", user = "health", password = "s3cret" }`, "pass")

	for range 100 { // another client interrupts its logins, and is blocked
		readGreeting(t, "127.0.0.3", addr)()
	}
	servertest.Await(t, func() error { // the server blocks 127.0.0.3; a login that succeeds would make it count from 0 again
		for range 10 {
			readGreeting(t, "127.0.0.3", addr)()
		}
		return hasResult(t, addr, `check.mysql { source = "127.0.0.3" }`, "fail status: error 1129")
	})

	// Such a server rejects logins without TLS.
	expectResults(t, addr,
		`check.mysql { user = "admin", query = "SET GLOBAL require_secure_transport = ON" }`, "fail verdict: query: no row",
		`check.mysql { user = "admin" }`, "fail status: error ",
		`check.mysql {}`, "pass",
		`check.mysql { user = "admin", tls = true, verify = false, query = "SET GLOBAL require_secure_transport = OFF" }`, "fail verdict: query: no row")
}

func TestProbeOfPostgreSQL(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "postgresql") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	initdb := d.Command("postgresql", postgresBinary(t, "initdb")+" -D DIR/data -U postgres -N -A trust --no-locale --no-instructions")
	if out, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	cert, key := scripttest.Certificate(t)
	d.Write("data/server.crt", cert)
	d.Write("data/server.key", key)
	d.Write("data/pg_hba.conf", `host all nopass 127.0.0.1/32 reject
host all md5 127.0.0.1/32 md5
hostssl all secure 127.0.0.1/32 scram-sha-256
host all secure 127.0.0.1/32 reject
host all scram 127.0.0.1/32 scram-sha-256
host all all 127.0.0.1/32 trust
`)
	d.Start("postgresql", postgresBinary(t, "postgres")+" -D DIR/data -h 127.0.0.1 -p PORT -k DIR -c fsync=off -c autovacuum=off -c ssl=on -c max_connections=10", passes(t, d, `check.postgresql {}`))
	addr, secure := d.Addr.String(), fmt.Sprintf(`tls = true, roots = [[%s]], server_name = "mail.example.org"`, cert)
	for _, user := range []string{"md5", "scram", "secure"} {
		method := strings.Replace(user, "secure", "scram", 1) + strings.Repeat("-sha-256", min(1, len(user)-3))
		expectResult(t, addr, fmt.Sprintf(`check.postgresql { query = "DO $$ BEGIN SET password_encryption = '%s'; CREATE USER %s PASSWORD 's3cret'; END $$" }`, method, user), "fail verdict: query: no row")
	}
	expectResults(t, addr,
		`check.postgresql { user = "scram" }`, "pass",
		`check.postgresql { timeout = "5s", user = "md5", password = "s3cret" }`, "pass",
		`check.postgresql { timeout = "5s", user = "scram", password = "s3cret" }`, "pass",
		`check.postgresql { timeout = "5s", user = "scram", `+passwordFile(t, "s3cret")+` }`, "pass",
		`check.postgresql { timeout = "5s", user = "scram", password = "wrong" }`, "fail status: 28P01: ",
		`check.postgresql { timeout = "5s", user = "secure", password = "s3cret" }`, "fail status: 28000: ",
		`check.postgresql { timeout = "5s", user = "secure", password = "s3cret", `+secure+` }`, "pass",
		`check.postgresql { timeout = "5s", user = "secure", password = "s3cret", `+strings.Replace(secure, `"mail.example.org"`, `"other", verify_name = false`, 1)+` }`, "pass",
		`check.postgresql { timeout = "5s", tls = true }`, "fail tls: certificate: ",
		`check.postgresql { user = "nopass" }`, "fail status: 28000: pg_hba.conf rejects connection",
		`check.postgresql { database = "shop" }`, `fail status: 3D000: database "shop" does not exist`,
		`check.postgresql { query = "SELECT NOT pg_is_in_recovery()" }`, "pass",
		`check.postgresql { query = "SELECT pg_is_in_recovery()" }`, `fail verdict: query: "f"`,
		`check.postgresql { query = "SHOW transaction_read_only" }`, `fail verdict: query: "off"`,
		`check.postgresql { query = "SHOW transaction_read_only", expect = "off" }`, "pass",
		`check.postgresql { query = "SELECT * FROM pg_settings WHERE name = 'fsync'" }`, `fail verdict: query: fsync is "off"`,
		`check.postgresql { query = "SELECT 1 AS a, 'x' AS b", column = "b", expect = "y" }`, `fail verdict: query: b is "x", want "y"`,
		`check.postgresql { role = "primary", query = "SELECT 1 AS x" }`, "pass",
		`check.postgresql { role = "replica" }`, "fail verdict: role primary, want replica",
		`check.postgresql { user = "scram", role = "primary" }`, "fail status: the server asks for a password",
		`check.postgresql { query = "SELECT NULL" }`, "fail verdict: query: NULL",
		`check.postgresql { query = "SELECT * FROM orders" }`, "fail status: 42P01: ",
		`check.postgresql { user = "scram", query = "SELECT 1" }`, "fail status: the server asks for a password",
		`check.postgresql { query = "SELECT repeat('x', 2000000)" }`, "fail protocol: ",
		`check.postgresql { timeout = "300ms", query = "SELECT pg_sleep(600)" }`, "fail timeout: ",
		`check.mysql { timeout = "300ms" }`, "fail timeout: ")
	servertest.Await(t, func() error { // the server ends the query that timed out
		return hasResult(t, addr, `check.postgresql { query = "SELECT count(*) = 0 FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()" }`, "pass")
	})
	if strings.Count(d.Output(), "password authentication failed") != 1 {
		t.Errorf("the server logged other wrong passwords than that of the test:\n%s", d.Output())
	}
	for _, quiet := range []string{
		`check.postgresql { timeout = "5s", user = "scram", password = "s3cret", query = "SELECT 1" }`,
		`check.postgresql { timeout = "5s", user = "scram", password = "s3cret", tls = true, verify = false }`,
		`check.postgresql { user = "scram" }`,
		`check.postgresql { timeout = "5s", user = "scram", tls = true, verify = false }`,
	} {
		expectNothingLogged(t, d, quiet, `check.postgresql { user = "nopass" }`, "pg_hba.conf rejects connection")
	}

	login := `check.postgresql { timeout = "5s", user = "scram", password = "s3cret" }`
	occupy(t, addr, 7, `check.postgresql { user = "scram", password = "s3cret", query = "SELECT pg_sleep(600)" }`) // 3 are left for administrators
	servertest.Await(t, func() error { return hasResult(t, addr, login, "fail status: 53300: ") })
	if out, err := d.Command("postgresql", postgresBinary(t, "pg_ctl")+" -D DIR/data -W -m smart stop").CombinedOutput(); err != nil {
		t.Fatalf("pg_ctl: %v\n%s", err, out)
	}
	servertest.Await(t, func() error { return hasResult(t, addr, `check.postgresql {}`, "fail status: 57P03: ") })
}

func TestProbeOfPgBouncer(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "pgbouncer") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	d.Write("users", `"health" "s3cret"`+"\n")
	d.Write("pgbouncer.ini", fmt.Sprintf(`[databases]
shop = host=127.0.0.1 port=%d
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = PORT
unix_socket_dir =
auth_type = md5
auth_file = DIR/users
stats_users = health
`, servertest.Port(t).Port())) // PostgreSQL is down
	d.Start("pgbouncer", "/usr/sbin/pgbouncer DIR/pgbouncer.ini", d.Listening)
	const login = `user = "health", password = "s3cret"`
	expectResults(t, d.Addr.String(),
		`check.postgresql { `+login+`, database = "pgbouncer", query = "SHOW VERSION" }`, "pass",
		`check.postgresql { `+login+`, database = "pgbouncer", query = "SHOW DATABASES", column = "paused", expect = 0 }`, "pass",
		`check.postgresql { `+login+`, database = "pgbouncer", query = "SHOW NONSENSE" }`, "fail status: ",
		`check.postgresql { user = "health", database = "shop" }`, "pass",
		`check.postgresql { `+login+`, database = "shop", query = "SELECT 1", timeout = "300ms" }`, "fail ")
}

// postgresBinary returns the path of a program of the newest PostgreSQL, as Debian installs it.
func postgresBinary(t *testing.T, name string) string {
	t.Helper()
	newest, best := 0, "/usr/lib/postgresql/15/bin/"+name
	all, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name)
	for _, path := range all {
		if n, _ := strconv.Atoi(strings.Split(path, "/")[4]); n > newest {
			newest, best = n, path
		}
	}
	return best
}
