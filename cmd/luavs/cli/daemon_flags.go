package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/urfave/cli/v3"
)

// daemonFlagsFor returns those of the daemon's flags in a file that a command has too, each as --name=value.
func daemonFlagsFor(c command, file string) ([]string, error) {
	words, err := readDaemonFlags(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %v", file, err) // not wrapped: the command line is right
	}
	return sharedFlags(c, words)
}

// sharedFlags returns those flags among the words of luavs run that a command has too, each as --name=value.
func sharedFlags(c command, words []string) ([]string, error) {
	var shared []string
	var recorder command
	for _, flag := range runCommand().flags {
		recorder.flags = append(recorder.flags, recordingFlag(flag, func(word string) {
			if c.flagOf(word) != nil {
				shared = append(shared, word)
			}
		}))
	}
	_, err := recorder.parse(words)
	return shared, err
}

// recordingFlag returns a flag with the syntax of another, which passes each of its uses to record as --name=value.
func recordingFlag(like cli.Flag, record func(word string)) cli.Flag {
	name := like.Names()[0]
	flag := optionalFuncFlag(name, "", func(value string) error {
		record("--" + name + "=" + value)
		return nil
	})
	if like.(cli.DocGenerationFlag).TakesValue() {
		return flag
	}
	return switchFlag{flag}
}

// readDaemonFlags returns the words of the daemon's flags in a file, unless luavs run would refuse them.
func readDaemonFlags(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	words, err := daemonFlags(string(text))
	if err != nil {
		return nil, err
	}
	_, err = runCommand().parse(words)
	return words, errors.Join(err, checkAllowExec(words))
}

// daemonSocket returns the value of --listen among the daemon's flags in a file, or "". It is for a command that has
// no such flag.
func daemonSocket(file string) (string, error) {
	var socket string
	reader := command{name: "run", flags: []cli.Flag{listenFlag(&socket)}, likeDaemon: true}
	_, err := reader.read(nil, file)
	return socket, err
}

// daemonFlags returns the words of the last line LUAVS_FLAGS=... as systemd reads it. Quotes within the
// value and backslashes, which systemd would take for more than text, are errors.
func daemonFlags(text string) (words []string, err error) {
	for line := range strings.Lines(text) {
		value, ok := strings.CutPrefix(strings.TrimSpace(line), "LUAVS_FLAGS=")
		if !ok {
			continue
		}
		startsWithQuote := strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'")
		if n := len(value); n > 1 && startsWithQuote && value[n-1] == value[0] {
			value = value[1 : n-1]
		}
		if strings.ContainsAny(value, `"'\`) {
			return nil, errors.New(`LUAVS_FLAGS: write the flags in one line, LUAVS_FLAGS="--flag value", without further quotes and backslashes`)
		}
		words = strings.Fields(value)
	}
	return words, nil
}
