package daemon

import (
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"

	"luavs/checks/program"
	"luavs/engine/ha/vrrp"
)

// WorkerCommand is the argument with which the daemon starts its VRRP worker process.
const WorkerCommand = "vrrp-worker"

// vrrpWorker returns the value of [vrrp.Options.Worker]. A daemon that may not change the addresses of the machine
// gets no worker process.
func vrrpWorker(c Config) func() *exec.Cmd {
	if !c.changesMachine() {
		return nil
	}
	return func() *exec.Cmd {
		return &exec.Cmd{
			Path:        "/proc/self/exe",
			Args:        []string{"luavs", WorkerCommand},
			Stderr:      os.Stderr,
			SysProcAttr: &syscall.SysProcAttr{AmbientCaps: program.InheritableCapabilities()},
		}
	}
}

// RunWorker runs the VRRP worker process until the daemon closes its input.
func RunWorker(in io.Reader, out io.Writer) error {
	// A signal may go to the whole process group, but the worker must keep running until the daemon has released the
	// VIPs. Nor must a report to a dead daemon end it, because it may have to release them in the daemon's place.
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	// The worker has little to do, and Go would wake a second thread for each packet and timer.
	runtime.GOMAXPROCS(1)
	return vrrp.Work(in, out)
}
