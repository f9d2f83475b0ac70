package servertest

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Users for a server. If the tests do not run as root, it runs as their user.
const (
	Root   = 0
	Nobody = 65534
)

// A Server is a real server for one test.
type Server struct {
	Dir  string         // its directory
	Addr netip.AddrPort // where it must listen
	t    testing.TB
	user uint32

	output *output // a pointer keeps Server comparable
}

// New returns a server with a new directory and a port of its own; Start runs it. In
// its files and commands DIR stands for the directory, ADDR for 127.0.0.1 with the
// port, and PORT for the port.
func New(t testing.TB, user uint32) *Server {
	t.Helper()
	dir, err := os.MkdirTemp("", "luavs-server-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := &Server{Dir: dir, Addr: Port(t), t: t, user: user, output: &output{}}
	s.own(dir)
	return s
}

// Port returns the port of the server.
func (s *Server) Port() string { return fmt.Sprint(s.Addr.Port()) }

// Path returns the path of a file in the directory.
func (s *Server) Path(name string) string { return filepath.Join(s.Dir, name) }

// Write writes a file in the directory and returns its path. A certificate or key is written as it is, because its
// random letters may spell a placeholder.
func (s *Server) Write(name, text string) string {
	s.t.Helper()
	path := s.Path(name)
	isPEM := strings.HasPrefix(text, "-----BEGIN ")
	if !isPEM {
		text = s.fill(text)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.own(path)
	return path
}

// Mkdir creates a directory in the directory.
func (s *Server) Mkdir(name string) {
	s.t.Helper()
	if err := os.Mkdir(s.Path(name), 0o700); err != nil {
		s.t.Fatal(err)
	}
	s.own(s.Path(name))
}

// own makes the user of the server the owner of a file.
func (s *Server) own(path string) {
	s.t.Helper()
	if os.Geteuid() != 0 {
		return
	}
	if err := os.Chown(path, int(s.user), int(s.user)); err != nil {
		s.t.Fatal(err)
	}
}

// fill replaces DIR, ADDR and PORT.
func (s *Server) fill(text string) string {
	return strings.NewReplacer("DIR", s.Dir, "ADDR", s.Addr.String(), "PORT", s.Port()).Replace(text)
}

// Command returns a command that runs as the user of the server in its directory. The
// line has words separated by spaces. Debian is the package that has the program.
func (s *Server) Command(debian, line string) *exec.Cmd {
	s.t.Helper()
	words := strings.Fields(s.fill(line))
	if _, err := os.Stat(words[0]); err != nil {
		s.t.Fatalf("%v: this test needs a real server: apt-get install %s", err, debian)
	}
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir, cmd.Env = s.Dir, []string{"HOME=" + s.Dir, "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: s.user, Gid: s.user}
	}
	return cmd
}

// Start runs the server until the test ends, and waits until ready returns nil.
func (s *Server) Start(debian, line string, ready func() error) {
	s.t.Helper()
	cmd := s.Command(debian, line)
	cmd.Stdout, cmd.Stderr = s.output, s.output
	cmd.WaitDelay = time.Second // for processes that keep the output open
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		cmd.Wait()
	}()
	kill := func() {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the group is ours: Setpgid
		<-ended
	}
	s.t.Cleanup(kill)
	if err := Poll(Patience, ended, ready); err != nil {
		kill()
		s.t.Fatalf("%s is not ready (%v): %v\n%s", line, cmd.ProcessState, err, s.Output())
	}
}

// Listening returns nil once the server accepts connections. Pass it to Start only if early clients wait until the
// server is ready. If they would get an error or a timeout, pass a function that sends a request.
func (s *Server) Listening() error {
	c, err := net.Dial("tcp", s.Addr.String())
	if err != nil {
		return err
	}
	return c.Close()
}
