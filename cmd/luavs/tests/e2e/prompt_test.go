package e2e

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

// A pty is the user's side of a real terminal.
type pty struct {
	t      *testing.T
	user   *os.File
	screen servertest.LogText
	seen   int // bytes of screen
}

// startOnPTY starts a command with a new terminal as its controlling one.
func startOnPTY(t *testing.T, cmd *exec.Cmd) *pty {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	check(err)
	t.Cleanup(func() { user.Close() })
	check(unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(user.Fd()), unix.TIOCGPTN)
	check(err)
	program, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	check(err)
	defer program.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = program, program, program
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	check(cmd.Start())
	t.Cleanup(func() { cmd.Process.Kill() })
	p := &pty{t: t, user: user}
	go io.Copy(&p.screen, user) // until the command has ended
	return p
}

// press types keys, and waits for a text.
func (p *pty) press(keys, want string) {
	p.t.Helper()
	if _, err := p.user.WriteString(keys); err != nil {
		p.t.Fatal(err)
	}
	servertest.Await(p.t, func() error {
		shown := p.screen.String()[p.seen:]
		at := strings.Index(shown, want)
		if at >= 0 {
			p.seen += at + len(want)
		}
		return servertest.Want(at >= 0, "after %q the terminal shows %q, want %q", keys, shown, want)
	})
}

func TestThePromptOnARealTerminal(t *testing.T) {
	policy := writeTemp(t, `virtual_server "10.0.0.1:80" { name = "shop", real_server "127.77.1.1:80" }`)
	daemon, process, logFile := startProxy(t, policy, 1, "--dataplane", "memory")
	cmd := exec.Command(os.Args[0], "eval", "--listen", adminSocketOf(process))
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	const up, ctrlC, ctrlD = "\x1b[A", "\x03", "\x04"
	p := startOnPTY(t, cmd)
	p.press("", "exits.\r\n> ")
	p.press("n = 20\r", "\n> ")
	p.press("n = n + 1 return n * 2\r", "\n42\r\n> ")
	p.press(up+"\r", "\n44\r\n> ")
	p.press("servi\t.s\t.na\t\r", "\nshop\r\n> ")
	p.press("store.set\t", "set  set_by")
	p.press(ctrlC, "^C\r\n> ")
	p.press("for i = 1, 2 do\r", "\n>> ")
	p.press("\tprint(i * n)\rend\r", "\n22\r\n44\r\n> ")
	p.press(up+"\r", "\n22\r\n44\r\n> ")
	p.press("local a = 5\r", "leave out \"local\" to keep it\r\n> ")
	p.press("nothing()\r", "undefined name \"nothing\"\r\n> ")
	p.press("print(n + 1) sleep '1h'\r", "\n23\r\n")
	p.press(ctrlC, "error: cancelled\r\n> ")
	until(t, func() bool {
		status, err := daemon.Status(t.Context())
		return err == nil && len(status.Policies[0].Work) == 0
	}, logFile)
	p.press(ctrlD, "\n")
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	if mode, err := unix.IoctlGetTermios(int(p.user.Fd()), unix.TCGETS); err != nil || mode.Lflag&unix.ECHO == 0 {
		t.Errorf("the terminal was not restored: %v", err)
	}
}
