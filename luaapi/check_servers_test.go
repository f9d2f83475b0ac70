package luaapi

import (
	"fmt"
	"net/netip"
	"os"
	"testing"

	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
)

// These tests run the library's checks against real servers. Package servertest replaces DIR and PORT in commands and
// files. Most tests also run a check for another protocol, which must not mistake the server for one of its own.

// redisServer starts a Redis that saves nothing.
const redisServer = "/usr/bin/redis-server --bind 127.0.0.1 --dir DIR --save --appendonly no"

func TestRedisCheckLogsInAndVerifiesTheRole(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	// By default, a master waits five seconds for further replicas before it synchronises the first.
	const command = redisServer + " --port PORT --requirepass s3cret --masterauth s3cret --repl-diskless-sync-delay 0"
	const (
		isMaster  = `check.redis { password = "s3cret", role = "master" }`
		isReplica = `check.redis { password = "s3cret", role = "replica" }`
	)
	master := servertest.New(t, servertest.Nobody)
	master.Start("redis-server", command, passes(t, master, `check.redis { password = "s3cret" }`))
	replica := servertest.New(t, servertest.Nobody)
	replica.Start("redis-server", command+" --replicaof 127.0.0.1 "+master.Port(), passes(t, replica, isReplica))

	expectResults(t, master.Addr.String(), []checkCase{
		{isMaster, "pass"},
		{isReplica, "fail verdict: role master, want replica"},
		{`check.redis { user = "default", password = "s3cret" }`, "pass"},
		{`check.redis { password = "wrong" }`, "fail status: AUTH: WRONGPASS"},
		{`check.redis {}`, "fail status: PING: NOAUTH"},
		{`check.smtp { timeout = "300ms" }`, "fail timeout: "},
	})
	expectResult(t, replica.Addr.String(), isMaster, "fail verdict: role replica, want master")
}

func TestRedisCheckVerifiesTheCertificate(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	const command = redisServer + " --port 0 --tls-port PORT --tls-auth-clients no" +
		" --tls-cert-file DIR/cert.pem --tls-key-file DIR/key.pem"
	cert, key := scripttest.Certificate(t)
	server := servertest.New(t, servertest.Nobody)
	server.Write("cert.pem", cert)
	server.Write("key.pem", key)
	server.Start("redis-server", command, server.Listening)
	trust := fmt.Sprintf(`server_name = "mail.example.org", roots = [[%s]]`, cert)

	expectResults(t, server.Addr.String(), []checkCase{
		{`check.redis { tls = "implicit", role = "master", ` + trust + ` }`, "pass"},
		{`check.redis { tls = "implicit" }`, "fail tls: certificate: "},
	})
}

// A replica that has lost its master is an orphan. The check reports that separately from a failure of the replica
// itself, since the replica may be the one to promote.
func TestRedisCheckReportsAReplicaWithoutItsMasterAsAnOrphan(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	unusedPort := servertest.Port(t).Port()
	command := fmt.Sprintf("%s --port PORT --replicaof 127.0.0.1 %d", redisServer, unusedPort)
	replica := servertest.New(t, servertest.Nobody)
	replica.Start("redis-server", command, passes(t, replica, `check.redis {}`))
	addr := replica.Addr.String()

	expectOrphan := func(role string) {
		t.Helper()
		result := loadAndRunCheck(t, addr, fmt.Sprintf(`check.redis { role = %q }`, role))
		if !result.Orphan {
			t.Errorf("role %s: got %+v, want an orphan", role, result)
		}
		// A replica is a standby only to a check that requires the other role.
		if want := role == "master"; result.Standby != want {
			t.Errorf("role %s: got Standby = %v, want %v", role, result.Standby, want)
		}
	}

	const notConnected = "fail verdict: the replica is not connected to its master"
	expectResult(t, addr, `check.redis { role = "replica" }`, notConnected)
	expectOrphan("master")
	expectOrphan("replica")

	// With this setting the replica rejects even PING, so a check that accepts any role fails too.
	mustRun(t, replica.Command("redis-tools", "/usr/bin/redis-cli -e -p PORT CONFIG SET replica-serve-stale-data no"))
	expectOrphan("master")
	expectOrphan("replica")
	expectOrphan("any")
}

const memcachedServer = "/usr/bin/memcached -l 127.0.0.1 -p PORT -U 0 -m 8"

func TestOnlyTheMemcachedCheckAcceptsMemcached(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "memcached") {
		return
	}
	server := servertest.New(t, servertest.Nobody)
	server.Start("memcached", memcachedServer, server.Listening)

	expectResults(t, server.Addr.String(), []checkCase{
		{`check.memcached {}`, "pass"},
		{`check.redis {}`, "fail protocol: PING: got ERROR"},
		{`check.ftp { timeout = "300ms" }`, "fail timeout: "},
	})
}

func TestMemcachedCheckPassesIfTheServerRequiresALogin(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "memcached") {
		return
	}
	server := servertest.New(t, servertest.Nobody)
	users := server.Write("users", "health:s3cret\n")
	server.Start("memcached", memcachedServer+" -Y "+users, passes(t, server, `check.tcp {}`))

	expectResult(t, server.Addr.String(), `check.memcached {}`, "pass")
}

const vsftpdConfig = `listen=YES
listen_address=127.0.0.1
listen_port=PORT
background=NO
run_as_launching_user=YES
anonymous_enable=YES
anon_root=DIR
local_enable=NO
xferlog_enable=NO
seccomp_sandbox=NO
delay_failed_login=0
`

// startVsftpd starts an FTP server that accepts only anonymous logins, and returns its address.
func startVsftpd(t *testing.T) netip.AddrPort {
	server := servertest.New(t, servertest.Nobody)
	config := server.Write("vsftpd.conf", vsftpdConfig)
	// vsftpd refuses to serve a root directory that its user can write to.
	if err := os.Chmod(server.Dir, 0o500); err != nil {
		t.Fatal(err)
	}

	server.Start("vsftpd", "/usr/sbin/vsftpd "+config, passes(t, server, `check.ftp {}`))
	return server.Addr
}

func TestFTPCheckLogsIn(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "vsftpd") {
		return
	}
	addr := startVsftpd(t)

	expectResults(t, addr.String(), []checkCase{
		{`check.ftp { user = "anonymous", password = "health@example.org" }`, "pass"},
		{`check.ftp { user = "somebody", password = "wrong" }`, "fail status: "},
		{`check.smtp {}`, "fail status: EHLO localhost: 530"},
		{`check.imap {}`, "fail protocol: greeting: got 220"},
	})
}

// kamailioConfig sends a provisional response before the final one, which the check must wait for.
const kamailioConfig = `log_stderror=yes
children=1
tcp_children=1
listen=udp:127.0.0.1:PORT
listen=tcp:127.0.0.1:PORT
loadmodule "sl.so"
request_route {
	if (uri == "sip:gone@example.org") { sl_send_reply("404", "Not Found"); exit; }
	sl_send_reply("100", "Trying");
	sl_send_reply("200", "OK");
}
`

func TestSIPCheckEvaluatesTheFinalStatus(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "kamailio") {
		return
	}
	const command = "/usr/sbin/kamailio -f DIR/kamailio.cfg -DD -E -Y DIR -P DIR/pid -m 16 -M 4"
	server := servertest.New(t, servertest.Nobody)
	server.Write("kamailio.cfg", kamailioConfig)
	server.Start("kamailio", command, passes(t, server, `check.sip {}`))

	expectResults(t, server.Addr.String(), []checkCase{
		{`check.sip { transport = "tcp" }`, "pass"},
		{`check.sip { uri = "sip:gone@example.org" }`, "fail status: 404 Not Found"},
		{`check.sip { uri = "sip:gone@example.org", status = "^404" }`, "pass"},
		{`check.ntp { timeout = "300ms" }`, "fail timeout: "},
	})
}

const chronyConfig = `port PORT
bindaddress 127.0.0.1
allow 127.0.0.1
cmdport 0
bindcmdaddress /
pidfile DIR/pid
`

// startChrony starts an NTP server with extraConfig appended to its configuration. It waits until readyCheck passes,
// and returns the server's address.
func startChrony(t *testing.T, extraConfig, readyCheck string) string {
	// The flag -x keeps chronyd from adjusting the system clock.
	const command = "/usr/sbin/chronyd -x -U -d -u nobody -f DIR/chrony.conf"
	server := servertest.New(t, servertest.Nobody)
	server.Write("chrony.conf", chronyConfig+extraConfig)

	server.Start("chrony", command, passes(t, server, readyCheck))
	return server.Addr.String()
}

func TestNTPCheckLimitsTheStratum(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "chrony") {
		return
	}
	addr := startChrony(t, "local stratum 3\n", `check.ntp {}`)

	expectResults(t, addr, []checkCase{
		{`check.ntp { max_stratum = 3, max_offset = 2 }`, "pass"},
		{`check.ntp { max_stratum = 2 }`, "fail verdict: stratum 3, want at most 2"},
		{`check.sip { timeout = "300ms" }`, "fail timeout: "},
	})
}

func TestNTPCheckFailsOnAServerWithoutATimeSource(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "chrony") {
		return
	}
	// check.ntp never passes on this server, so the test waits for any response to an empty request of version 4.
	const responds = `check.lua { function(rs)
		local sock = try(udp.connect(rs.addr))
		try(sock:send("\35" .. ("\0"):rep(47)))
		return #try(sock:receive()) == 48
	end }`
	addr := startChrony(t, "", responds)

	expectResult(t, addr, `check.ntp {}`, "fail status: not synchronised")
}
