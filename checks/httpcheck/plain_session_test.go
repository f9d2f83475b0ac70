package httpcheck

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/textfmt"
)

// readWithNetHTTP returns the final response in data, or nil if it is invalid. Unlike net/http alone, it requires
// HTTP/1 and a status from 100 up without a sign.
func readWithNetHTTP(data []byte, method string) *http.Response {
	buf := bufio.NewReader(bytes.NewReader(data))
	for {
		response, err := http.ReadResponse(buf, &http.Request{Method: method})
		if err != nil {
			return nil
		}
		hasSign := strings.HasPrefix(strings.TrimSpace(response.Status), "+")
		if response.ProtoMajor != 1 || response.StatusCode < 100 || hasSign {
			return nil
		}
		if response.StatusCode >= 200 || response.StatusCode == http.StatusSwitchingProtocols {
			return response
		}
	}
}

// netHTTPCause returns the cause that net/http would lead to for a response.
func netHTTPCause(data []byte, method string, want string, limit int) check.Cause {
	response := readWithNetHTTP(data, method)
	if response == nil {
		return check.Protocol
	}
	if response.StatusCode > 299 || response.StatusCode < 200 {
		return check.Status
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, int64(limit)))
	switch {
	case err != nil:
		return check.Protocol
	case !strings.Contains(string(body), want):
		return check.Body
	}
	return check.NoCause
}

// FuzzPlainResponseLikeNetHTTP checks that plain checks accept what net/http accepts.
func FuzzPlainResponseLikeNetHTTP(f *testing.F) {
	const head = checktest.StatusOK
	for _, text := range []string{
		"", head, head + "\r\n", head + "\r\nready", "HTTP/1.0 200 OK\r\n\r\nready", "HTTP/1.1 200\n\nready",
		head + "Content-Length: 5\r\n\r\nready",
		head + "Content-Length: 5\r\n\r\nrea",
		head + "Content-Length: 05\r\nContent-Length: 5\r\n\r\nready",
		head + "Content-Length: 5\r\nContent-Length: 5\r\n\r\nready",
		head + "Content-Length:\r\n\r\n",
		head + "Content-Length: +5\r\n\r\nready",
		head + "Content-Length:\r\n 5\r\n\r\nready",
		head + "Content-Length: 5\r\n\t\r\n\r\nready",
		head + "Content-Length : 9\r\n\r\nready",
		head + "content-length: 9223372036854775808\r\n\r\n",
		head + " a: b\r\n\r\n",
		head + "a\r\n\r\n",
		head + ":b\r\n\r\n",
		head + "a: \x01\r\n\r\n",
		head + "a:b\rc\r\n\r\n",
		head + "a: b\r\r\n\r\n",
		head + "\r\r\n\r\n",
		head + "A b: c\r\n\r\n",
		head + "\xc3\xa9: c\r\n\r\n",
		chunkedOK + "5\r\nready\r\n0\r\n\r\n",
		head + "Transfer-Encoding: CHUNKED\r\n\r\n5 ;x=y\r\nready\r\n0\r\nX: y\r\n\r\n",
		head + "Transfer-Encoding: gzip\r\n\r\n",
		head + "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
		"HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nready",
		head + "Transfer-Encoding: chunked\r\nContent-Length: 3\r\n\r\n5\r\nready\r\n0\r\n\r\n",
		head + "Transfer-Encoding: chunked\r\nTrailer: a, Content-Length\r\n\r\n5\r\nready\r\n0\r\n\r\n",
		head + "Trailer: Content-Length\r\n\r\nready",
		chunkedOK + "5\nready\r\n0\r\n\r\n", chunkedOK + "5\r\nreadyx\r\n0\r\n\r\n",
		chunkedOK + "ffffffffffffffff1\r\n", chunkedOK + "\r\n", chunkedOK + "0\r\nx\r\n\r\n",
		chunkedOK + "5\r\nready\r\n0\r\nContent-Length: x\r\n\r\n", chunkedOK + "5\r\nready\r\n0\r\na: b\n\nc\r\n\r\n",
		chunkedOK + "5\r\nready\r\n0\r\n\r", chunkedOK + "0x5\r\nready\r\n0\r\n\r\n",
		chunkedOK + "5\r\nready\r\n0\r\n" + strings.Repeat("a: b\r\n", 1000) + "\r\n",
		chunkedOK + "5;" + strings.Repeat("x", 5000) + "\r\nready\r\n0\r\n\r\n",
		chunkedOK + strings.Repeat("1;"+strings.Repeat("x", 3000)+"\r\nr\r\n", 10) + "0\r\n\r\n",
		"HTTP/1.1 100 Continue\r\n\r\n" + head + "\r\nready",
		"HTTP/1.1 101 S\r\n\r\n",
		"HTTP/1.1 100 C\r\nTransfer-Encoding: x\r\n\r\n" + head + "\r\n",
		"HTTP/1.1 204 N\r\nContent-Length: 5\r\n\r\n",
		"HTTP/1.1 204 N\r\nTransfer-Encoding: chunked\r\n\r\n",
		"HTTP/1.1 304 N\r\n\r\n",
		"HTTP/1.1 +20 OK\r\n\r\n",
		"HTTP/1.1 000 OK\r\n\r\n",
		"HTTP/1.1  200 OK\r\n\r\n",
		"HTTP/1.1\t200 OK\r\n\r\n",
		"http/1.1 200 OK\r\n\r\n",
		"HTTP/1.9 200 OK\r\n\r\n",
		"HTTP/2.0 200 OK\r\n\r\n",
		"HTTP/11 200 OK\r\n\r\n",
		"ICY 200 OK\r\n\r\n",
		"\r\n" + head,
		chunkedOK + "\n",
		head + "Transfer-Encoding: chunked\n \n\n",
		head + "Transfer\n -Encoding: chunked\n \n\n",
		head + "a\r\n b: c\r\n\r\n",
		"HTTP/1.1 2000 OK\r\n\r\n",
		"HTTP/1.1 200",
		"HTTP/1.1 200 OK\r\n\r",
	} {
		f.Add([]byte(text), false)
		f.Add([]byte(text), true)
	}
	getCheck := newHTTP(f, HTTP{BodyContains: "ready", BodyLimit: maxBodyLimit})
	headCheck := newHTTP(f, HTTP{Method: "HEAD"})
	f.Fuzz(func(t *testing.T, data []byte, isHead bool) {
		data = data[:min(len(data), headerLimit)]
		c := getCheck
		want := netHTTPCause(data, "GET", "ready", maxBodyLimit)
		if isHead {
			c = headCheck
			want = netHTTPCause(data, "HEAD", "", maxBodyLimit)
		}
		if got := checktest.Judge(t, c, bytes.NewReader(data)); got.Cause != want {
			t.Errorf("%q: got %q %q, with net/http %q", data, got.Cause, got.Reason, want)
		}
	})
}

// FuzzPlainResponse checks that no response makes the result Unknown, and that the result does not depend on how the
// data is split.
func FuzzPlainResponse(f *testing.F) {
	for _, text := range []string{
		"", checktest.StatusOK + "\r\n", checktest.StatusOK + "Content-Length: 5\r\n\r\nready",
		chunkedOK + "5\r\nready\r\n0\r\nX: y\r\n\r\n",
		"HTTP/1.1 100 Continue\r\n\r\n" + checktest.StatusOK + "\r\n", "HTTP/1.1 101 S\r\nUpgrade: x\r\n\r\nready",
		"HTTP/1.1 503 \r\n\r\n", "HTTP/9.9 200\r\n\r\n", "\x16\x03\x01", "ICY 200 OK\r\n\r\n",
		checktest.StatusOK + "Content-Length: -1\r\n\r\n", checktest.StatusOK + "Transfer-Encoding: gzip\r\n\r\n",
	} {
		f.Add([]byte(text))
	}
	c := newHTTP(f, HTTP{BodyContains: "ready", BodyLimit: 32})
	f.Fuzz(func(t *testing.T, data []byte) {
		whole := checktest.Judge(t, c, bytes.NewReader(data))
		if whole.Outcome == check.Unknown || len(whole.Reason) > textfmt.MaxReason || strings.ContainsAny(whole.Reason,
			"\r\n\x1b") {
			t.Errorf("%q gives %+v, want a known outcome with a short and printable reason", data, whole)
		}
		bytewise := checktest.Judge(t, c, iotest.OneByteReader(bytes.NewReader(data)))
		expect(t, "result if the response arrives byte by byte", bytewise, whole)
	})
}
