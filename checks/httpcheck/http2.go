package httpcheck

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"luavs/checks/check"
)

// The values that apply before the server sends its own (RFC 9113, 6.5.2).
const (
	h2Window      = 65535
	h2Frame       = 16384
	h2HeaderTable = 4096
)

// A connection carries only one stream, h2Stream. Frames about the whole connection have the ID h2Connection.
const (
	h2Stream     = 1
	h2Connection = 0
)

// http2Conn is an [httpConn] for one request over HTTP/2 (RFC 9113). It starts no goroutine: it reads frames while it
// waits for the response, and answers those that concern the connection.
type http2Conn struct {
	// The framer writes to out, and reads from buf, which buffers in.
	framer *http2.Framer
	out    *bufio.Writer
	buf    *bufio.Reader
	in     *limitedReader

	method string

	// hasSettings is true once the server has sent its settings, which may change initialWindow and maxFrame.
	hasSettings   bool
	initialWindow int64
	maxFrame      int64

	// The windows are how many more bytes flow control allows us to send.
	connWindow   int64
	streamWindow int64

	// response is nil until the final header has arrived.
	response *http.Response

	// data is the unread part of the last DATA frame. It is valid until the next frame is read.
	data []byte

	// missingBytes is how much of the Content-Length has not arrived yet.
	missingBytes   int64
	hasStreamEnded bool
}

func newHTTP2Conn(conn io.ReadWriter) *http2Conn {
	in := &limitedReader{r: conn}
	c := &http2Conn{
		out:           bufio.NewWriter(closeTolerantWriter{conn}),
		buf:           bufio.NewReader(in),
		in:            in,
		initialWindow: h2Window,
		maxFrame:      h2Frame,
		connWindow:    h2Window,
		streamWindow:  h2Window,
	}
	c.framer = http2.NewFramer(c.out, c.buf)
	c.framer.SetMaxReadFrameSize(h2Frame)
	c.framer.SetReuseFrames()
	c.framer.ReadMetaHeaders = hpack.NewDecoder(h2HeaderTable, nil)
	c.framer.MaxHeaderListSize = headerLimit
	return c
}

// A closeTolerantWriter discards what it cannot send because the server has closed the connection. The response may have
// arrived before that, and otherwise the next read reports the end.
type closeTolerantWriter struct{ io.Writer }

// Write implements [io.Writer].
func (w closeTolerantWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		return len(p), nil
	}
	return n, err
}

func (c *http2Conn) isSilent() bool { return c.in.total == 0 }

func (c *http2Conn) isReusable() bool { return false }

// exchange implements [httpConn].
func (c *http2Conn) exchange(r *check.Run, req *request) (*http.Response, error) {
	c.method = req.method
	c.in.remaining = headerLimit
	if err := c.writeRequest(req); err != nil {
		return nil, headerError(r, http2Error(err), c.in)
	}
	r.AddStep("request sent")
	for c.response == nil {
		if err := c.readFrame(); err != nil {
			return nil, headerError(r, http2Error(err), c.in)
		}
	}
	c.in.removeLimit()
	c.response.Body = io.NopCloser(c)
	return c.response, nil
}

// writeRequest writes the settings and the request.
func (c *http2Conn) writeRequest(req *request) error {
	// The buffer remembers an error of these writes, and Flush returns it.
	io.WriteString(c.out, http2.ClientPreface)
	c.framer.WriteSettings(
		http2.Setting{ID: http2.SettingEnablePush, Val: 0},
		http2.Setting{ID: http2.SettingMaxHeaderListSize, Val: headerLimit},
	)
	if err := c.writeHeader(req); err != nil {
		return err
	}
	if err := c.writeBody(req.body); err != nil {
		return err
	}
	return c.out.Flush()
}

// writeHeader writes the header in frames that are small enough for every server.
func (c *http2Conn) writeHeader(req *request) error {
	fragment, rest := cutFragment(req.headerBlock())
	err := c.framer.WriteHeaders(http2.HeadersFrameParam{
		StreamID:      h2Stream,
		BlockFragment: fragment,
		EndHeaders:    len(rest) == 0,
		EndStream:     len(req.body) == 0,
	})
	for err == nil && len(rest) > 0 {
		fragment, rest = cutFragment(rest)
		isLast := len(rest) == 0
		err = c.framer.WriteContinuation(h2Stream, isLast, fragment)
	}
	return err
}

// cutFragment splits off as much of a header block as fits in one frame.
func cutFragment(block []byte) (fragment, rest []byte) {
	size := min(len(block), h2Frame)
	return block[:size], block[size:]
}

// headerBlock returns the compressed header of the request (RFC 9113, 8.3.1).
func (req *request) headerBlock() []byte {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	add := func(name, value string) { encoder.WriteField(hpack.HeaderField{Name: name, Value: value}) }
	add(":method", req.method)
	add(":scheme", req.scheme)
	add(":authority", req.authority)
	add(":path", req.path)
	if _, ok := req.header["User-Agent"]; !ok {
		add("user-agent", userAgent)
	}
	for name, values := range req.header {
		for _, value := range values {
			add(strings.ToLower(name), strings.TrimSpace(value))
		}
	}
	if req.hasBody() {
		add("content-length", strconv.Itoa(len(req.body)))
	}
	return block.Bytes()
}

// writeBody writes the body as far as flow control allows, until the server responds.
func (c *http2Conn) writeBody(body []byte) error {
	for len(body) > 0 && c.response == nil {
		n := min(int64(len(body)), c.maxFrame, c.streamWindow, c.connWindow)
		if n <= 0 {
			if err := c.readFrame(); err != nil {
				return err
			}
			continue
		}
		part := body[:n]
		body = body[n:]
		c.streamWindow -= n
		c.connWindow -= n
		if err := c.framer.WriteData(h2Stream, len(body) == 0, part); err != nil {
			return err
		}
	}
	return nil
}

// Read reads the body of the response.
func (c *http2Conn) Read(p []byte) (int, error) {
	for len(c.data) == 0 {
		if c.hasStreamEnded && c.missingBytes > 0 {
			return 0, io.ErrUnexpectedEOF
		}
		if c.hasStreamEnded {
			return 0, io.EOF
		}
		if err := c.readFrame(); err != nil {
			return 0, http2Error(unexpectedEOF(err))
		}
	}
	n := copy(p, c.data)
	c.data = c.data[n:]
	return n, nil
}

// unexpectedEOF returns err, or io.ErrUnexpectedEOF for the end of a connection whose stream has not ended.
func unexpectedEOF(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
