package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// daemonFlagsFile has the flags of the daemon under systemd, in a line LUAVS_FLAGS="...".
var daemonFlagsFile = "/etc/default/luavs"

// pathsLikeDaemon is as paths, for a command that judges policies as the daemon on this machine would: the
// flags of the daemon count as if they stood first in args, as far as the command has them.
func (f *flags) pathsLikeDaemon(args []string) ([]string, error) {
	if err := f.takeDaemonFlags(); err != nil {
		return nil, err
	}
	return f.paths(args)
}

func (f *flags) takeDaemonFlags() error {
	if err := f.readDaemonFlags(); err != nil {
		return fmt.Errorf("%s: %w", daemonFlagsFile, err)
	}
	return nil
}

func (f *flags) readDaemonFlags() error {
	text, err := os.ReadFile(daemonFlagsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	words, err := daemonFlags(string(text))
	if err != nil {
		return err
	}
	daemon := flag.NewFlagSet("run", flag.ContinueOnError)
	daemon.SetOutput(io.Discard)
	flagsOf(commands()[0]).VisitAll(func(theirs *flag.Flag) {
		set := theirs.Value.Set
		if own := f.Lookup(theirs.Name); own != nil {
			set = own.Value.Set
		}
		if b, ok := theirs.Value.(interface{ IsBoolFlag() bool }); ok && b.IsBoolFlag() {
			daemon.BoolFunc(theirs.Name, "", set)
		} else {
			daemon.Func(theirs.Name, "", set)
		}
	})
	return daemon.Parse(words)
}

// daemonFlags returns the words of the last line LUAVS_FLAGS=... as systemd reads it. Quotes within the
// value and backslashes, which systemd would take for more than text, are errors.
func daemonFlags(text string) (words []string, err error) {
	for line := range strings.Lines(text) {
		value, ok := strings.CutPrefix(strings.TrimSpace(line), "LUAVS_FLAGS=")
		if !ok {
			continue
		}
		if n := len(value); n > 1 && (value[0] == '"' || value[0] == '\'') && value[n-1] == value[0] {
			value = value[1 : n-1]
		}
		if strings.ContainsAny(value, `"'\`) {
			return nil, errors.New(`LUAVS_FLAGS: write the flags in one line, LUAVS_FLAGS="--flag value", without further quotes and backslashes`)
		}
		words = strings.Fields(value)
	}
	return words, nil
}
