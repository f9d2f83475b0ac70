package daemon

import (
	"os"
	"strings"
	"testing"
	"time"

	"luavs/internal/metrics"
)

func TestProcessMetricsHavePlausibleValuesInBaseUnits(t *testing.T) {
	const openFiles, megabyte = 100, 1 << 20
	for range openFiles {
		file, err := os.Open(os.DevNull)
		must(t, err)
		defer file.Close()
	}
	started := time.Unix(1e9, int64(500*time.Millisecond))

	values := map[string]float64{}
	for _, family := range processMetrics(started) {
		values[family.Name] = family.Samples[0].Value
	}

	if got, want := values["process_start_time_seconds"], 1e9+0.5; got != want {
		t.Errorf("got the start time %v, want %v", got, want)
	}
	if got := values["process_cpu_seconds_total"]; got <= 0 || got >= time.Hour.Seconds() {
		t.Errorf("got %v seconds of CPU time, want more than 0 and less than an hour", got)
	}

	resident, virtual := values["process_resident_memory_bytes"], values["process_virtual_memory_bytes"]
	if resident <= megabyte {
		t.Errorf("got %v bytes of resident memory, want more than a megabyte", resident)
	}
	if virtual <= resident {
		t.Errorf("got %v bytes of virtual memory, want more than the resident %v", virtual, resident)
	}
	if got := values["process_virtual_memory_max_bytes"]; got < virtual {
		t.Errorf("got a limit of %v bytes of virtual memory, want at least the %v in use", got, virtual)
	}

	descriptors := values["process_open_fds"]
	if descriptors <= openFiles {
		t.Errorf("got %v open files, want more than %d", descriptors, openFiles)
	}
	if got := values["process_max_fds"]; got <= descriptors {
		t.Errorf("got a limit of %v open files, want more than the %v in use", got, descriptors)
	}
}

// A policy may have declared such a metric before the daemon had its own, and a scrape must not have the name twice.
func TestAMetricOfAPolicyReplacesTheProcessMetricWithItsName(t *testing.T) {
	custom := metrics.NewRegistry()
	gauge, err := custom.Declare("web.lua", "process_open_fds", "", metrics.Gauge)
	must(t, err)
	must(t, gauge.Change(nil, func(float64) float64 { return 7 }))

	_, text := scrape(t, awkwardStatus(), custom)

	if got := strings.Count(text, "# TYPE process_open_fds "); got != 1 {
		t.Errorf("process_open_fds is declared %d times, want once in:\n%s", got, text)
	}
	expectSample(t, text, `process_open_fds{policy="web.lua"} 7`)
	if !strings.Contains(text, "\nprocess_max_fds ") {
		t.Errorf("process_max_fds is missing, want the other metrics of the process to stay in:\n%s", text)
	}
}
