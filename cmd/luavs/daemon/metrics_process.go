package daemon

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"luavs/internal/metrics"
)

// processMetrics returns the series that Prometheus defines for every process. As in its client libraries, a value
// that cannot be read is left out: the scrape of a daemon that has run out of descriptors must still succeed.
func processMetrics(started time.Time) []metrics.Family {
	startTime := gauge("process_start_time_seconds", "When the process started, in Unix time.", unixSeconds(started))
	return slices.Concat(
		[]metrics.Family{startTime},
		cpuMetrics(),
		memoryMetrics(),
		descriptorMetrics(),
		limitMetrics("process_max_fds", "Limit of open file descriptors.", syscall.RLIMIT_NOFILE),
		limitMetrics("process_virtual_memory_max_bytes", "Limit of virtual memory.", syscall.RLIMIT_AS),
	)
}

func cpuMetrics() []metrics.Family {
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	if err != nil {
		return nil
	}
	cpu := newCounter("process_cpu_seconds_total", "CPU time of the daemon, without its VRRP worker and programs.")
	cpu.Add(time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds())
	return []metrics.Family{cpu}
}

func memoryMetrics() []metrics.Family {
	statm, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return nil
	}
	var virtualPages, residentPages float64
	_, err = fmt.Sscan(string(statm), &virtualPages, &residentPages)
	if err != nil {
		return nil
	}
	pageSize := float64(os.Getpagesize())
	return []metrics.Family{
		gauge("process_resident_memory_bytes", "Resident memory of the process.", residentPages*pageSize),
		gauge("process_virtual_memory_bytes", "Virtual memory of the process.", virtualPages*pageSize),
	}
}

func descriptorMetrics() []metrics.Family {
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return nil
	}
	return []metrics.Family{gauge("process_open_fds", "Open file descriptors.", float64(len(open)))}
}

func limitMetrics(name, help string, resource int) []metrics.Family {
	var limit syscall.Rlimit
	err := syscall.Getrlimit(resource, &limit)
	if err != nil {
		return nil
	}
	return []metrics.Family{gauge(name, help, float64(limit.Cur))}
}

// withoutNamesOf returns families without those whose names also occur in custom, the metrics that policies define.
// Policies may use these names, and Prometheus rejects a scrape that declares a name twice.
func withoutNamesOf(custom, families []metrics.Family) []metrics.Family {
	return slices.DeleteFunc(families, func(f metrics.Family) bool {
		return slices.ContainsFunc(custom, func(c metrics.Family) bool { return c.Name == f.Name })
	})
}
