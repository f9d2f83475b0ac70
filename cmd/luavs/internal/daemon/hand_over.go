package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// With --dataplane proxy, SIGUSR2 hands over to the installed version of the program. The daemon ends its
// policies, but forwards as before. It starts the program with its own arguments and copies of its sockets.
// When the new daemon accepts clients at them, this one accepts no more, and lets its connections finish.
const (
	// startLimit is how long the new daemon may take until it serves clients.
	startLimit = time.Minute

	// adoptLimit is how long the new daemon waits for a first server of each virtual server.
	adoptLimit = 10 * time.Second

	// finishLimit is how long open connections may take until the old daemon resets them.
	finishLimit = time.Minute

	// socketsVariable has the services whose sockets a new daemon gets, in the order of their file
	// descriptors from firstSocket on. The one at tellFile tells the old daemon that the new one serves.
	socketsVariable = "LUAVS_SOCKETS"
	tellFile        = 3
	firstSocket     = 4
)

var (
	// errHandOver is why the daemon ends when another one takes over.
	errHandOver = errors.New("another version takes over")

	// errStopped is why no other one takes over: a signal has ended it.
	errStopped = errors.New("stopped")
)

// endForAnother returns errHandOver after SIGUSR2, unless policies have mistakes: then a new daemon could not
// activate them. Without the proxy, it only waits.
func (p *process) endForAnother(ctx context.Context) error {
	asked := make(chan os.Signal, 1)
	if p.proxy != nil {
		signal.Notify(asked, syscall.SIGUSR2)
		defer signal.Stop(asked)
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-asked:
			if p.set.Reload(ctx) == nil { // it logs the mistakes
				return errHandOver
			}
			p.log.Error("not handing over to another version, because policies have mistakes")
		}
	}
}

// handOver starts the installed version of the program, or again this one if that does not serve clients.
// It returns when the connections of this process have ended, and without a service manager, which would
// know the new daemon, when that one has ended.
func handOver(p *proxy.Proxy, v *supervisor, log *slog.Logger) error {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt, syscall.SIGHUP, syscall.SIGUSR2)
	next, err := startNext(os.Args[0], p, v, signals)
	if err != nil && !errors.Is(err, errStopped) {
		log.Error("the installed version does not serve clients; starting this one again", "program", os.Args[0], "err", err)
		next, err = startNext("/proc/self/exe", p, v, signals)
	}
	switch {
	case errors.Is(err, errStopped):
		return nil
	case err != nil:
		return fmt.Errorf("hand over: %w", err)
	}
	log.Info("another process serves new clients; open connections may finish", "pid", next.Process.Pid, "limit", finishLimit)
	v.tell(fmt.Sprintf("MAINPID=%d", next.Process.Pid))
	ended := make(chan error, 1)
	go func() { ended <- next.Wait() }()
	finished := make(chan error, 1)
	go func() { finished <- p.Finish(finishLimit) }()
	for {
		select {
		case s := <-signals:
			next.Process.Signal(s)
			if v.listens() && s == syscall.SIGTERM {
				return nil
			}
		case err := <-finished:
			finished = nil
			if err != nil || v.listens() {
				return err
			}
		case err := <-ended:
			if err != nil {
				return fmt.Errorf("the process that took over has failed: %w", err)
			}
			return nil
		}
	}
}

// startNext starts a program in place of this one, and returns when it serves clients. It gets the signals
// meanwhile.
func startNext(program string, p *proxy.Proxy, v *supervisor, signals <-chan os.Signal) (*exec.Cmd, error) {
	sockets, err := p.Sockets()
	if err != nil {
		return nil, err
	}
	defer sockets.Close()
	told, tell, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer told.Close()
	next := exec.Command(program)
	next.Args = os.Args
	next.Stdin, next.Stdout, next.Stderr, next.ExtraFiles = os.Stdin, os.Stdout, os.Stderr, []*os.File{tell}
	var names []string
	for key, socket := range sockets {
		names, next.ExtraFiles = append(names, key.String()), append(next.ExtraFiles, socket)
	}
	next.SysProcAttr = &syscall.SysProcAttr{AmbientCaps: capabilities()}
	next.Env = slices.Concat(os.Environ(), v.environment(), []string{socketsVariable + "=" + strings.Join(names, ",")})
	err = next.Start()
	tell.Close()
	if err != nil {
		return nil, err
	}
	serves := make(chan error, 1)
	go func() {
		told.SetReadDeadline(time.Now().Add(startLimit))
		_, err := io.ReadFull(told, make([]byte, 1))
		serves <- err
	}()
	alive := time.NewTicker(startLimit / 10)
	defer alive.Stop()
	reason := errors.New("it exited or timed out; see its log")
	for {
		select {
		case s := <-signals:
			next.Process.Signal(s)
			if s == syscall.SIGTERM || s == os.Interrupt {
				reason = errStopped
			}
		case <-alive.C:
			v.tell("WATCHDOG=1")
		case err := <-serves:
			if err != nil {
				next.Process.Kill()
				return nil, errors.Join(reason, next.Wait())
			}
			return next, nil
		}
	}
}

// capabilities returns what a daemon that is not root has to pass on. By itself, a program inherits none of
// them from a thread that has started a program of a policy.
func capabilities() (all []uintptr) {
	var sets [2]unix.CapUserData
	if os.Geteuid() == 0 || unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0]) != nil {
		return nil
	}
	for i := range uintptr(64) {
		if sets[i/32].Permitted&(1<<(i%32)) != 0 {
			all = append(all, i)
		}
	}
	return all
}

// takeSockets returns the sockets of the daemon that hands over to this one, if there is one, and the file
// that tells it that this one serves.
func takeSockets() (proxy.Sockets, *os.File) {
	names, found := os.LookupEnv(socketsVariable)
	if !found {
		return nil, nil
	}
	os.Unsetenv(socketsVariable) // programs that policies start do not get it
	unix.CloseOnExec(tellFile)
	sockets := proxy.Sockets{}
	for i, name := range strings.Split(names, ",") {
		if key, err := ipvs.ParseServiceKey(name); err == nil {
			unix.CloseOnExec(firstSocket + i)
			sockets[key] = os.NewFile(uintptr(firstSocket+i), name)
		}
	}
	return sockets, os.NewFile(tellFile, "hand-over")
}

// takeOver serves the clients of the daemon that hands over to this one, if there is one, and tells it so.
func (p *process) takeOver(ctx context.Context) error {
	if p.tell == nil {
		return nil
	}
	defer p.tell.Close()
	ctx, cancel := context.WithTimeout(ctx, adoptLimit)
	defer cancel()
	p.proxy.TakeOver(ctx)
	_, err := p.tell.Write([]byte{1})
	return err
}
