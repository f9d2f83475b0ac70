package luaapi

import (
	"bufio"
	"crypto/md5"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/scripttest"
)

// The tests in this file send responses that are hard to obtain from the installed servers.

// TestUncommonResponsesOverTCP sends all responses at once, whatever the check requests.
func TestUncommonResponsesOverTCP(t *testing.T) {
	t.Parallel()
	const ftp, imap = `check.ftp { user = "u" }`, `check.imap { user = "u" }`
	for _, c := range []struct{ name, check, responses, want string }{
		{"FTP delay", `check.ftp {}`, "120-Wait\r\n120 Ready in 1 minute\r\n220 Ready\r\n", "pass"},
		{"FTP delay, then refusal", `check.ftp {}`, "120 Wait\r\n421 Full\r\n", "fail status: greeting: 421 Full"},
		{"FTP long message", ftp, "220 Ready\r\n" + strings.Repeat("230-Welcome\r\n", 150) + "230 Done\r\n", "pass"},
		{"FTP codes without text", ftp, "220\r\n331\r\n230-Welcome\r\n230\r\n", "pass"},
		{"FTP other code in a message", ftp, "220 Ready\r\n530-Sorry\r\n230 users\r\n530 Full\r\n", "fail status: USER: 530 Full"},
		{"IMAP lower case", imap, "* ok ready\r\na Ok done\r\n", "pass"},
		{"IMAP lower case refusal", imap, "* bye full\r\n", "fail status: greeting: * bye full"},
		{"IMAP logged in already", imap, "* PREAUTH ready\r\na BAD already logged in\r\n", "pass"},
		{"IMAP logged in, without TLS", `check.imap { tls = "starttls" }`, "* PREAUTH ready\r\na BAD too late\r\n", "fail status: STARTTLS: BAD"},
		{"LDAP code of two bytes", `check.ldap {}`, "\x30\x0d\x02\x01\x01\x61\x08\x0a\x02\x10\x00\x04\x00\x04\x00", "fail status: result code 4096"},
		{"LDAP code beyond a number", `check.ldap {}`, "\x30\x1b\x02\x01\x01\x61\x16\x0a\x14" + strings.Repeat("\x7f", 20), "fail "},
		{"LDAP message ends early", `check.ldap {}`, "\x30\x05\x02\x01\x01\x61\x07", "fail protocol: the bind response is incomplete"},
		{"POP3 mailbox in use", `check.pop3 { user = "u" }`, "+OK\r\n+OK\r\n+OK\r\n-ERR [IN-USE] locked\r\n", "pass"},
		{"POP3 instead of Redis", `check.redis {}`, "+OK ready\r\n", "fail protocol: PING: got +OK ready"},
		{"IMAP instead of Redis", `check.redis {}`, "* OK ready\r\n", "fail protocol: PING: got * OK ready"},
		{"Redis is loading", `check.redis {}`, "-LOADING Redis is loading\r\n$11\r\nrole:master\r\n", "fail status: PING: LOADING"},
		{"a Redis replica is loading", `check.redis {}`, "-LOADING Redis is loading\r\n$10\r\nrole:slave\r\n", "fail status: the replica is not connected"},
		{"memcached is full", `check.memcached {}`, "ERROR Too many open connections\r\n", "fail protocol: version: got ERROR"},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := scripttest.Listener(t, func(conn net.Conn) {
				io.WriteString(conn, c.responses)
				io.Copy(io.Discard, conn)
			})
			expectResult(t, server, c.check, c.want)
		})
	}
}

func TestUncommonResponsesOfSIP(t *testing.T) {
	t.Parallel()
	const ok = "SIP/2.0 200 OK\r\nCALL\r\n\r\n"
	for _, c := range []struct{ name, responses, want string }{
		{"empty line", "\r\n" + ok, "pass"},
		{"keep-alive", "\r\n\r\n" + ok, "pass"},
		{"provisional with a body", "SIP/2.0 100 Trying\r\nCALL\r\nContent-Length: 4\r\n\r\nwait" + ok, "pass"},
		{"keep-alive, then refusal", "\r\n\r\nSIP/2.0 503 Busy\r\nCALL\r\n\r\n", "fail status: 503 Busy"},
		{"no reason", "SIP/2.0 200\r\nCALL\r\n\r\n", "pass"},
		{"another call", "SIP/2.0 200 OK\r\nCall-ID: other\r\n\r\n", "fail protocol: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := scripttest.Listener(t, func(conn net.Conn) {
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					if strings.HasPrefix(lines.Text(), "Call-ID:") {
						io.WriteString(conn, strings.ReplaceAll(c.responses, "CALL", lines.Text()))
					}
				}
			})
			expectResult(t, server, `check.sip { transport = "tcp" }`, c.want)
		})
	}
}

func TestUncommonResponsesOfNTP(t *testing.T) {
	t.Parallel()
	const second = 1 << 16
	for _, c := range []struct {
		name                        string
		delay, dispersion, transmit uint32
		want                        string
	}{
		{"usable", 10 * second, 10 * second, 1, "pass"},
		{"negative delay of version 3", 1<<32 - 1, 0, 1, "pass"},
		{"large dispersion", 0, 16 * second, 1, "fail status: not synchronised: its root distance is 16 s"},
		{"large delay", 20 * second, 10 * second, 1, "fail status: not synchronised: its root distance is 20 s"},
		{"no time", 0, 0, 0, "fail status: not synchronised"},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := scripttest.DatagramServer(t, func(request []byte) []byte {
				response := make([]byte, 48)
				copy(response, "\x24\x02") // version 4, server, stratum 2
				binary.BigEndian.PutUint32(response[4:], c.delay)
				binary.BigEndian.PutUint32(response[8:], c.dispersion)
				copy(response[24:], request[40:48])
				binary.BigEndian.PutUint32(response[40:], c.transmit)
				return response
			})
			expectResult(t, server, `check.ntp {}`, c.want)
		})
	}
}

func TestUncommonResponsesOfRADIUS(t *testing.T) {
	t.Parallel()
	const accessAccept = 2
	for _, c := range []struct {
		name          string
		length        byte
		padding, want string
	}{
		{"padding", 20, "\x00\x00", "pass"},
		{"truncated", 22, "", "fail protocol: the answer is not RADIUS"},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := scripttest.DatagramServer(t, func(request []byte) []byte {
				head := []byte{accessAccept, request[1], 0, c.length}
				signature := md5.Sum(slices.Concat(head, request[4:20], []byte("s")))
				return slices.Concat(head, signature[:], []byte(c.padding))
			})
			expectResult(t, server, `check.radius { secret = "s", user = "u" }`, c.want)
		})
	}
}
