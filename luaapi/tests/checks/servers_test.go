package checks_test

import (
	"fmt"
	"net/netip"
	"os"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/recorded"
	"luavs/internal/testkit/servertest"
)

// These tests run the library's checks against real servers, or their recordings. Package servertest replaces DIR and
// PORT in commands and files. Most tests also run a check for another protocol, which must not mistake the server for
// one of its own.

// redisServer starts a Redis that saves nothing.
const redisServer = "/usr/bin/redis-server --bind 127.0.0.1 --dir DIR --save --appendonly no"

func TestRedisCheckLogsInAndVerifiesTheRole(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "redis-server")
	// By default, a master waits five seconds for further replicas before it synchronises the first.
	const command = redisServer + " --port PORT --requirepass s3cret --masterauth s3cret --repl-diskless-sync-delay 0"
	const (
		isMaster  = `check.redis { password = "s3cret", role = "master" }`
		isPrimary = `check.redis { password = "s3cret", role = "primary" }`
		isReplica = `check.redis { password = "s3cret", role = "replica" }`
	)
	master := servertest.New(t, servertest.Nobody)
	master.Start("redis-server", command, passes(t, master, `check.redis { password = "s3cret" }`))
	replica := servertest.New(t, servertest.Nobody)
	replica.Start("redis-server", command+" --replicaof 127.0.0.1 "+master.Port(), passes(t, replica, isReplica))

	t.Run("only the right password passes", func(t *testing.T) {
		expectResults(t, master.Addr.String(), []checkCase{
			{`check.redis { user = "default", password = "s3cret" }`, "pass"},
			{`check.redis { password = "wrong" }`, "fail status: AUTH: WRONGPASS"},
			{`check.redis {}`, "fail status: PING: NOAUTH"},
		})
	})
	t.Run("only the right role passes", func(t *testing.T) {
		expectResult(t, master.Addr.String(), isPrimary, "pass")
		expectResult(t, master.Addr.String(), isMaster, "pass")
		expectResult(t, master.Addr.String(), isReplica, "fail verdict: role primary, want replica")
		expectResult(t, replica.Addr.String(), isReplica, "pass")
		expectResult(t, replica.Addr.String(), isPrimary, "fail verdict: role replica, want primary")
		expectResult(t, replica.Addr.String(), isMaster, "fail verdict: role replica, want primary")
	})
	t.Run("a check for another protocol fails", func(t *testing.T) {
		expectResult(t, master.Addr.String(), `check.smtp { timeout = "300ms" }`, "fail timeout: ")
	})
}

func TestRedisCheckVerifiesTheCertificate(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "redis-server")
	const command = redisServer + " --port 0 --tls-port PORT --tls-auth-clients no" +
		" --tls-cert-file DIR/cert.pem --tls-key-file DIR/key.pem"
	cert, key := luatest.Certificate(t)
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

// startOrphanedRedis starts a replica whose master does not exist, and returns its address.
func startOrphanedRedis(t *testing.T, flags string) string {
	t.Helper()
	unusedPort := servertest.Port(t).Port()
	command := fmt.Sprintf("%s --port PORT --replicaof 127.0.0.1 %d %s", redisServer, unusedPort, flags)
	replica := servertest.New(t, servertest.Nobody)

	replica.Start("redis-server", command, replica.Listening)
	return replica.Addr.String()
}

// A replica that has lost its master is an orphan. The check reports that separately from a failure of the replica
// itself, since the replica may be the one to promote. To a check that requires a master, it is also a standby.
func TestRedisCheckReportsAReplicaWithoutItsMasterAsAnOrphan(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "redis-server")
	serving := startOrphanedRedis(t, "")
	// This replica rejects even PING, so a check that accepts any role fails too.
	rejecting := startOrphanedRedis(t, "--replica-serve-stale-data no")
	const (
		notConnected = "fail verdict: the replica is not connected to its master"
		pingRejected = "fail status: the replica is not connected to its master"
	)

	tests := []struct {
		name, addr, role string
		want             string
		orphan, standby  bool
	}{
		{name: "serving", addr: serving, role: "any", want: "pass"},
		{name: "serving", addr: serving, role: "replica", want: notConnected, orphan: true},
		{name: "serving", addr: serving, role: "master", want: notConnected, orphan: true, standby: true},
		{name: "rejecting", addr: rejecting, role: "any", want: pingRejected, orphan: true},
		{name: "rejecting", addr: rejecting, role: "replica", want: pingRejected, orphan: true},
		{name: "rejecting", addr: rejecting, role: "master", want: pingRejected, orphan: true, standby: true},
	}
	for _, tt := range tests {
		t.Run(tt.name+"/"+tt.role, func(t *testing.T) {
			result := loadAndRunCheck(t, tt.addr, fmt.Sprintf(`check.redis { role = %q }`, tt.role))

			policytest.ExpectPrefix(t, "result", describeResult(result), tt.want)
			if result.Orphan != tt.orphan {
				t.Errorf("got Orphan = %v, want %v", result.Orphan, tt.orphan)
			}
			if result.Standby != tt.standby {
				t.Errorf("got Standby = %v, want %v", result.Standby, tt.standby)
			}
		})
	}
}

// memcached returns a server with further flags. The file DIR/users has one account.
func memcached(recording, flags string) recorded.Server {
	return recorded.Server{Name: recording, Start: func(t *testing.T) netip.AddrPort {
		servertest.Installed(t, "memcached")
		server := servertest.New(t, servertest.Nobody)
		server.Write("users", "health:s3cret\n")
		server.Start("memcached", "/usr/bin/memcached -l 127.0.0.1 -p PORT -U 0 -m 8 "+flags, server.Listening)
		return server.Addr
	}}
}

func TestOnlyTheMemcachedCheckAcceptsMemcached(t *testing.T) {
	t.Parallel()
	memcached("memcached", "").Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), []checkCase{
			{`check.memcached {}`, "pass"},
			{`check.redis {}`, "fail protocol: PING: got ERROR"},
			{`check.ftp { timeout = "300ms" }`, "fail timeout: "},
		})
	})
}

func TestMemcachedCheckPassesIfTheServerRequiresALogin(t *testing.T) {
	t.Parallel()
	memcached("memcached-login", "-Y DIR/users").Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResult(t, server.String(), `check.memcached {}`, "pass")
	})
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
	t.Helper()
	servertest.Installed(t, "vsftpd")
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
	recorded.Server{Name: "vsftpd", Start: startVsftpd}.Test(t, testFTPLogin)
}

func testFTPLogin(t *testing.T, server netip.AddrPort) {
	addr := server.String()

	t.Run("only a valid account passes", func(t *testing.T) {
		expectResults(t, addr, []checkCase{
			{`check.ftp { user = "anonymous", password = "health@example.org" }`, "pass"},
			{`check.ftp { user = "somebody", password = "wrong" }`, "fail status: USER: 530"},
		})
	})
	t.Run("a check for another protocol fails", func(t *testing.T) {
		expectResults(t, addr, []checkCase{
			{`check.smtp {}`, "fail status: EHLO localhost: 530"},
			{`check.imap {}`, "fail protocol: greeting: got 220"},
		})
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

func startKamailio(t *testing.T) netip.AddrPort {
	servertest.Installed(t, "kamailio")
	const command = "/usr/sbin/kamailio -f DIR/kamailio.cfg -DD -E -Y DIR -P DIR/pid -m 16 -M 4"
	server := servertest.New(t, servertest.Nobody)
	server.Write("kamailio.cfg", kamailioConfig)
	server.Start("kamailio", command, passes(t, server, `check.sip {}`))
	return server.Addr
}

func TestSIPCheckEvaluatesTheFinalStatus(t *testing.T) {
	t.Parallel()
	recorded.Server{Name: "kamailio", Port: 9060, Start: startKamailio}.Test(t, testSIPStatus)
}

func testSIPStatus(t *testing.T, server netip.AddrPort) {
	addr := server.String()

	t.Run("only an accepted status passes", func(t *testing.T) {
		expectResults(t, addr, []checkCase{
			{`check.sip {}`, "pass"},
			{`check.sip { transport = "tcp" }`, "pass"},
			{`check.sip { uri = "sip:gone@example.org" }`, "fail status: 404 Not Found"},
			{`check.sip { uri = "sip:gone@example.org", status = "^404" }`, "pass"},
		})
	})
	t.Run("a check for another protocol fails", func(t *testing.T) {
		expectResult(t, addr, `check.ntp { timeout = "300ms" }`, "fail timeout: ")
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
func startChrony(t *testing.T, extraConfig, readyCheck string) netip.AddrPort {
	t.Helper()
	servertest.Installed(t, "chrony")
	// The flag -x keeps chronyd from adjusting the system clock.
	const command = "/usr/sbin/chronyd -x -U -d -u nobody -f DIR/chrony.conf"
	server := servertest.New(t, servertest.Nobody)
	server.Write("chrony.conf", chronyConfig+extraConfig)

	server.Start("chrony", command, passes(t, server, readyCheck))
	return server.Addr
}

func startSynchronisedChrony(t *testing.T) netip.AddrPort {
	return startChrony(t, "local stratum 3\n", `check.ntp {}`)
}

// The time in a recording is never the present one. TestNTPCheckLimitsTheOffset is the quick variation of this test.
func TestExtendedNTPCheckReadsTheTimeOfChrony(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	addr := startSynchronisedChrony(t)

	expectResult(t, addr.String(), `check.ntp { max_offset = 600 }`, "pass")
}

func TestNTPCheckLimitsTheStratum(t *testing.T) {
	t.Parallel()
	recorded.Server{Name: "chrony", Port: 9123, Start: startSynchronisedChrony}.Test(t, testNTPStratum)
}

func testNTPStratum(t *testing.T, server netip.AddrPort) {
	addr := server.String()

	t.Run("only a stratum up to the limit passes", func(t *testing.T) {
		expectResults(t, addr, []checkCase{
			{`check.ntp { max_stratum = 3 }`, "pass"},
			{`check.ntp { max_stratum = 2 }`, "fail verdict: stratum 3, want at most 2"},
		})
	})
	t.Run("a check for another protocol fails", func(t *testing.T) {
		expectResult(t, addr, `check.sip { timeout = "300ms" }`, "fail timeout: ")
	})
}

func TestNTPCheckFailsOnAServerWithoutATimeSource(t *testing.T) {
	t.Parallel()
	// check.ntp never passes on this server, so the test waits for any response to an empty request. The first byte of
	// a request has the mode in its lowest three bits, and the version above them.
	const responds = `check.lua { function(rs)
		local packet_size, version, client_mode = 48, 4, 3
		local request = string.char(version * 2^3 + client_mode) .. ("\0"):rep(packet_size - 1)
		local sock = try(udp.connect(rs.addr))
		try(sock:send(request))
		return #try(sock:receive()) == packet_size
	end }`
	start := func(t *testing.T) netip.AddrPort { return startChrony(t, "", responds) }
	chrony := recorded.Server{Name: "chrony-unsynchronised", Port: 9124, Start: start}

	chrony.Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResult(t, server.String(), `check.ntp {}`, "fail status: not synchronised")
	})
}
