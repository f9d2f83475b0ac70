package stdlib

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// This file holds the data that a TCP connection has received, and divides it as Lua code asks. The module tcp and the
// polled checks of package checklib share it, so that a probe gets the same data and the same reasons from both.

// MaxReceived bounds the received data of a connection that Lua code has not read, in bytes.
const MaxReceived = 64 << 10

// A ReceiveBuffer holds the received data that Lua code has not read. A failed receive leaves it there for the next one.
type ReceiveBuffer struct {
	Data         []byte
	HasResponded bool

	// End is why no more data will arrive. It is nil while the connection is open.
	End error
}

// Cut removes and returns what find looks for. It fails after most bytes without a result, and reports false if the
// data is not enough to decide.
func (b *ReceiveBuffer) Cut(find Finder, most int) (data string, isDecided bool, err error) {
	came := b.Data[:min(len(b.Data), most)]
	ended := b.End == io.EOF && len(b.Data) <= most
	size, taken, isFound := find(came, ended)
	if isFound {
		b.Data = b.Data[taken:]
		return string(came[:size]), true, nil
	}
	if len(b.Data) > most {
		reason := fmt.Sprintf("%d bytes received without it, which is the limit", most)
		return "", true, &host.Failure{Cause: check.Protocol, Reason: reason}
	}
	return "", false, nil
}

// Progress says how far the connection to addr has got, for the reason of a timeout.
func (b *ReceiveBuffer) Progress(addr string) string {
	switch {
	case !b.HasResponded:
		return fmt.Sprintf("connected to %s, but it has not responded", addr)
	case len(b.Data) == 0:
		return fmt.Sprintf("connected to %s, waiting for its next response", addr)
	}
	return fmt.Sprintf("connected to %s, %d bytes received, not enough%s", addr, len(b.Data), b.Quote())
}

// Quote returns the end of a message that shows the data, which may be a wrong response.
func (b *ReceiveBuffer) Quote() string {
	if len(b.Data) == 0 {
		return ""
	}
	return ": " + textfmt.Quote(string(b.Data))
}

// EndFailure returns the [*host.Failure] of a receive that needs more data after the end.
func (b *ReceiveBuffer) EndFailure() error {
	if b.End == io.EOF {
		reason := fmt.Sprintf("the server closed the connection; %d bytes received", len(b.Data))
		return &host.Failure{Cause: check.Protocol, Reason: reason}
	}
	return host.NetworkFailure(b.End, 0)
}

// A Finder looks for a result at the beginning of the received data. It returns the size
// of the result, and how many bytes to remove from the buffer; false if it needs more
// data. ended means that no more will arrive.
type Finder func(came []byte, ended bool) (size, taken int, ok bool)

func findBytes(n int) Finder {
	return func(came []byte, _ bool) (int, int, bool) { return n, n, len(came) >= n }
}

// FindLine finds a line. Its end, LF or CR LF, is not part of the result.
func FindLine(came []byte, _ bool) (int, int, bool) {
	i := bytes.IndexByte(came, '\n')
	if i < 0 {
		return 0, 0, false
	}
	return len(bytes.TrimSuffix(came[:i], []byte("\r"))), i + 1, true
}

func findEnd(came []byte, ended bool) (int, int, bool) { return len(came), len(came), ended }

// TextFinder finds everything up to the end of a text, or of what a regular
// expression matches.
func TextFinder(text string, re bool) (Finder, error) {
	if text == "" {
		return nil, errors.New("want a string to wait for, got an empty one")
	}
	if !re {
		return func(came []byte, _ bool) (int, int, bool) {
			i := bytes.Index(came, []byte(text))
			return i + len(text), i + len(text), i >= 0
		}, nil
	}
	expr, err := regexp.Compile(text)
	if err != nil {
		return nil, err
	}
	return func(came []byte, _ bool) (int, int, bool) {
		at := expr.FindIndex(came)
		if at == nil {
			return 0, 0, false
		}
		return at[1], at[1], true
	}, nil
}

// ReadAmount reads how much to receive: a number of bytes, "line" or "all".
func ReadAmount(L *lua.LState, what string) Finder {
	switch v := L.Get(2); v {
	case lua.LString("line"):
		return FindLine
	case lua.LString("all"):
		return findEnd
	default:
		n, ok := args.Whole(v, 1, MaxReceived)
		if !ok {
			L.RaiseError(`%s: argument 1: want a number of bytes from 1 to %d, "line" or "all", got %s`, what, MaxReceived, args.Show(v))
		}
		return findBytes(n)
	}
}
