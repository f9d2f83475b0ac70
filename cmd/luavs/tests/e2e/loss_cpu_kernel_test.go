//go:build kernel

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A cpuMeter measures the work of all processors of the machine since it was started.
type cpuMeter struct{ up, idle float64 } // seconds

func startCPUMeter() (m cpuMeter) {
	text, _ := os.ReadFile("/proc/uptime")
	fmt.Sscan(string(text), &m.up, &m.idle)
	return m
}

// cores returns how many processors were busy on average.
func (m cpuMeter) cores() float64 {
	now := startCPUMeter()
	return float64(runtime.NumCPU()) - (now.idle-m.idle)/(now.up-m.up)
}

// keepBusy fills up the processors to 90% until the test ends. Its work comes in bursts of random length and goes
// before that of the daemon, as the forwarding of packets does.
func keepBusy(t *testing.T, seed uint64) {
	const busyShare = 0.9
	wanted := busyShare * float64(runtime.NumCPU())
	meter := startCPUMeter()
	var running sync.WaitGroup
	t.Cleanup(func() {
		running.Wait()
		t.Logf("%.2f of %d processors were busy", meter.cores(), runtime.NumCPU())
	})
	for cpu := range runtime.NumCPU() {
		random := rand.New(rand.NewPCG(seed, uint64(cpu)))
		running.Go(func() {
			if err := workInBursts(t.Context(), random, func() bool { return meter.cores() < wanted }); err != nil {
				t.Error(err)
			}
		})
	}
}

func workInBursts(ctx context.Context, random *rand.Rand, isNeeded func() bool) error {
	const (
		highestPriority = -20
		meanBurst       = 50 * time.Millisecond
		rest            = 20 * time.Millisecond
	)
	runtime.LockOSThread() // the thread ends with the goroutine, and its priority with it
	if err := unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), highestPriority); err != nil {
		return fmt.Errorf("raising the priority of a thread: %w", err)
	}
	for ctx.Err() == nil {
		time.Sleep(rest)
		if isNeeded() {
			end := time.Now().Add(time.Duration(random.ExpFloat64() * float64(meanBurst)))
			for time.Now().Before(end) {
			}
		}
	}
	return nil
}
