package luaapi

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"testing"

	"luavs/checks"
	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
)

// expectResults runs checks against a server. pairs has each check and the beginning of its result.
func expectResults(t *testing.T, addr string, pairs ...string) {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		expectResult(t, addr, pairs[i], pairs[i+1])
	}
}

// passes returns a function whose error is nil once a check of the server passes.
func passes(t *testing.T, s *servertest.Server, check string) func() error {
	return func() error {
		if r := resultFrom(t, s.Addr.String(), check); r.Outcome != checks.Pass {
			return errors.New(describeResult(r))
		}
		return nil
	}
}

func TestProbeOfRedis(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	const line = "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR --save  --appendonly no --requirepass s3cret --masterauth s3cret"
	master, replica := servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody)
	master.Start("redis-server", line, passes(t, master, `check.redis { password = "s3cret" }`))
	replica.Start("redis-server", line+" --replicaof 127.0.0.1 "+master.Port(), passes(t, replica, `check.redis { password = "s3cret", role = "replica" }`))
	expectResults(t, master.Addr.String(),
		`check.redis { password = "s3cret", role = "master" }`, "pass",
		`check.redis { user = "default", password = "s3cret" }`, "pass",
		`check.redis { password = "s3cret", role = "replica" }`, "fail verdict: role master, want replica",
		`check.redis { password = "wrong" }`, "fail status: AUTH: WRONGPASS",
		`check.redis {}`, "fail status: PING: NOAUTH",
		`check.smtp { timeout = "300ms" }`, "fail timeout: ")
	expectResults(t, replica.Addr.String(), `check.redis { password = "s3cret", role = "master" }`, "fail verdict: role replica, want master")
}

func TestProbeOfRedisWithTLS(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	cert, key := scripttest.Certificate(t)
	d.Write("cert.pem", cert)
	d.Write("key.pem", key)
	d.Start("redis-server", "/usr/bin/redis-server --bind 127.0.0.1 --port 0 --tls-port PORT --dir DIR --save  --tls-auth-clients no"+
		" --tls-cert-file DIR/cert.pem --tls-key-file DIR/key.pem", d.Listening)
	expectResults(t, d.Addr.String(),
		`check.redis { role = "master", tls = "implicit", server_name = "mail.example.org", roots = [[`+cert+`]] }`, "pass",
		`check.redis { tls = "implicit" }`, "fail tls: certificate: ")
}

func TestProbeOfRedisWithoutItsMaster(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "redis-server") {
		return
	}
	replica := servertest.New(t, servertest.Nobody)
	_, gone, _ := net.SplitHostPort(servertest.Port(t).String())
	replica.Start("redis-server", "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR --save  --replicaof 127.0.0.1 "+gone, passes(t, replica, `check.redis {}`))
	expectResults(t, replica.Addr.String(), `check.redis { role = "replica" }`, "fail verdict: the replica is not connected to its master")
	expectOrphan := func(roles ...string) {
		for _, role := range roles {
			r := resultFrom(t, replica.Addr.String(), `check.redis { timeout = "30s", role = "`+role+`" }`)
			if !r.Orphan || r.Standby != (role == "master") {
				t.Errorf("role %s: got %+v", role, r)
			}
		}
	}
	expectOrphan("master", "replica")
	mustRun(t, replica.Command("redis-tools", "/usr/bin/redis-cli -e -p PORT CONFIG SET replica-serve-stale-data no"))
	expectOrphan("master", "replica", "any")
}

func TestProbeOfMemcached(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "memcached") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	d.Start("memcached", "/usr/bin/memcached -l 127.0.0.1 -p PORT -U 0 -m 8", passes(t, d, `check.memcached {}`))
	expectResults(t, d.Addr.String(), `check.redis {}`, "fail protocol: PING: got ERROR", `check.ftp { timeout = "300ms" }`, "fail timeout: ")
}

func TestProbeOfMemcachedThatRequiresALogin(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "memcached") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	users := d.Write("users", "health:s3cret\n")
	d.Start("memcached", "/usr/bin/memcached -l 127.0.0.1 -p PORT -U 0 -m 8 -Y "+users, passes(t, d, `check.tcp {}`))
	expectResult(t, d.Addr.String(), `check.memcached {}`, "pass")
}

func TestProbeOfFTP(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "vsftpd") {
		return
	}
	expectResults(t, startVsftpd(t).String(),
		`check.ftp { user = "anonymous", password = "health@example.org" }`, "pass",
		`check.ftp { user = "somebody", password = "wrong", timeout = "5s" }`, "fail status: ",
		`check.smtp {}`, "fail status: EHLO localhost: 530",
		`check.imap {}`, "fail protocol: greeting: got 220")
}

func startVsftpd(t *testing.T) netip.AddrPort {
	d := servertest.New(t, servertest.Nobody)
	conf := d.Write("vsftpd.conf", `listen=YES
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
`)
	if err := os.Chmod(d.Dir, 0o500); err != nil {
		t.Fatal(err)
	}
	d.Start("vsftpd", "/usr/sbin/vsftpd "+conf, passes(t, d, `check.ftp {}`))
	return d.Addr
}

func TestProbeOfSIP(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "kamailio") {
		return
	}
	d := servertest.New(t, servertest.Nobody)
	conf := d.Write("kamailio.cfg", `log_stderror=yes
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
`)
	d.Start("kamailio", "/usr/sbin/kamailio -f "+conf+" -DD -E -Y DIR -P DIR/pid -m 16 -M 4", passes(t, d, `check.sip {}`))
	expectResults(t, d.Addr.String(),
		`check.sip { transport = "tcp" }`, "pass",
		`check.sip { uri = "sip:gone@example.org" }`, "fail status: 404 Not Found",
		`check.sip { uri = "sip:gone@example.org", status = "^404" }`, "pass",
		`check.ntp { timeout = "300ms" }`, "fail timeout: ")
}

func TestProbeOfNTP(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "chrony") {
		return
	}
	chrony := func(local string) *servertest.Server {
		d := servertest.New(t, servertest.Nobody)
		d.Write("chrony.conf", "port PORT\nbindaddress 127.0.0.1\nallow 127.0.0.1\ncmdport 0\nbindcmdaddress /\npidfile DIR/pid\n"+local)
		return d
	}
	const line = "/usr/sbin/chronyd -x -U -d -u nobody -f DIR/chrony.conf" // -x: the clock is left alone
	d := chrony("local stratum 3\n")
	d.Start("chrony", line, passes(t, d, `check.ntp {}`))
	expectResults(t, d.Addr.String(),
		`check.ntp { max_stratum = 3, max_offset = 2 }`, "pass",
		`check.ntp { max_stratum = 2 }`, "fail verdict: stratum 3, want at most 2",
		`check.sip { timeout = "300ms" }`, "fail timeout: ")
	lost := chrony("")
	const answers = `check.lua { function(rs)
		local sock = try(udp.connect(rs.addr))
		try(sock:send("\35" .. ("\0"):rep(47)))
		return #try(sock:receive()) == 48
	end }`
	lost.Start("chrony", line, passes(t, lost, answers))
	expectResult(t, lost.Addr.String(), `check.ntp {}`, "fail status: not synchronised")
	refuses := scripttest.DatagramServer(t, func(b []byte) []byte {
		return append(append([]byte("\xe4\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00RATE\x00\x00\x00\x00\x00\x00\x00\x00"), b[40:48]...), make([]byte, 16)...)
	})
	expectResult(t, refuses, `check.ntp {}`, "fail status: the server rejects the request: RATE")
}
