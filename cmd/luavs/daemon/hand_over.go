package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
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
// arguments and copies of its listening sockets, and offers it a handOverState. Once the successor accepts clients, it
// requests the open connections, and then adopts the VIPs. If it fails before the end, the old daemon goes on with the
// connections that it still has, and passes them to a new process of its own version. The successor's side is in
// take_over.go.

const (
	// startTimeout is how long the successor may take until it serves clients, not counting the open connections.
	startTimeout = time.Minute

	// startWatchdogInterval is how often the old daemon feeds the service manager's watchdog in that time.
	startWatchdogInterval = startTimeout / 10

	// adoptTimeout is how long the successor waits for each of these: the state of the old daemon, a first server of
	// the virtual servers that this state lacks, and its VIPs.
	adoptTimeout = 10 * time.Second

	// adoptInterval is how often the successor looks whether it can open the saved state, or has adopted the VIPs.
	adoptInterval = 10 * time.Millisecond

	// messageTimeout is how long each process waits for each message while the open connections move.
	messageTimeout = 10 * time.Second

	// exitTimeout is how long a successor that has given up may take to exit.
	exitTimeout = 3 * ShutdownTimeout

	// maxPendingSignals is how many signals may wait to be forwarded to the successor.
	maxPendingSignals = 8
)

// These constants are the protocol between two versions of the program, so they must not change.
const (
	// readyFD is the socket on which the successor writes wantsConnections, gets them, and then writes servesClients.
	// With 0.19.0 on either side, there is only the last step, and that release offers a pipe instead.
	readyFD          = 3
	servesClients    = 1
	wantsConnections = 2

	// socketsVariable lists the virtual servers whose sockets the successor inherits, in the order of their file
	// descriptors, which begin at firstSocketFD.
	socketsVariable = "LUAVS_SOCKETS"
	firstSocketFD   = 4

	// stateSocket stands in that list for the socket of the handOverState. Releases that do not know it skip it.
	stateSocket = "state"
)

// refusalStatus begins the part of the status by which the package's script knows that it need not wait for a successor.
const refusalStatus = "upgrade refused at "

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
				p.showRefusal(ctx, refusalStatus+time.Now().Format(time.StampMilli))
				continue
			}
			p.showRefusal(ctx, "")
			wasInterrupted := p.finishWork(ctx, model.BeforeExit)
			if !wasInterrupted && !p.isStopping.Load() {
				p.vips.Seal()
				return errHandOver
			}
		}
	}
}

// showRefusal keeps a text at the end of the service manager's status, until the next call.
func (p *process) showRefusal(ctx context.Context, text string) {
	p.statusLine.Lock()
	p.statusLine.refusal = text
	p.statusLine.Unlock()
	p.notifyStatus(ctx)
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

	p.log.Info("another process serves new clients", "pid", successor.Process.Pid)
	p.supervisor.notify(fmt.Sprintf("MAINPID=%d", successor.Process.Pid))
	stopVIPs(vrrp.ErrDetach)
	return retire(p.proxy, successor, p.supervisor, signals)
}

// retire closes the proxy, and forwards signals to the successor. Under a service manager, which now tracks the
// successor, it returns when the proxy is closed. Otherwise whoever started the daemon knows only this process, so it
// stays until the successor exits.
func retire(p *proxy.Proxy, successor *exec.Cmd, manager *supervisor, signals <-chan os.Signal) error {
	exited := make(chan error, 1)
	go func() { exited <- successor.Wait() }()
	finished := make(chan error, 1)
	go func() { finished <- p.Close() }()
	for {
		select {
		case sig := <-signals:
			successor.Process.Signal(sig)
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
	ours, theirs, err := newReadySocket()
	if err != nil {
		return nil, err
	}
	defer ours.Close()

	successor := successorCommand(program, sockets, state, theirs, p.supervisor)
	err = successor.Start()
	// With this copy closed, this process sees the end of the socket if the successor exits.
	theirs.Close()
	if err != nil {
		return nil, err
	}
	ready := make(chan error, 1)
	go func() {
		err := p.passClients(ours)
		if err != nil {
			err = errors.Join(err, p.proxy.Resume())
		}
		ready <- err
	}()
	if err := awaitReady(successor, ready, p.supervisor, signals); err != nil {
		return nil, err
	}
	return successor, nil
}

// newReadySocket returns both ends of the socket for readyFD.
func newReadySocket() (ours *net.UnixConn, theirs *os.File, err error) {
	file, theirs, err := socketPair("hand-over")
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		theirs.Close()
		return nil, nil, err
	}
	return conn.(*net.UnixConn), theirs, nil
}

// passClients gives the successor the open connections when it requests them, and returns once it serves clients.
func (p *process) passClients(successor *net.UnixConn) error {
	message := make([]byte, 1)
	for {
		successor.SetReadDeadline(time.Now().Add(startTimeout))
		if _, err := io.ReadFull(successor, message); err != nil {
			return fmt.Errorf("it exited or timed out; see its log: %w", err)
		}
		if message[0] != wantsConnections {
			return nil
		}
		began := time.Now()
		count, err := p.proxy.Pass(proxy.Channel{Conn: successor, Timeout: messageTimeout})
		if err != nil {
			return fmt.Errorf("%w; the %d that it had taken are lost", err, count)
		}
		p.log.Info("passed on the open connections", "count", count, "took", time.Since(began).Round(time.Millisecond))
	}
}

// successorCommand returns a command that inherits the arguments, the standard streams and the sockets of this process.
func successorCommand(binary string, sockets proxy.Sockets, state, ready *os.File, manager *supervisor) *exec.Cmd {
	cmd := exec.Command(binary)
	cmd.Args = os.Args
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{AmbientCaps: program.InheritableCapabilities()}

	// The first extra file becomes readyFD, and the others follow from firstSocketFD.
	cmd.ExtraFiles = []*os.File{ready, state}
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
func awaitReady(successor *exec.Cmd, ready <-chan error, manager *supervisor, signals <-chan os.Signal) error {
	watchdog := time.NewTicker(startWatchdogInterval)
	defer watchdog.Stop()

	var stop error
	postponed := map[os.Signal]bool{}
	for {
		select {
		case sig := <-signals:
			if sig == syscall.SIGTERM || sig == os.Interrupt {
				successor.Process.Signal(sig)
				stop = errStopped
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
			exitErr := dismiss(successor, err)
			return errors.Join(stop, err, exitErr)
		}
	}
}

// dismiss kills a successor that has failed. Unless it hangs, it first gets the time to exit and say why.
func dismiss(successor *exec.Cmd, failure error) error {
	grace := exitTimeout
	if errors.Is(failure, os.ErrDeadlineExceeded) {
		grace = 0
	}
	kill := time.AfterFunc(grace, func() { successor.Process.Kill() })
	defer kill.Stop()
	return successor.Wait()
}
