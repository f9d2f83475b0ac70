package httpcheck

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"

	"golang.org/x/net/http2"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

var errStreamReset = errors.New("the server ends the stream")

// readFrame reads and handles one frame. Its data is valid until the next call.
func (c *http2Conn) readFrame() error {
	if err := c.out.Flush(); err != nil {
		return err
	}
	if !c.hasSettings {
		if err := c.rejectHTTP1(); err != nil {
			return err
		}
	}
	frame, err := c.framer.ReadFrame()
	if err != nil {
		return err
	}
	_, isSettings := frame.(*http2.SettingsFrame)
	if !isSettings && !c.hasSettings {
		return errors.New("the first frame is not SETTINGS")
	}
	return c.handleFrame(frame)
}

// rejectHTTP1 returns an error if the server responds in HTTP/1, which the framer would report as a frame that is too
// large.
func (c *http2Conn) rejectHTTP1() error {
	const prefix = "HTTP/1."
	start, err := c.buf.Peek(len(prefix))
	if err != nil {
		return err
	}
	if string(start) == prefix {
		return errors.New("the server answers in HTTP/1")
	}
	return nil
}

// handleFrame acts on a frame. It ignores those of unknown types (RFC 9113, 4.1).
func (c *http2Conn) handleFrame(frame http2.Frame) error {
	switch f := frame.(type) {
	case *http2.SettingsFrame:
		return c.receiveSettings(f)
	case *http2.PingFrame:
		if !f.IsAck() {
			return c.framer.WritePing(true, f.Data)
		}
	case *http2.WindowUpdateFrame:
		return c.receiveWindowUpdate(f)
	case *http2.GoAwayFrame:
		willRespond := f.ErrCode == http2.ErrCodeNo && f.LastStreamID >= h2Stream
		if !willRespond {
			return fmt.Errorf("the server ends the connection: %v", f.ErrCode)
		}
	case *http2.RSTStreamFrame:
		return fmt.Errorf("%w: %v", errStreamReset, f.ErrCode)
	case *http2.MetaHeadersFrame:
		return c.receiveHeader(f)
	case *http2.DataFrame:
		return c.receiveBody(f)
	case *http2.PushPromiseFrame:
		return errors.New("unexpected push from the server")
	}
	return nil
}

// receiveSettings applies and confirms the settings of the server.
func (c *http2Conn) receiveSettings(f *http2.SettingsFrame) error {
	if f.IsAck() {
		return nil
	}
	c.hasSettings = true
	if err := f.ForeachSetting(c.applySetting); err != nil {
		return err
	}
	return c.framer.WriteSettingsAck()
}

func (c *http2Conn) applySetting(setting http2.Setting) error {
	if err := setting.Valid(); err != nil {
		return err
	}
	value := int64(setting.Val)
	switch setting.ID {
	case http2.SettingInitialWindowSize:
		// The change also applies to a stream that is already open (RFC 9113, 6.9.2).
		c.streamWindow += value - c.initialWindow
		c.initialWindow = value
	case http2.SettingMaxFrameSize:
		c.maxFrame = value
	}
	return nil
}

// receiveWindowUpdate lets us send more.
func (c *http2Conn) receiveWindowUpdate(f *http2.WindowUpdateFrame) error {
	window := &c.connWindow
	if f.StreamID == h2Stream {
		window = &c.streamWindow
	}
	*window += int64(f.Increment)
	if *window > math.MaxInt32 {
		return errors.New("a window of more than 2147483647 bytes")
	}
	return nil
}

// receiveHeader handles an interim header, the final header, or trailers.
func (c *http2Conn) receiveHeader(f *http2.MetaHeadersFrame) error {
	switch {
	case f.StreamID != h2Stream || c.hasStreamEnded:
		return errors.New("a header on a stream that is not open")
	case f.Truncated:
		return fmt.Errorf("more than %d bytes", headerLimit)
	case c.response != nil:
		return c.receiveTrailers(f)
	}
	code, err := strconv.Atoi(f.PseudoValue("status"))
	if err != nil || code < minStatus || code > maxStatus {
		return fmt.Errorf("status %s", textfmt.Quote(f.PseudoValue("status")))
	}
	if isInformational(code) {
		if f.StreamEnded() {
			return fmt.Errorf("nothing after status %d", code)
		}
		return nil
	}
	c.hasStreamEnded = f.StreamEnded()
	c.response = &http.Response{StatusCode: code, Proto: "HTTP/2.0", ProtoMajor: 2, Header: headerOf(f)}
	c.missingBytes = announcedLength(c.method, c.response)
	return nil
}

// receiveTrailers handles fields that follow the final header. They must end the stream (RFC 9113, 8.1).
func (c *http2Conn) receiveTrailers(f *http2.MetaHeadersFrame) error {
	if !f.StreamEnded() || len(f.PseudoFields()) > 0 {
		return errors.New("a second header")
	}
	c.hasStreamEnded = true
	c.response.Trailer = headerOf(f)
	return nil
}

// announcedLength returns how many bytes the body must have at least (RFC 9113, 8.1.1).
func announcedLength(method string, response *http.Response) int64 {
	if !mayHaveBody(method, response.StatusCode) {
		return 0
	}
	length, err := strconv.ParseInt(response.Header.Get("Content-Length"), 10, 64)
	if err != nil {
		return 0
	}
	return max(length, 0)
}

func headerOf(f *http2.MetaHeadersFrame) http.Header {
	header := http.Header{}
	for _, field := range f.RegularFields() {
		header.Add(field.Name, field.Value)
	}
	return header
}

// receiveBody keeps a piece of the body, and lets the server send as much again.
func (c *http2Conn) receiveBody(f *http2.DataFrame) error {
	if f.StreamID != h2Stream || c.response == nil || c.hasStreamEnded {
		return errors.New("unexpected data")
	}
	if len(f.Data()) > 0 && c.method == http.MethodHead {
		return errors.New("a body in the answer to HEAD")
	}
	c.data = f.Data()
	c.hasStreamEnded = f.StreamEnded()
	c.missingBytes -= int64(len(c.data))
	if f.Length == 0 || c.hasStreamEnded {
		return nil
	}
	if err := c.framer.WriteWindowUpdate(h2Connection, f.Length); err != nil {
		return err
	}
	return c.framer.WriteWindowUpdate(h2Stream, f.Length)
}

// http2Error returns err with a reason in words where the framer has only a code.
func http2Error(err error) error {
	var connError http2.ConnectionError
	var streamError http2.StreamError
	switch {
	case errors.As(err, &connError):
		return fmt.Errorf("HTTP/2: %v", http2.ErrCode(connError))
	case errors.As(err, &streamError):
		return fmt.Errorf("HTTP/2: %v", streamError.Cause)
	case errors.Is(err, http2.ErrFrameTooLarge):
		return errors.New("HTTP/2: a frame of more than 16384 bytes")
	case check.IsConnectionError(err) || check.IsTLSError(err) || check.IsEOF(err):
		return err
	}
	return fmt.Errorf("HTTP/2: %w", err)
}
