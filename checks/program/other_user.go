package program

import (
	"io"
	"os"
	"os/exec"
)

// A new pipe has the mode 0600, and belongs to the daemon. A program that runs as another user can use the descriptor
// that it inherits, but needs these modes to open the pipe again as /dev/stdin, /dev/stdout or /dev/stderr. Third users
// gain nothing, because the pipe's only names are in /proc/PID/fd, which they cannot enter.
const (
	readableByAll os.FileMode = 0o644
	writableByAll os.FileMode = 0o622
)

// startAsOtherUser starts a command with pipes that its user may open. It ignores a failure to change their modes,
// because the descriptors still work then.
func startAsOtherUser(cmd *exec.Cmd) error {
	if cmd.Stdin != nil {
		input, err := pipeFrom(cmd.Stdin)
		if err != nil {
			return err
		}
		defer input.Close()
		_ = input.Chmod(readableByAll)
		cmd.Stdin = input
	}
	for _, output := range []io.Writer{cmd.Stdout, cmd.Stderr} {
		if pipe, isPipe := output.(*os.File); isPipe {
			_ = pipe.Chmod(writableByAll)
		}
	}
	return cmd.Start()
}

// pipeFrom returns a pipe that delivers an input for as long as any process has it open. [exec.Cmd.StdinPipe] would
// cut off the input of a program that detaches.
func pipeFrom(input io.Reader) (*os.File, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	go func() {
		defer writer.Close()
		// A program need not read all of its input.
		_, _ = io.Copy(writer, input)
	}()
	return reader, nil
}
