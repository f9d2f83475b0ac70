package program

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// largeInput does not fit into the buffer of a pipe.
var largeInput = bytes.Repeat([]byte("x"), 2_000_000)

func shellOfOtherUser(t *testing.T, line string, input []byte) Command {
	servertest.AsRoot(t)
	return Command{Args: []string{"/bin/sh", "-ec", line}, User: "daemon", Stdin: input}
}

func TestAnotherUserCanOpenTheStandardStreams(t *testing.T) {
	tests := []struct {
		name, line     string
		input          []byte
		stdout, stderr string
	}{
		{name: "stdout", line: "echo out >/dev/stdout", stdout: "out\n"},
		{name: "stderr", line: "echo err >/dev/stderr", stderr: "err\n"},
		{name: "stdin", line: "cat /dev/stdin", input: []byte("in"), stdout: "in"},
		{name: "no input", line: "cat /dev/stdin"},
		{name: "a large input", line: "wc -c </dev/stdin", input: largeInput, stdout: "2000000\n"},
		{name: "an input that is not read", line: "true", input: largeInput},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := runCommand(t, shellOfOtherUser(t, tt.line, tt.input), checktest.Long)

			if err != nil || got.ExitCode != 0 {
				t.Errorf("got the exit code %d and the error %v, want a success", got.ExitCode, err)
			}
			if string(got.Stdout) != tt.stdout || string(got.Stderr) != tt.stderr {
				t.Errorf("got the outputs %q and %q, want %q and %q", got.Stdout, got.Stderr, tt.stdout, tt.stderr)
			}
		})
	}
}

func TestAChildOfAnotherUserGetsTheInputAfterItsParentHasExited(t *testing.T) {
	// The child reads only once the test has removed the file "hold".
	const line = `exec 3</dev/stdin; touch hold; (while [ -e hold ]; do sleep 0.01; done; wc -c <&3 >size) &`
	command := shellOfOtherUser(t, line, largeInput)
	command.Dir = t.TempDir()
	for _, dir := range []string{filepath.Dir(command.Dir), command.Dir} {
		err := os.Chmod(dir, 0o777)
		if err != nil {
			t.Fatal(err)
		}
	}
	wait, err := command.Start()
	if err != nil {
		t.Fatal(err)
	}
	out, err := wait()
	if err != nil || out.ExitCode != 0 {
		t.Fatalf("got the exit code %d and the error %v, want a success", out.ExitCode, err)
	}

	os.Remove(filepath.Join(command.Dir, "hold"))

	servertest.Await(t, func() error {
		size, _ := os.ReadFile(filepath.Join(command.Dir, "size"))
		return servertest.Want(string(size) == "2000000\n", "the child has read %q bytes, want all", size)
	})
}
