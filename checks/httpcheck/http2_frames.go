package httpcheck

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"

	"golang.org/x/net/http2"

	"luavs/checks/check"
)

var errStreamReset = errors.New("the server ends the stream")

// readFrame reads and handles one frame. Its data is valid until the next call.
func (l *http2Conn) readFrame() error {
	if err := l.out.Flush(); err != nil {
		return err
	}
	if !l.settingsReceived {
		switch first, err := l.buf.Peek(len("HTTP/1.")); {
		case err != nil:
			return err
		case string(first) == "HTTP/1.":
			return errors.New("the server answers in HTTP/1")
		}
	}
	frame, err := l.framer.ReadFrame()
	if err != nil {
		return err
	}
	if _, ok := frame.(*http2.SettingsFrame); !ok && !l.settingsReceived {
		return errors.New("the first frame is not SETTINGS")
	}
	switch f := frame.(type) {
	case *http2.SettingsFrame:
		return l.receiveSettings(f)
	case *http2.PingFrame:
		if !f.IsAck() {
			return l.framer.WritePing(true, f.Data)
		}
	case *http2.WindowUpdateFrame:
		return l.receiveWindowUpdate(f)
	case *http2.GoAwayFrame:
		if f.ErrCode != http2.ErrCodeNo || f.LastStreamID < h2Stream {
			return fmt.Errorf("the server ends the connection: %v", f.ErrCode)
		}
	case *http2.RSTStreamFrame:
		return fmt.Errorf("%w: %v", errStreamReset, f.ErrCode)
	case *http2.MetaHeadersFrame:
		return l.receiveHeader(f)
	case *http2.DataFrame:
		return l.receiveBody(f)
	case *http2.PushPromiseFrame:
		return errors.New("unexpected push from the server")
	}
	return nil
}

// receiveSettings applies and confirms the settings of the server.
func (l *http2Conn) receiveSettings(f *http2.SettingsFrame) error {
	if f.IsAck() {
		return nil
	}
	l.settingsReceived = true
	err := f.ForeachSetting(func(s http2.Setting) error {
		if err := s.Valid(); err != nil {
			return err
		}
		switch s.ID {
		case http2.SettingInitialWindowSize:
			l.window += int64(s.Val) - l.streamStart
			l.streamStart = int64(s.Val)
		case http2.SettingMaxFrameSize:
			l.maxFrame = int64(s.Val)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return l.framer.WriteSettingsAck()
}

// receiveWindowUpdate lets us send more.
func (l *http2Conn) receiveWindowUpdate(f *http2.WindowUpdateFrame) error {
	window := &l.connWindow
	if f.StreamID == h2Stream {
		window = &l.window
	}
	*window += int64(f.Increment)
	if *window > math.MaxInt32 {
		return errors.New("a window of more than 2147483647 bytes")
	}
	return nil
}

// receiveHeader handles an interim header, the final header, or trailers.
func (l *http2Conn) receiveHeader(f *http2.MetaHeadersFrame) error {
	switch {
	case f.StreamID != h2Stream || l.ended:
		return errors.New("a header on a stream that is not open")
	case f.Truncated:
		return fmt.Errorf("more than %d bytes", headerLimit)
	case l.response != nil:
		if !f.StreamEnded() || len(f.PseudoFields()) > 0 {
			return errors.New("a second header")
		}
		l.ended, l.response.Trailer = true, headerOf(f)
		return nil
	}
	code, err := strconv.Atoi(f.PseudoValue("status"))
	if err != nil || code < minStatus || code > maxStatus {
		return fmt.Errorf("status %s", check.Quote(f.PseudoValue("status")))
	}
	if code < 200 {
		if f.StreamEnded() {
			return fmt.Errorf("nothing after status %d", code)
		}
		return nil
	}
	l.ended = f.StreamEnded()
	l.response = &http.Response{StatusCode: code, Proto: "HTTP/2.0", ProtoMajor: 2, Header: headerOf(f)}
	l.missing = announcedLength(l.method, l.response)
	return nil
}

// announcedLength returns how many bytes the body must have at least (RFC 9113, 8.1.1).
func announcedLength(method string, response *http.Response) int64 {
	if method == http.MethodHead || response.StatusCode == http.StatusNoContent || response.StatusCode == http.StatusNotModified {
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
func (l *http2Conn) receiveBody(f *http2.DataFrame) error {
	if f.StreamID != h2Stream || l.response == nil || l.ended {
		return errors.New("unexpected data")
	}
	if len(f.Data()) > 0 && l.method == http.MethodHead {
		return errors.New("a body in the answer to HEAD")
	}
	l.data, l.ended = f.Data(), f.StreamEnded()
	l.missing -= int64(len(l.data))
	if f.Length == 0 || l.ended {
		return nil
	}
	if err := l.framer.WriteWindowUpdate(0, f.Length); err != nil {
		return err
	}
	return l.framer.WriteWindowUpdate(h2Stream, f.Length)
}

// http2Error returns err with a reason in words where the framer has only a code.
func http2Error(err error) error {
	var conn http2.ConnectionError
	var stream http2.StreamError
	switch {
	case errors.As(err, &conn):
		return fmt.Errorf("HTTP/2: %v", http2.ErrCode(conn))
	case errors.As(err, &stream):
		return fmt.Errorf("HTTP/2: %v", stream.Cause)
	case errors.Is(err, http2.ErrFrameTooLarge):
		return errors.New("HTTP/2: a frame of more than 16384 bytes")
	case check.IsConnectionError(err) || check.IsTLSError(err) || check.IsEOF(err):
		return err
	}
	return fmt.Errorf("HTTP/2: %w", err)
}
