package checks_test

import (
	"bufio"
	"crypto/md5"
	"encoding/binary"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
)

// The servers in this file send responses that the protocols allow, or that occur in practice, but that are hard to
// obtain from the real servers of the other tests.

// A cannedCase is everything that a server sends on a connection, and the beginning of the check's expected result.
type cannedCase struct{ name, responses, want string }

// runCannedCases runs a check once for each case, against a server that sends all responses without reading requests.
func runCannedCases(t *testing.T, check string, cases []cannedCase) {
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			addr := serveCannedResponse(t, tt.responses)

			expectResult(t, addr, check, tt.want)
		})
	}
}

func TestUncommonResponsesOfFTP(t *testing.T) {
	t.Parallel()
	runCannedCases(t, `check.ftp {}`, []cannedCase{
		{"a delay", "120-Wait\r\n120 Ready in 1 minute\r\n220 Ready\r\n", "pass"},
		{"a delay and then a refusal", "120 Wait\r\n421 Full\r\n", "fail status: greeting: 421 Full"},
	})
	runCannedCases(t, `check.ftp { user = "u" }`, []cannedCase{
		{"a long message", "220 Ready\r\n" + strings.Repeat("230-Welcome\r\n", 150) + "230 Done\r\n", "pass"},
		{"codes without text", "220\r\n331\r\n230-Welcome\r\n230\r\n", "pass"},
		{
			name:      "another code inside a message",
			responses: "220 Ready\r\n530-Sorry\r\n230 users\r\n530 Full\r\n",
			want:      "fail status: USER: 530 Full",
		},
	})
}

func TestUncommonResponsesOfIMAP(t *testing.T) {
	t.Parallel()
	runCannedCases(t, `check.imap { user = "u" }`, []cannedCase{
		{"lower case", "* ok ready\r\na Ok done\r\n", "pass"},
		{"a refusal in lower case", "* bye full\r\n", "fail status: greeting: * bye full"},
		{"already logged in", "* PREAUTH ready\r\na BAD already logged in\r\n", "pass"},
	})
	runCannedCases(t, `check.imap { tls = "starttls" }`, []cannedCase{
		{"already logged in without TLS", "* PREAUTH ready\r\na BAD too late\r\n", "fail status: STARTTLS: BAD"},
	})
}

func TestUncommonResponsesOfPOP3(t *testing.T) {
	t.Parallel()
	runCannedCases(t, `check.pop3 { user = "u" }`, []cannedCase{
		{"the mailbox is in use", "+OK\r\n+OK\r\n+OK\r\n-ERR [IN-USE] locked\r\n", "pass"},
		{"it is in use at the login", "+OK\r\n+OK\r\n-ERR [IN-USE] locked\r\n", "pass"},
		{"the login is refused", "+OK\r\n+OK\r\n-ERR [AUTH] wrong\r\n", "fail status: PASS: -ERR [AUTH] wrong"},
	})
}

func TestARedisWithoutAUTHDoesNotPutThePasswordIntoTheReason(t *testing.T) {
	t.Parallel()
	addr := serveCannedResponse(t, "-ERR unknown command 'AUTH', with args beginning with: 's3cret' \r\n")
	check := policytest.LoadCheck(t, addr, `check.redis { password = "s3cret" }`)

	result := policytest.RunCheckWithin(t, check, addr, time.Minute)

	if want := "AUTH: ERR unknown command 'AUTH'"; result.Reason != want {
		t.Errorf("got the reason %q, want %q", result.Reason, want)
	}
}

func TestUncommonResponsesOfLDAP(t *testing.T) {
	t.Parallel()
	// Each message (tag 0x30) has a bind response (tag 0x61), which should begin with a result code (tag 0x0a).
	runCannedCases(t, `check.ldap {}`, []cannedCase{
		{
			name:      "a result code of two bytes",
			responses: "\x30\x0d\x02\x01\x01\x61\x08\x0a\x02\x10\x00\x04\x00\x04\x00",
			want:      "fail status: result code 4096",
		},
		{
			name:      "a result code of 20 bytes",
			responses: "\x30\x1b\x02\x01\x01\x61\x16\x0a\x14" + strings.Repeat("\x7f", 20),
			want:      "fail protocol: the result code is too long",
		},
		{
			name:      "no result code",
			responses: "\x30\x05\x02\x01\x01\x61\x07",
			want:      "fail protocol: the bind response is incomplete",
		},
	})
}

func TestUncommonResponsesOfRedis(t *testing.T) {
	t.Parallel()
	const loading = "-LOADING Redis is loading\r\n"
	runCannedCases(t, `check.redis {}`, []cannedCase{
		{"a POP3 server", "+OK ready\r\n", "fail protocol: PING: got +OK ready"},
		{"an IMAP server", "* OK ready\r\n", "fail protocol: PING: got * OK ready"},
		{"a master that is loading", loading + "$11\r\nrole:master\r\n", "fail status: PING: LOADING"},
		{"a replica that is loading", loading + "$10\r\nrole:slave\r\n", "fail status: the replica is not connected"},
	})
}

func TestUncommonResponsesOfMemcached(t *testing.T) {
	t.Parallel()
	runCannedCases(t, `check.memcached {}`, []cannedCase{
		{"the server is full", "ERROR Too many open connections\r\n", "busy protocol: version: got ERROR"},
	})
}

func TestUncommonResponsesOfSIP(t *testing.T) {
	t.Parallel()
	// The server replaces CALL with the Call-ID header of the request.
	const ok = "SIP/2.0 200 OK\r\nCALL\r\n\r\n"
	const keepAlive = "\r\n\r\n"
	tests := []cannedCase{
		{"an empty line", "\r\n" + ok, "pass"},
		{"a keep-alive", keepAlive + ok, "pass"},
		{"a keep-alive and then a refusal", keepAlive + "SIP/2.0 503 Busy\r\nCALL\r\n\r\n", "fail status: 503 Busy"},
		{"a provisional body", "SIP/2.0 100 Trying\r\nCALL\r\nContent-Length: 4\r\n\r\nwait" + ok, "pass"},
		{"no reason phrase", "SIP/2.0 200\r\nCALL\r\n\r\n", "pass"},
		{
			name:      "the response to another call",
			responses: "SIP/2.0 200 OK\r\nCall-ID: other\r\n\r\n",
			want:      "fail protocol: the answer is not SIP, or not for this request",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := luatest.Listener(t, func(conn net.Conn) {
				request := bufio.NewScanner(conn)
				for request.Scan() {
					if line := request.Text(); strings.HasPrefix(line, "Call-ID:") {
						io.WriteString(conn, strings.ReplaceAll(tt.responses, "CALL", line))
					}
				}
			})

			expectResult(t, addr, `check.sip { transport = "tcp" }`, tt.want)
		})
	}
}

// An ntpPacket has the layout of an NTP packet (RFC 5905, section 7.3).
type ntpPacket struct {
	LeapVersionMode, Stratum, Poll, Precision            byte
	RootDelay, RootDispersion                            uint32
	ReferenceID                                          [4]byte
	ReferenceTime, OriginTime, ReceiveTime, TransmitTime uint64
}

// serveNTP starts a server that sends response to each request, and returns its address. It copies the request's
// transmit time into the origin time, by which a client recognises the response.
func serveNTP(t *testing.T, response ntpPacket) string {
	return luatest.DatagramServer(t, func(data []byte) []byte {
		var request ntpPacket
		if _, err := binary.Decode(data, binary.BigEndian, &request); err != nil {
			t.Errorf("decoding the request: %v", err)
		}

		reply := response
		reply.OriginTime = request.TransmitTime
		encoded, err := binary.Append(nil, binary.BigEndian, reply)
		if err != nil {
			t.Errorf("encoding the response: %v", err)
		}
		return encoded
	})
}

func TestUncommonResponsesOfNTP(t *testing.T) {
	t.Parallel()
	const (
		version4Server = 0x24

		// The delay and the dispersion are fixed-point numbers with 16 bits after the point.
		second = 1 << 16

		// A timestamp has 32 bits after the point.
		someTime = 1 << 32

		unsynchronised = "fail status: not synchronised"
	)
	// The root distance is half the delay plus the dispersion. A server is usable while it is below 16 seconds.
	tests := []struct {
		name              string
		delay, dispersion uint32
		transmitTime      uint64
		want              string
	}{
		{"just usable", 10 * second, 10 * second, someTime, "pass"},
		{"a negative delay, as version 3 allows", math.MaxUint32, 0, someTime, "pass"},
		{"a large dispersion", 0, 16 * second, someTime, unsynchronised + ": its root distance is 16 s"},
		{"a large delay", 20 * second, 10 * second, someTime, unsynchronised + ": its root distance is 20 s"},
		{"no time", 0, 0, 0, unsynchronised},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := serveNTP(t, ntpPacket{
				LeapVersionMode: version4Server,
				Stratum:         2,
				RootDelay:       tt.delay,
				RootDispersion:  tt.dispersion,
				TransmitTime:    tt.transmitTime,
			})

			expectResult(t, addr, `check.ntp {}`, tt.want)
		})
	}
}

func TestNTPCheckLimitsTheOffset(t *testing.T) {
	t.Parallel()
	const (
		version4Server = 0x24
		unixEpoch      = 2208988800 // NTP counts seconds from 1900.
	)
	for offset, want := range map[time.Duration]string{0: "pass", time.Hour: "fail verdict: ", -time.Hour: "fail verdict: "} {
		seconds := uint64(time.Now().Add(offset).Unix() + unixEpoch)
		addr := serveNTP(t, ntpPacket{LeapVersionMode: version4Server, Stratum: 2, TransmitTime: seconds << 32})

		expectResult(t, addr, `check.ntp { max_offset = 600 }`, want)
	}
}

// An NTP server rejects a request with a "kiss-o'-death" packet, which has stratum 0 and a code as its reference ID.
func TestNTPCheckReportsAKissOfDeath(t *testing.T) {
	t.Parallel()
	const unsynchronisedVersion4Server = 0xe4
	addr := serveNTP(t, ntpPacket{
		LeapVersionMode: unsynchronisedVersion4Server,
		Stratum:         0,
		ReferenceID:     [4]byte{'R', 'A', 'T', 'E'},
	})

	expectResult(t, addr, `check.ntp {}`, "fail status: the server rejects the request: RATE")
}

func TestUncommonResponsesOfRADIUS(t *testing.T) {
	t.Parallel()
	const (
		accessAccept = 2
		headerSize   = 20
		secret       = "s"
	)
	tests := []struct {
		name           string
		declaredLength byte
		padding, want  string
	}{
		{"longer than declared", headerSize, "\x00\x00", "pass"},
		{"shorter than declared", headerSize + 2, "", "fail protocol: the answer is not RADIUS"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := luatest.DatagramServer(t, func(request []byte) []byte {
				identifier := request[1]
				requestAuthenticator := request[4:headerSize]
				start := []byte{accessAccept, identifier, 0, tt.declaredLength}
				authenticator := md5.Sum(slices.Concat(start, requestAuthenticator, []byte(secret)))
				return slices.Concat(start, authenticator[:], []byte(tt.padding))
			})

			expectResult(t, addr, `check.radius { secret = "`+secret+`", user = "u" }`, tt.want)
		})
	}
}
