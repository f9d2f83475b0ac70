package main

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"luavs/ipvs/proxy"
	"luavs/luaapi"
)

// maxScript limits a script, in bytes.
const maxScript = 1 << 20

// execScript runs a Lua script once.
func execScript(cmd command, args []string, s stdio) error {
	growStack(false)
	f := newFlags(cmd, s.out)
	dataplane, allowed := f.dataplane(), f.allow()
	var code *string // nil without -e
	f.Func("e", "run this `code` instead of a file", func(text string) error { code = &text; return nil })
	words, err := f.parse(args)
	if err != nil {
		return err
	}
	name, text, err := readScript(code, words, s.in)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	kernel, closeKernel, err := openDataplane(*dataplane, proxy.Options{})
	if err != nil {
		return err
	}
	defer closeKernel()
	err = luaapi.Exec(ctx, name, text, luaapi.Options{
		Kernel: kernel,
		Allow:  permissions(allowed),
		Log:    slog.New(slog.NewTextHandler(s.err, nil)),
		Print:  func(line string) { fmt.Fprintln(s.out, line) },
	})
	if err != nil {
		return printMistakes(err, s.err)
	}
	return nil
}

// growStack makes the stack as large as scripts need, while only few functions are on it. To grow it
// later, the runtime reads data about each function on it, which adds 60 page faults to the start.
//
//go:noinline
func growStack(use bool) (b byte) {
	if use { // always false: the stack grows anyway
		var room [24 << 10]byte
		for i := range room {
			b += room[i]
		}
	}
	return b
}

// readScript returns the name and the text of the script: code, a file, or standard input for "-".
func readScript(code *string, words []string, in io.Reader) (name string, text []byte, err error) {
	switch {
	case code != nil && len(words) > 0:
		return "", nil, usageError{"exec: either a file or -e CODE, not both"}
	case code != nil:
		return "-e", []byte(*code), nil
	case len(words) != 1:
		return "", nil, usageError{"exec: no script given; usage: luavs exec FILE | -e CODE"}
	case words[0] != "-":
		file, err := os.Open(words[0])
		if err != nil {
			return "", nil, fmt.Errorf("script: %w", err)
		}
		defer file.Close()
		in = file
	}
	text, err = io.ReadAll(io.LimitReader(in, maxScript+1))
	switch {
	case err != nil:
		return "", nil, fmt.Errorf("script: %w", err)
	case len(text) > maxScript:
		return "", nil, fmt.Errorf("script %s: larger than %d bytes", words[0], maxScript)
	}
	return words[0], text, nil
}
