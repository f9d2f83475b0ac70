//go:build soak

package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
)

// A site has virtual servers with five servers each, and a daemon with a simulated kernel.
type site struct {
	*testing.B
	dir, socket string
	daemon      *exec.Cmd
}

// BenchmarkScale measures whole commands on large sites. make bench-scale runs it in a network namespace.
func BenchmarkScale(b *testing.B) {
	l, err := net.Listen("tcp", ":8080")
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			c.Close()
		}
	}()
	for _, size := range []struct{ services, files int }{{1000, 1}, {1000, 1000}, {10_000, 1}} {
		b.Run(fmt.Sprintf("%d-in-%d", size.services, size.files), func(b *testing.B) {
			s := &site{B: b, dir: b.TempDir(), socket: filepath.Join(b.TempDir(), "sock")}
			s.write(size.services, size.files)
			s.time("check", "check", s.dir)
			s.start(size.services)
			s.time("status", "status", "--listen", s.socket)
			s.watch("scrape", "status", "--metrics", "--listen", s.socket)
			s.watch("reload", "reload", "--listen", s.socket)
			b.ReportMetric(0, "ns/op")
		})
	}
}

func (s *site) write(services, files int) {
	texts := make([][]byte, files)
	for i := range services {
		text := fmt.Appendf(texts[i%files], "virtual_server '10.%d.%d.1:80' { check = check.tcp { every = '1m', timeout = '10s' },\n", i/250, i%250)
		for n := range 5 {
			text = fmt.Appendf(text, "real_server '127.%d.%d.%d:8080',\n", 1+i/250, i%250, 1+n)
		}
		texts[i%files] = append(text, "}\n"...)
	}
	const mostWrittenOut = 1000 // more virtual servers exceed the limit on the values in one function
	if services/files > mostWrittenOut {
		texts[0] = fmt.Appendf(nil, `local tcp = check.tcp { every = "1m", timeout = "10s" }
			for i = 0, %d do
			  local farm, net = { check = tcp }, math.floor(i / 250)
			  for n = 1, 5 do farm[n] = real_server(("127.%%d.%%d.%%d:8080"):format(1 + net, i %% 250, n)) end
			  virtual_server(("10.%%d.%%d.1:80"):format(net, i %% 250))(farm)
			end`, services-1)
	}
	for i, text := range texts {
		if err := os.WriteFile(fmt.Sprintf("%s/%d.lua", s.dir, i), text, 0o600); err != nil {
			s.Fatal(err)
		}
	}
}

func (s *site) command(args ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	return cmd
}

// time reports the best of three runs of a command.
func (s *site) time(name string, args ...string) {
	best := time.Hour
	for range 3 {
		began := time.Now()
		if err := s.command(args...).Run(); err != nil {
			s.Fatal(args, err)
		}
		best = min(best, time.Since(began))
	}
	s.ReportMetric(float64(best.Milliseconds()), "ms/"+name)
}

// start reports the median of five starts, and leaves the last daemon running.
func (s *site) start(services int) {
	stop := func() { s.daemon.Process.Kill(); s.daemon.Wait() }
	var began time.Time
	await := func(pause time.Duration, so func(assess.Totals) bool) float64 {
		for v := (summary.View{}); !so(v.Summary.Totals); time.Sleep(pause) {
			v, _ = api.NewClient(s.socket).View(s.Context(), summary.Query{Limit: 1})
		}
		return float64(time.Since(began).Milliseconds())
	}
	active := make([]float64, 5)
	for i := range active {
		if i > 0 {
			stop()
		}
		s.daemon, began = s.command("run", "--dataplane=memory", "--listen", s.socket, s.dir), time.Now()
		if err := s.daemon.Start(); err != nil {
			s.Fatal(err)
		}
		active[i] = await(5*time.Millisecond, func(t assess.Totals) bool { return t.Servers == 5*services })
	}
	s.Cleanup(stop)
	slices.Sort(active)
	s.ReportMetric(active[len(active)/2], "ms/active")
	s.ReportMetric(await(100*time.Millisecond, func(t assess.Totals) bool { return t.Up == 5*services }), "ms/all-up")
	time.Sleep(12 * time.Second) // it gives back the memory of its start
	s.ReportMetric(s.memory("VmRSS:"), "MB/rest")
}

// watch reports the peak of memory during a command, and how long a small request to a loop took at most.
func (s *site) watch(name string, args ...string) {
	os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", s.daemon.Process.Pid), []byte("5"), 0)
	done, longest := make(chan error, 1), time.Duration(0)
	go func() { done <- s.command(args...).Run() }()
	for tick := time.Tick(20 * time.Millisecond); len(done) == 0; <-tick {
		began := time.Now()
		if _, err := api.NewClient(s.socket).Command(s.Context(), request.Command{Do: "weight", Server: "127.1.0.1:8080", Service: "10.0.0.1:80", Weight: new(1)}); err != nil {
			s.Fatal(err)
		}
		longest = max(longest, time.Since(began))
	}
	if err := <-done; err != nil {
		s.Fatal(args, err)
	}
	s.ReportMetric(s.memory("VmHWM:"), "MB/"+name)
	s.ReportMetric(float64(longest.Milliseconds()), "ms/order-in-"+name)
}

func (s *site) memory(field string) (megabytes float64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.daemon.Process.Pid))
	_, rest, _ := strings.Cut(string(text), field)
	fmt.Sscan(rest, &megabytes)
	return megabytes / 1024
}
