package e2e

import (
	"io"
	"sync"
	"time"

	"luavs/cmd/luavs/cli"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/host"
)

// resyncsVariable is the environment variable that makes a daemon of a test report its resyncs.
const resyncsVariable = "LUAVS_TEST_RESYNCS"

// resyncReporter is a kernel that writes a byte for each resync. That is the only sign of life of a daemon that
// has nothing to do, and a test needs one to show that something does not happen.
type resyncReporter struct {
	*ipvs.Client // and not an interface, which would hide the optional methods of a kernel
	out          io.Writer

	mu       sync.Mutex
	reported time.Time
}

// reportResyncs makes the kernel of a command report to its standard output, which a daemon does not use.
func reportResyncs(env *cli.Env) {
	open, out := env.OpenKernel, env.Out
	env.OpenKernel = func() (host.Kernel, func() error, error) {
		kernel, end, err := open()
		if err != nil {
			return nil, nil, err
		}
		return &resyncReporter{Client: kernel.(*ipvs.Client), out: out}, end, nil
	}
}

// Table reports at most one reading in each interval, because drains, reloads and check paths cause further ones.
func (k *resyncReporter) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	const shortestInterval = plan.ResyncEvery * 9 / 10 // the previous resync may have been late
	k.mu.Lock()
	if time.Since(k.reported) >= shortestInterval {
		k.reported = time.Now()
		k.out.Write([]byte("."))
	}
	k.mu.Unlock()
	return k.Client.Table(keys...)
}
