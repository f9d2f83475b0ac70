package stdlib

import (
	"bytes"
	"errors"
	"regexp"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
)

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
