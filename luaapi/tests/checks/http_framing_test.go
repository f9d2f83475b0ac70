package checks_test

import (
	"testing"

	"golang.org/x/net/http2"

	"luavs/internal/testkit/checktest"
)

// A body that is shorter than announced fails only a check that has a condition on the body. With rules = "haproxy",
// the check evaluates the part that has arrived instead, as HAProxy does.
func TestATruncatedBodyFailsOnlyChecksThatNeedAllOfIt(t *testing.T) {
	t.Parallel()
	// Each response announces 100 bytes, and sends only "ready".
	const (
		withLength = "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nready"
		chunked    = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n64\r\nready"
	)
	const (
		stream       = 1
		endStream    = true
		moreToFollow = false
	)
	http2Ended := checktest.Frames(func(framer *http2.Framer, writeHeader checktest.HeaderWriter) {
		writeHeader(stream, moreToFollow, ":status", "200", "content-length", "100")
		framer.WriteData(stream, endStream, []byte("ready"))
	})
	http2Reset := checktest.Frames(func(framer *http2.Framer, writeHeader checktest.HeaderWriter) {
		writeHeader(stream, moreToFollow, ":status", "200", "content-length", "100")
		framer.WriteData(stream, moreToFollow, []byte("ready"))
		framer.WriteRSTStream(stream, http2.ErrCodeInternal)
	})

	// A check that follows redirects reads the response with other code than a simple check, so both are tested.
	tests := []struct{ name, response, fields string }{
		{"simple", withLength, ``},
		{"simple and chunked", chunked, ``},
		{"with a status", withLength, `status = 200,`},
		{"with redirects", withLength, `redirects = 1,`},
		{"with redirects and chunked", chunked, `redirects = 1,`},
		{"HTTP/2", http2Ended, `version = "2",`},
		{"HTTP/2 with a reset", http2Reset, `version = "2",`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, checktest.Answers(tt.response, checktest.Closes))

			expectResults(t, addr.String(), []checkCase{
				{`check.http { ` + tt.fields + ` }`, "pass"},
				{`check.http { ` + tt.fields + ` body = "ready" }`, "fail protocol: body after 5 bytes"},
				{`check.http { ` + tt.fields + ` body = "ready", rules = "haproxy" }`, "pass"},
				{`check.http { ` + tt.fields + ` body = "ready now", rules = "haproxy" }`, "fail body: "},
			})
		})
	}
}

// An HTTP client consumes Connection and Transfer-Encoding itself, but a check's conditions must still see them.
func TestConditionsSeeTheHeadersThatFrameTheResponse(t *testing.T) {
	const response = "HTTP/1.1 200 OK\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
	addr := checktest.Serve(t, checktest.Answers(response, checktest.Closes))

	expectResults(t, addr.String(), []checkCase{
		{`check.http { response_headers = { Connection = "close", ["Transfer-Encoding"] = "chunked" } }`, "pass"},
		{`check.http { response_headers = { Connection = false } }`, "fail header: "},
	})
}
