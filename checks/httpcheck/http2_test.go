package httpcheck

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/internal/textfmt"
)

var overHTTP2 = HTTP{Version: HTTP2}

func TestHTTP2WithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, `server { listen LISTEN http2; root .; client_max_body_size 1m;
		location = /healthz { return 200 "ready $server_protocol $http_user_agent $http_x_probe $host\n"; }
		location = /busy { return 503 "busy\n"; }
		location = /old { return 301 /healthz; }
	}`)
	tests := []struct {
		name     string
		settings HTTP
		want     check.Result
	}{
		{
			"the request arrives",
			HTTP{Path: "/healthz", Host: "www.example.org", Header: http.Header{"X-Probe": {"7"}},
				BodyContains: "ready HTTP/2.0 luavs 7 www.example.org"},
			checktest.Passing("status 200"),
		},
		{"busy", HTTP{Path: "/busy"}, checktest.Fail(check.Status, "status 503, want 200-299")},
		{
			"a missing text",
			HTTP{Path: "/healthz", BodyContains: "fine"},
			checktest.Fail(check.Body, `body: "fine" not found in `),
		},
		{"HEAD", HTTP{Method: "HEAD", Path: "/healthz"}, checktest.Pass},
		{
			"a header that is too large for the server",
			HTTP{Path: "/healthz", Header: http.Header{"X-Large": {strings.Repeat("x", 1<<20)}}},
			checktest.Fail(check.Protocol, "header: HTTP/2: the server ends the connection: ENHANCE_YOUR_CALM"),
		},
		{"a redirect", HTTP{Path: "/old", Redirects: 1, BodyContains: "ready"}, checktest.Pass},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.settings.Version = HTTP2
			c := newHTTP(t, tt.settings)

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

// TestHTTP2Bodies has bodies that are larger than the flow control windows, in both directions.
func TestHTTP2Bodies(t *testing.T) {
	addr := checktest.Echo(t, nil)
	for _, size := range []int{0, 1, h2Frame, h2Window, h2Window + 1, 1 << 20} {
		c := newHTTP(t, HTTP{Version: HTTP2, Method: "POST", BodyLimit: 2 << 20, Host: "www.example.org",
			RequestBody:  bytes.Repeat([]byte("x"), size),
			Header:       http.Header{"X-Large": {strings.Repeat("ü", 2*h2Frame)}}, // needs several frames
			BodyContains: fmt.Sprintf("HTTP/2.0 POST www.example.org %d <nil>\n%s", size, strings.Repeat("x", size))})
		want := checktest.Passing("status 200")

		got := askWithoutLeaks(t, c, addr, want)

		checktest.Expect(t, got, want)
	}
}

func TestALPNChoosesTheVersion(t *testing.T) {
	ca := checktest.NewAuthority(t)
	template := checktest.CertificateFor("127.0.0.1", time.Now(), time.Now().Add(time.Hour))
	path := ca.Issue(t, t.TempDir(), "server", template, false)
	pair, err := tls.LoadX509KeyPair(path+".crt", path+".key")
	if err != nil {
		t.Fatal(err)
	}
	both := checktest.Echo(t, &tls.Config{Certificates: []tls.Certificate{pair}})
	tests := []struct {
		name    string
		version HTTPVersion
		alpn    []string
		want    string
	}{
		{"default", "", nil, "HTTP/1.1 GET"},
		{"HTTP/2", HTTP2, nil, "HTTP/2.0 GET"},
		{"HTTP/1.0, for which servers know no ALPN protocol", HTTP10, nil, "HTTP/1.0 GET"},
		{"the choice of the server", "", []string{"h2", "http/1.1"}, "HTTP/2.0 GET"},
	}
	for _, tt := range tests {
		settings := HTTP{
			TLS:          true,
			Version:      tt.version,
			TLSSettings:  tlsclient.TLSSettings{RootCAs: ca.Certificate(), ALPN: tt.alpn},
			BodyContains: tt.want,
		}

		got := ask(t, newHTTP(t, settings), both)

		checktest.ExpectBut(t, got, checktest.Pass)
	}
}

func TestHTTP2RequiresTheServerToChooseIt(t *testing.T) {
	old := checktest.ServeTLS(t, &tls.Config{}, func(c *tls.Conn) {
		c.Handshake()
		checktest.Hold(c.NetConn().(*net.TCPConn))
	})
	settings := anyCertificate
	settings.Version = HTTP2

	got := ask(t, newHTTP(t, settings), old)

	checktest.ExpectBut(t, got, checktest.Fail(check.TLS, "ALPN: the server does not choose h2"))
}

// sendsFrames returns a server that responds with its settings and some frames, and keeps the connection open.
func sendsFrames(write func(*http2.Framer, checktest.HeaderWriter)) func(*net.TCPConn) {
	return checktest.Answers(checktest.Frames(write), checktest.Hold)
}

// TestHTTP2ResponseBeforeAClose has a server that closes right after its response, so that the acknowledgements of the
// check cannot be sent.
func TestHTTP2ResponseBeforeAClose(t *testing.T) {
	response := checktest.Frames(func(f *http2.Framer, h checktest.HeaderWriter) {
		h(1, false, ":status", "200")
		f.WriteData(1, false, []byte("rea"))
		f.WriteData(1, true, []byte("dy"))
	})
	addr := checktest.Serve(t, checktest.Answers(response, checktest.Reset))
	c := newHTTP(t, HTTP{Version: HTTP2, BodyContains: "ready"})
	for range 20 {
		checktest.Expect(t, ask(t, c, addr), checktest.Passing("status 200"))
	}
}

func TestHTTP2InvalidResponses(t *testing.T) {
	tests := []struct {
		name   string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{
			"answers in HTTP/1",
			checktest.Answers("HTTP/1.1 400 Bad Request\r\n\r\n", checktest.Closes),
			checktest.Fail(check.Protocol, "header: HTTP/2: the server answers in HTTP/1"),
		},
		{
			"closes",
			checktest.Answers("", checktest.Closes),
			checktest.Fail(check.Protocol, "the server closed without an answer"),
		},
		{
			"resets",
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused, "connection reset by peer (connected, request sent)"),
		},
		{
			"never responds",
			checktest.Hold,
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, request sent)"),
		},
		{
			"stops after its settings",
			sendsFrames(func(*http2.Framer, checktest.HeaderWriter) {}),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, request sent, 9 bytes of the header)"),
		},
		{
			"sends garbage",
			checktest.Answers("SSH-2.0-OpenSSH_9.2\r\n", checktest.Closes),
			checktest.Fail(check.Protocol, "header: HTTP/2: a frame of more than 16384 bytes"),
		},
		{
			"sends no settings",
			checktest.Answers("\x00\x00\x08\x06\x00\x00\x00\x00\x0012345678", checktest.Hold),
			checktest.Fail(check.Protocol, "header: HTTP/2: the first frame is not SETTINGS"),
		},
		{
			"sends endless settings",
			checktest.Endless("\x00\x00\x00\x04\x00\x00\x00\x00\x00"),
			checktest.Fail(check.Protocol, "header: more than 65536 bytes"),
		},
		{
			"resets the stream",
			sendsFrames(func(f *http2.Framer, _ checktest.HeaderWriter) {
				f.WriteRSTStream(1, http2.ErrCodeRefusedStream)
			}),
			checktest.Fail(check.Protocol, "header: HTTP/2: the server ends the stream: REFUSED_STREAM"),
		},
		{
			"goes away",
			sendsFrames(func(f *http2.Framer, _ checktest.HeaderWriter) {
				f.WriteGoAway(0, http2.ErrCodeEnhanceYourCalm, nil)
			}),
			checktest.Fail(check.Protocol, "header: HTTP/2: the server ends the connection: ENHANCE_YOUR_CALM"),
		},
		{
			"has no status",
			sendsFrames(func(_ *http2.Framer, h checktest.HeaderWriter) { h(1, true, "server", "x") }),
			checktest.Fail(check.Protocol, "header: HTTP/2: status \"\""),
		},
		{
			"answers another stream",
			sendsFrames(func(_ *http2.Framer, h checktest.HeaderWriter) { h(3, true, ":status", "200") }),
			checktest.Fail(check.Protocol, "header: HTTP/2: a header on a stream that is not open"),
		},
		{
			"pushes",
			sendsFrames(func(f *http2.Framer, _ checktest.HeaderWriter) {
				f.WritePushPromise(http2.PushPromiseParam{StreamID: 1, PromiseID: 2, EndHeaders: true})
			}),
			checktest.Fail(check.Protocol, "header: HTTP/2: unexpected push from the server"),
		},
		{
			"ends after an interim answer",
			sendsFrames(func(_ *http2.Framer, h checktest.HeaderWriter) { h(1, true, ":status", "103") }),
			checktest.Fail(check.Protocol, "header: HTTP/2: nothing after status 103"),
		},
		{
			"stops within the body",
			sendsFrames(func(f *http2.Framer, h checktest.HeaderWriter) {
				h(1, false, ":status", "200")
				f.WriteData(1, false, []byte("abc"))
			}),
			checktest.Fail(check.Timeout,
				"no answer within 400ms (connected, request sent, status 200, 3 bytes of the body)"),
		},
		{
			"closes within the body",
			checktest.Answers(checktest.Frames(func(f *http2.Framer, h checktest.HeaderWriter) {
				h(1, false, ":status", "200")
				f.WriteData(1, false, []byte("abc"))
			}), checktest.Closes),
			checktest.Passing("status 200"),
		},
		{
			"sends a second header",
			sendsFrames(func(_ *http2.Framer, h checktest.HeaderWriter) {
				h(1, false, ":status", "200")
				h(1, false, ":status", "200")
			}),
			checktest.Fail(check.Protocol, "body after 0 bytes: HTTP/2: a second header"),
		},
		{
			"opens a window too far",
			sendsFrames(func(f *http2.Framer, _ checktest.HeaderWriter) {
				f.WriteWindowUpdate(0, 1<<31-1)
			}),
			checktest.Fail(check.Protocol, "header: HTTP/2: a window of more than 2147483647 bytes"),
		},
		{
			"sends frames that need no action",
			checktest.Answers(checktest.Frames(func(f *http2.Framer, h checktest.HeaderWriter) {
				f.WritePing(false, [8]byte{1})
				f.WriteSettingsAck()
				h(1, false, ":status", "103")
				f.WritePing(true, [8]byte{1})
				f.WriteGoAway(1, http2.ErrCodeNo, nil)
				h(1, true, ":status", "200")
			}), checktest.Closes),
			checktest.Passing("status 200"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)
			c := newHTTP(t, overHTTP2)

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestHTTP2EndlessHeaders(t *testing.T) {
	start := checktest.Frames(func(f *http2.Framer, _ checktest.HeaderWriter) {
		f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte{0x88}})
	})
	more := checktest.Frames(func(f *http2.Framer, _ checktest.HeaderWriter) {
		f.WriteContinuation(1, false, []byte("\x00\x01x\x01y"))
	})
	const settingsFrameSize = 9
	addr := checktest.Serve(t, checktest.Greets(start, checktest.Endless(more[settingsFrameSize:])))
	c := newHTTP(t, overHTTP2)
	checktest.LeavesNothing(t, func() {
		got := ask(t, c, addr)
		if got.Cause != check.Protocol {
			t.Errorf("got %+v, want a protocol error", got)
		}
	})
}

// FuzzHTTP2Response checks that no response makes the result Unknown.
func FuzzHTTP2Response(f *testing.F) {
	f.Add([]byte(checktest.Frames(func(f *http2.Framer, h checktest.HeaderWriter) {
		h(1, false, ":status", "200", "content-type", "text/plain")
		f.WriteData(1, false, []byte("ready"))
		h(1, true, "grpc-status", "0")
	})))
	f.Add([]byte("HTTP/1.1 400 \r\n"))
	f.Add([]byte(checktest.Frames(func(f *http2.Framer, _ checktest.HeaderWriter) { f.WriteRSTStream(1, 9) })))
	c := newHTTP(f, HTTP{
		Version:      HTTP2,
		Method:       "POST",
		RequestBody:  make([]byte, h2Window+1),
		BodyContains: "ready",
		BodyLimit:    32,
	})
	f.Fuzz(func(t *testing.T, data []byte) {
		r := check.Start(t.Context())
		conn := newHTTP2Conn(struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(data), io.Discard})
		answer, err := conn.exchange(r, c.newRequest(netip.MustParseAddrPort("10.0.0.1:80")))
		if err == nil {
			_, err = c.judge(r, answer)
		}
		if err == nil {
			return
		}
		if got := r.Failed(err); got.Outcome != check.Fail || len(got.Reason) > textfmt.MaxReason {
			t.Errorf("%q gives %+v, want a fail with a short reason", data, got)
		}
	})
}
