package program

import (
	"io"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

// outputPipes are the stdout and the stderr of a program.
type outputPipes struct{ stdout, stderr *outputPipe }

// launchWithOutput starts a program, and reads up to limit bytes of each of its outputs. After a success, the caller
// must close the pipes.
func launchWithOutput(cmd *exec.Cmd, limit int) (outputPipes, error) {
	stdout, err := openOutput(limit)
	if err != nil {
		return outputPipes{}, startError(cmd.Path, err)
	}
	stderr, err := openOutput(limit)
	if err != nil {
		stdout.close()
		return outputPipes{}, startError(cmd.Path, err)
	}
	pipes := outputPipes{stdout, stderr}

	cmd.Stdout, cmd.Stderr = stdout.writer, stderr.writer
	err = launch(cmd)
	if err != nil {
		pipes.close()
		return outputPipes{}, err
	}
	stdout.start()
	stderr.start()
	return pipes, nil
}

// finish returns the result of a program that has ended.
func (p outputPipes) finish(cmd *exec.Cmd) Output {
	return output(cmd, p.stdout.finish(), p.stderr.finish())
}

func (p outputPipes) close() {
	p.stdout.close()
	p.stderr.close()
}

// An outputPipe reads the stdout or stderr of a program. It discards what exceeds the
// limit, so the program never has to wait. Everything that the program wrote before it
// ended is read, even if the reader gets no processor until later.
type outputPipe struct {
	reader, writer *os.File
	kept           *limitedBuffer
	done           chan struct{} // closed when the goroutine of start has ended
}

func openOutput(limit int) (*outputPipe, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	return &outputPipe{reader, writer, newLimitedBuffer(limit), make(chan struct{})}, nil
}

// close closes both ends. It may be called twice.
func (p *outputPipe) close() {
	p.reader.Close()
	p.writer.Close()
}

// start closes our copy of the writing end, and reads in a goroutine until no process
// has it open or finish is called.
func (p *outputPipe) start() {
	p.writer.Close()
	go func() {
		defer close(p.done)
		io.Copy(p.kept, p.reader)
	}()
}

// finish returns what has been written so far. It does not wait for processes that keep
// the pipe open.
func (p *outputPipe) finish() *limitedBuffer {
	p.reader.SetReadDeadline(time.Now())
	<-p.done
	p.reader.SetReadDeadline(time.Time{})
	io.CopyN(p.kept, p.reader, p.buffered())
	return p.kept
}

// buffered returns the number of bytes in the pipe.
func (p *outputPipe) buffered() int64 {
	var n int
	conn, err := p.reader.SyscallConn()
	if err == nil {
		conn.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), unix.TIOCINQ) })
	}
	return int64(n)
}

// A limitedBuffer keeps the first bytes written to it and counts the rest.
type limitedBuffer struct {
	kept  []byte
	limit int
	rest  int64
}

func newLimitedBuffer(limit int) *limitedBuffer {
	if limit == 0 {
		limit = check.DefaultLimit
	}
	return &limitedBuffer{limit: limit}
}

// Write implements [io.Writer]. It never fails, so that a program can write more than
// we keep.
func (b *limitedBuffer) Write(p []byte) (int, error) {
	keep := min(len(p), b.limit-len(b.kept))
	b.kept = append(b.kept, p[:keep]...)
	b.rest += int64(len(p) - keep)
	return len(p), nil
}
