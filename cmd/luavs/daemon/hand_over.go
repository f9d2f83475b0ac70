package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"luavs/checks/program"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/ipvs/proxy"
)

// With --dataplane proxy, SIGUSR2 upgrades the daemon without dropping connections. The old daemon stops its policies,
// but keeps forwarding, and so keeps its VIPs. It starts the installed program as its successor, with the same
// arguments and copies of its listening sockets, and offers it a handOverState. Once the successor accepts clients and
// has adopted the VIPs, the old daemon stops accepting, and lets its open connections finish. The successor's side is
// in take_over.go.

const (
	// startTimeout is how long the successor may take until it serves clients.
	startTimeout = time.Minute

	// startWatchdogInterval is how often the old daemon feeds the service manager's watchdog in that time.
	startWatchdogInterval = startTimeout / 10

	// adoptTimeout is how long the successor waits for each of these: the state of the old daemon, a first server of
	// the virtual servers that this state lacks, and its VIPs.
	adoptTimeout = 10 * time.Second

	// adoptInterval is how often the successor looks whether it can open the saved state, or has adopted the VIPs.
	adoptInterval = 10 * time.Millisecond

	// finishTimeout is how long open connections may take before the old daemon resets them.
	finishTimeout = time.Minute

	// maxPendingSignals is how many signals may wait to be forwarded to the successor.
	maxPendingSignals = 8
)

// These constants are the protocol between two versions of the program, so they must not change.
const (
	// readyFD is the pipe on which the successor writes one byte once it serves clients.
	readyFD = 3

	// socketsVariable lists the virtual servers whose sockets the successor inherits, in the order of their file
	// descriptors, which begin at firstSocketFD.
	socketsVariable = "LUAVS_SOCKETS"
	firstSocketFD   = 4

	// stateSocket stands in that list for the socket of the handOverState. Releases that do not know it skip it.
	stateSocket = "state"
)

var (
	// errHandOver stops the tasks of the daemon so that a successor can take over.
	errHandOver = errors.New("another version takes over")

	// errStopped means that a signal has stopped the successor while it was starting.
	errStopped = errors.New("stopped")
)

// awaitHandOver returns errHandOver after SIGUSR2. It ignores the signal while a policy has errors, because the
// successor could not activate that policy. Without the proxy, it only waits for ctx.
func (p *process) awaitHandOver(ctx context.Context) error {
	requested := make(chan os.Signal, 1)
	if p.proxy != nil {
		signal.Notify(requested, syscall.SIGUSR2)
		defer signal.Stop(requested)
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-requested:
			// The reload logs the details of any error.
			err := p.policies.ReloadBeforeUpgrade(ctx)
			if err != nil {
				p.log.Error("not handing over to another version, because policies have mistakes",
					"fix", "correct the policies, and send SIGUSR2 again")
				continue
			}
			wasInterrupted := p.finishWork(ctx, model.BeforeExit)
			if !wasInterrupted && !p.isStopping.Load() {
				p.vips.Seal()
				return errHandOver
			}
		}
	}
}

// handOver starts the installed version of the program. If that fails to serve clients, it starts the running version
// again. Without a successor, the VIPs go to another director.
func (p *process) handOver(ctx context.Context, stopVIPs func(cause error)) error {
	defer stopVIPs(nil)
	signals := make(chan os.Signal, maxPendingSignals)
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt, syscall.SIGHUP, syscall.SIGUSR2)
	if ctx.Err() != nil {
		// A stop was requested while the policies were closing.
		return nil
	}
	successor, err := p.startSuccessor(os.Args[0], signals)
	if err != nil && !errors.Is(err, errStopped) {
		p.log.Error("the installed version does not serve clients; starting this one again",
			"program", os.Args[0], "err", err, "fix", "correct the flags, or install another version")
		successor, err = p.startSuccessor("/proc/self/exe", signals)
	}
	switch {
	case errors.Is(err, errStopped):
		return nil
	case err != nil:
		return fmt.Errorf("hand over: %w", err)
	}

	p.log.Info("another process serves new clients; open connections may finish",
		"pid", successor.Process.Pid, "limit", finishTimeout)
	p.supervisor.notify(fmt.Sprintf("MAINPID=%d", successor.Process.Pid))
	stopVIPs(vrrp.ErrDetach)
	return finishConnections(p.proxy, successor, p.supervisor, signals)
}

// finishConnections lets the open connections finish, and forwards signals to the successor. Under a service manager,
// which now tracks the successor, it returns when the last connection has closed. Otherwise whoever started the daemon
// knows only this process, so it stays until the successor exits.
func finishConnections(p *proxy.Proxy, successor *exec.Cmd, manager *supervisor, signals <-chan os.Signal) error {
	exited := make(chan error, 1)
	go func() { exited <- successor.Wait() }()
	finished := make(chan error, 1)
	go func() { finished <- p.Finish(finishTimeout) }()
	for {
		select {
		case sig := <-signals:
			successor.Process.Signal(sig)
			if manager.isPresent() && sig == syscall.SIGTERM {
				return nil
			}
		case err := <-finished:
			if err != nil || manager.isPresent() {
				return err
			}
		case err := <-exited:
			if err != nil {
				return fmt.Errorf("the process that took over has failed: %w", err)
			}
			return nil
		}
	}
}

// startSuccessor starts a program in place of this one, and returns once it serves clients.
func (p *process) startSuccessor(program string, signals <-chan os.Signal) (*exec.Cmd, error) {
	sockets, err := p.proxy.Sockets()
	if err != nil {
		return nil, err
	}
	defer sockets.Close()
	state, stopOffering, err := offerState(p.handOverState)
	if err != nil {
		return nil, err
	}
	defer stopOffering()
	readyReader, readyWriter, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer readyReader.Close()

	successor := successorCommand(program, sockets, state, readyWriter, p.supervisor)
	err = successor.Start()
	// With this copy closed, the reader sees the end of the pipe if the successor exits.
	readyWriter.Close()
	if err != nil {
		return nil, err
	}
	if err := awaitReady(successor, readyReader, p.supervisor, signals); err != nil {
		return nil, err
	}
	return successor, nil
}

// successorCommand returns a command that inherits the arguments, the standard streams and the sockets of this process.
func successorCommand(binary string, sockets proxy.Sockets, state, readyPipe *os.File, manager *supervisor) *exec.Cmd {
	cmd := exec.Command(binary)
	cmd.Args = os.Args
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{AmbientCaps: program.InheritableCapabilities()}

	// The first extra file becomes readyFD, and the others follow from firstSocketFD.
	cmd.ExtraFiles = []*os.File{readyPipe, state}
	names := []string{stateSocket}
	for key, socket := range sockets {
		names = append(names, key.String())
		cmd.ExtraFiles = append(cmd.ExtraFiles, socket)
	}
	socketList := socketsVariable + "=" + strings.Join(names, ",")
	cmd.Env = slices.Concat(os.Environ(), manager.environment(), []string{socketList})
	return cmd
}

// awaitReady waits until the successor serves clients. After an error, the successor has exited.
//
// A signal to stop is forwarded immediately. Others wait until the successor is ready, because they would kill it
// before it handles them.
func awaitReady(successor *exec.Cmd, readyPipe *os.File, manager *supervisor, signals <-chan os.Signal) error {
	ready := make(chan error, 1)
	go func() {
		readyPipe.SetReadDeadline(time.Now().Add(startTimeout))
		_, err := io.ReadFull(readyPipe, make([]byte, 1))
		ready <- err
	}()
	watchdog := time.NewTicker(startWatchdogInterval)
	defer watchdog.Stop()

	reason := errors.New("it exited or timed out; see its log")
	postponed := map[os.Signal]bool{}
	for {
		select {
		case sig := <-signals:
			if sig == syscall.SIGTERM || sig == os.Interrupt {
				successor.Process.Signal(sig)
				reason = errStopped
			} else {
				postponed[sig] = true
			}
		case <-watchdog.C:
			manager.notify("WATCHDOG=1")
		case err := <-ready:
			if err == nil {
				for sig := range postponed {
					successor.Process.Signal(sig)
				}
				return nil
			}
			successor.Process.Kill()
			exitErr := successor.Wait()
			return errors.Join(reason, exitErr)
		}
	}
}
