package stdlib

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// Defaults of http.stream.
const (
	defaultMaxLine     = 2 << 20
	defaultIdleTimeout = time.Minute
)

// An httpStream is a response whose body is read line by line, at most two lines ahead of the script.
type httpStream struct {
	request *httpRequest
	maxLine int
	idle    time.Duration

	response *http.Response
	lines    chan string // closed at the end of the body
	end      error       // nil after a complete body; valid once lines is closed

	ctx   context.Context // of the request; its cause is why the stream was closed
	close context.CancelCauseFunc
}

var errStreamClosed = &host.Failure{Cause: check.Local, Reason: "the stream is closed"}

func httpStreamClass() *object.Class[*httpStream] {
	return &object.Class[*httpStream]{
		Name:  "http stream",
		Print: func(s *httpStream) string { return "stream from " + s.request.host() },
		Fields: map[string]func(*lua.LState, *httpStream) lua.LValue{
			"status":  func(_ *lua.LState, s *httpStream) lua.LValue { return lua.LNumber(s.response.StatusCode) },
			"ok":      func(_ *lua.LState, s *httpStream) lua.LValue { return lua.LBool(isSuccess(s.response.StatusCode)) },
			"headers": func(L *lua.LState, s *httpStream) lua.LValue { return headerTable(L, s.response.Header) },
			"pending": func(_ *lua.LState, s *httpStream) lua.LValue { return lua.LBool(len(s.lines) > 0) },
		},
		Methods: map[string]func(*lua.LState, *httpStream) int{
			"line":  luaStreamLine,
			"close": func(_ *lua.LState, s *httpStream) int { s.close(errStreamClosed); return 0 },
		},
	}
}

// newHTTPStream returns the function http.stream(url [, options]).
func newHTTPStream(h *host.Host, clients *httpClients) lua.LGFunction {
	class := httpStreamClass()
	return func(L *lua.LState) int {
		const what = "http.stream"
		h.RequireActive(L, what)
		url, f := object.ArgText(L, 1, what), args.Optional(L, 2, what)
		s := &httpStream{
			maxLine: f.Int("max_line", defaultMaxLine, 1, maxJSON),
			idle:    f.Duration("idle_timeout", defaultIdleTimeout, minTimeout),
			lines:   make(chan string, 1),
		}
		s.request = readRequest(h, f, strings.ToUpper(f.String("method", "GET")), url, clients)
		var err error
		awaitOwnWrites(L)
		vm.Wait(L, func(ctx context.Context) { err = s.open(ctx, &h.Limits.Sockets) })
		if err != nil {
			return host.ReturnError(L, err)
		}
		L.Push(class.Object(L, s))
		return 1
	}
}

// open sends the request and waits for the header. The stream closes when ctx ends, which is the context of the task.
func (s *httpStream) open(ctx context.Context, sockets *host.Slots) error {
	if err := sockets.Take(1); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	free := sync.OnceFunc(func() { sockets.Free(1) })
	s.ctx = ctx
	s.close = func(cause error) {
		cancel(cause)
		free()
	}
	timer := time.AfterFunc(s.request.timeout, func() { s.close(s.request.reason(context.DeadlineExceeded)) })
	defer timer.Stop()
	response, err := s.request.send(ctx)
	if err != nil {
		s.close(err)
		return context.Cause(ctx)
	}
	if response.StatusCode == http.StatusSwitchingProtocols {
		// The body is now the connection itself, which ignores the context of the request.
		context.AfterFunc(ctx, func() { response.Body.Close() })
	}
	s.response = response
	go s.read()
	return nil
}

// read passes on the lines of the body until it ends or the stream is closed.
func (s *httpStream) read() {
	defer close(s.lines)
	defer s.close(errStreamClosed)
	defer s.response.Body.Close()
	body := bufio.NewReader(s.response.Body)
	for {
		line, err := s.readLine(body)
		if err != nil {
			s.end = s.whyEnded(err)
			return
		}
		select {
		case s.lines <- line:
		case <-s.ctx.Done():
			s.end = context.Cause(s.ctx)
			return
		}
	}
}

// readLine returns a line without its end. The last line needs no end if the body is complete; otherwise it is only
// a part of a line, and is dropped.
func (s *httpStream) readLine(body *bufio.Reader) (string, error) {
	var line strings.Builder
	for {
		part, err := body.ReadSlice('\n')
		line.Write(part)
		text := strings.TrimSuffix(strings.TrimSuffix(line.String(), "\n"), "\r")
		switch {
		case len(text) > s.maxLine:
			return "", &host.Failure{Cause: check.Body, Reason: fmt.Sprintf("a line is longer than max_line, which is %d bytes", s.maxLine)}
		case err == nil, err == io.EOF && line.Len() > 0:
			return text, nil
		case err != bufio.ErrBufferFull:
			return "", err
		}
	}
}

// whyEnded returns the failure for an error of readLine, or nil at the end of a complete body.
func (s *httpStream) whyEnded(err error) error {
	_, isFailure := errors.AsType[*host.Failure](err)
	switch {
	case err == io.EOF:
		return nil
	case isFailure:
		return err
	case s.ctx.Err() != nil:
		return context.Cause(s.ctx)
	}
	return &host.Failure{Cause: httpCause(err), Reason: "the stream was interrupted: " + err.Error()}
}

// next waits for a line. At the end of the body, ok is false.
func (s *httpStream) next(ctx context.Context) (line string, ok bool, err error) {
	host.SetProgress(ctx, func() string { return "no further line from " + s.request.host() })
	idle := time.NewTimer(s.idle)
	defer idle.Stop()
	select {
	case line, ok = <-s.lines:
		if !ok {
			err = s.end
		}
	case <-idle.C:
		err = &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no line within %v", s.idle)}
		s.close(err)
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	return line, ok, err
}

// luaStreamLine implements stream:line().
func luaStreamLine(L *lua.LState, s *httpStream) int {
	var line string
	var ok bool
	var err error
	vm.Wait(L, func(ctx context.Context) { line, ok, err = s.next(ctx) })
	switch {
	case err != nil:
		return host.ReturnError(L, err)
	case ok:
		L.Push(lua.LString(line))
	default:
		L.Push(lua.LNil)
	}
	return 1
}
