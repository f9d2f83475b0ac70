package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"
)

// defaultSocket is the path of the admin socket of the daemon.
const defaultSocket = "/run/luavs/luavs.sock"

// flags has the flags of a command.
type flags struct {
	*flag.FlagSet
	command command
	help    io.Writer
}

// newFlags returns the flags of a command. Its help goes to w.
func newFlags(cmd command, w io.Writer) *flags {
	f := &flags{flag.NewFlagSet(cmd.name, flag.ContinueOnError), cmd, w}
	f.SetOutput(io.Discard)
	f.Usage = func() {} // after a mistake, the help would hide the message
	return f
}

// A flagReader gets the flags of a command that runs with it as its standard output; the command then
// does nothing else.
type flagReader struct {
	io.Writer
	flags *flag.FlagSet
}

// flagsOf returns the flags of a command.
func flagsOf(cmd command) *flag.FlagSet {
	reader := &flagReader{Writer: io.Discard}
	cmd.run(cmd, nil, stdio{out: reader})
	return reader.flags
}

// printHelp prints how the command is used, and its flags.
func (f *flags) printHelp() {
	fmt.Fprintf(f.help, "usage: luavs %s\n\n%s.\n\nflags:\n", strings.TrimSpace(f.command.name+" [flags] "+f.command.args), f.command.about)
	f.SetOutput(f.help)
	f.PrintDefaults()
}

// parse parses the arguments, and returns those that are not flags. Flags may be anywhere.
func (f *flags) parse(args []string) (words []string, err error) {
	if reader, ok := f.help.(*flagReader); ok {
		reader.flags = f.FlagSet
		return nil, flag.ErrHelp
	}
	for {
		if err := f.Parse(args); err != nil {
			if err == flag.ErrHelp {
				f.printHelp()
				return nil, err
			}
			text := strings.Replace(err.Error(), "invalid boolean value", "invalid value", 1) // --allow-exec takes both
			return nil, usageError{fmt.Sprintf("%s: %s; luavs %s -h shows the flags", f.command.name, text, f.command.name)}
		}
		if f.NArg() == 0 {
			return words, nil
		}
		words = append(words, f.Arg(0))
		args = f.Args()[1:]
	}
}

// paths parses the arguments of a command that needs at least one path.
func (f *flags) paths(args []string) ([]string, error) {
	words, err := f.parse(args)
	if err == nil && len(words) == 0 {
		err = usageError{fmt.Sprintf("%s: no policy given; usage: luavs %s %s", f.command.name, f.command.name, f.command.args)}
	}
	return words, err
}

// noArgs parses the arguments of a command that takes only flags.
func (f *flags) noArgs(args []string) error {
	words, err := f.parse(args)
	if err == nil && len(words) > 0 {
		err = usageError{fmt.Sprintf("%s: unexpected argument %q", f.command.name, words[0])}
	}
	return err
}

// listen adds the flag for the admin socket.
func (f *flags) listen() *string {
	return f.String("listen", defaultSocket, "`path` of the daemon's admin socket")
}

// exactly parses the arguments of a command that takes n of them.
func (f *flags) exactly(n int, args []string) ([]string, error) {
	words, err := f.parse(args)
	if err == nil && len(words) != n {
		err = usageError{fmt.Sprintf("%s: want %s, got %d; usage: luavs %[1]s %[4]s", f.command.name, count(n, "argument"), len(words), f.command.args)}
	}
	return words, err
}

// span adds a flag for a duration above zero, which may be in days.
func (f *flags) span(name string, d time.Duration, usage string) *time.Duration {
	f.Func(name, usage, func(text string) (err error) {
		if days, ok := strings.CutSuffix(text, "d"); ok {
			d, err = time.ParseDuration(days + "h")
			d *= 24
		} else {
			d, err = time.ParseDuration(text)
		}
		if err != nil || d <= 0 {
			return errors.New("want a time such as 90s, 2h or 3d")
		}
		return nil
	})
	return &d
}
