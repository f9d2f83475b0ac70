//go:build kernel

package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// BenchmarkKernelReload changes one weight in a long configuration, sends SIGHUP, and waits until the
// kernel has the new weight: with LuaVS and 2,000 and 1,000 services, and with keepalived and 1,000.
// Each service has 5 servers, which are up and checked over TCP once a minute. It reports the median
// and the longest time, the time of the start, and the processor time at rest, which is right only
// on a machine that does nothing else.
// `make bench-reload` runs it.
func BenchmarkKernelReload(b *testing.B) {
	for _, run := range []struct {
		name     string
		services int
		checked  bool
		start    func(b *testing.B, f *longFarm) *exec.Cmd
	}{
		{"luavs-2000", 2000, false, startLuavsFarm},
		{"luavs-1000", 1000, false, startLuavsFarm},
		{"keepalived-1000", 1000, false, startKeepalivedFarm},
		{"luavs-1000-checked", 1000, true, startLuavsFarm},
	} {
		b.Run(run.name, func(b *testing.B) {
			for b.Loop() {
				reportReloads(b, &longFarm{services: run.services, checked: run.checked}, run.start)
			}
		})
	}
}

const (
	farmEach    = 5 // servers of a service
	farmReloads = 7 // measured
)

// longFarm is a long configuration.
type longFarm struct {
	dir      string
	services int
	checked  bool // servers enter only after their first checks, as by default in LuaVS and not in keepalived
	port     int  // of each server
	changed  int  // the service whose first server has another weight
	weight   int  // that weight
	write    func(f *longFarm)
}

func reportReloads(b *testing.B, f *longFarm, start func(b *testing.B, f *longFarm) *exec.Cmd) {
	ipvstest.Namespace(b)
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		b.Fatalf("ip link set lo up: %v\n%s", err, out)
	}
	f.dir, f.port, f.weight = b.TempDir(), listenOnAll(b), 1
	cmd := start(b, f)
	started := time.Now()
	defer func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
	}()
	kernel, err := ipvs.Dial()
	if err != nil {
		b.Fatal(err)
	}
	defer kernel.Close()
	complete := time.Now()
	for i := range f.services { // to read the whole table again and again would slow the start down
		f.changed = f.services - 1 - i
		if f.await(b, kernel, time.Minute) {
			complete = time.Now()
		}
	}
	b.ReportMetric(ms(complete.Sub(started)), "ms/start")
	b.ReportMetric(0, "ns/op")
	awaitFarm(b, kernel, f)
	if f.checked {
		return
	}
	time.Sleep(time.Minute)
	busy := busyMinute()
	took := make([]time.Duration, farmReloads)
	for i := range took {
		f.changed, f.weight = (i*131)%f.services, 2+i
		f.write(f)
		began := time.Now()
		cmd.Process.Signal(syscall.SIGHUP)
		f.await(b, kernel, 30*time.Second)
		took[i] = time.Since(began)
		time.Sleep(3 * time.Second) // what goes on behind it is not the next one's
	}
	syscall.Kill(-cmd.Process.Pid, syscall.SIGSTOP) // the kernel has work of its own with the table
	b.ReportMetric(ms(busy-busyMinute()), "ms-cpu/minute")
	syscall.Kill(-cmd.Process.Pid, syscall.SIGCONT)
	slices.Sort(took)
	b.ReportMetric(ms(took[len(took)/2]), "ms/reload")
	b.ReportMetric(ms(took[len(took)-1]), "ms-longest")
}

// busyMinute waits for a minute, and returns how long the machine has worked in it. User Mode Linux knows the
// time of a process only in ticks, which are wrong by a factor of ten if it wakes in step with them.
func busyMinute() time.Duration {
	meter := startCPUMeter()
	time.Sleep(time.Minute)
	return time.Duration(meter.cores() * float64(time.Minute))
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// listenOnAll listens at one port of every address, and returns the port. Connections stay in its queue, so
// that the servers cost nothing.
func listenOnAll(b *testing.B) int {
	const queue = 65535
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{Port: 80})
	if err = cmp.Or(err, os.WriteFile("/proc/sys/net/core/somaxconn", fmt.Append(nil, queue), 0)); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { l.Close() })
	raw, _ := l.SyscallConn()
	raw.Control(func(fd uintptr) { syscall.Listen(int(fd), queue) })
	return l.Addr().(*net.TCPAddr).Port
}

func (f *longFarm) vip(i int) string { return fmt.Sprintf("10.%d.%d.1", i/250, i%250) }

func (f *longFarm) server(i, n int) string { return fmt.Sprintf("127.%d.%d.%d", 1+i/250, i%250, n+1) }

func (f *longFarm) weightOf(i, n int) int {
	if i == f.changed && n == 0 {
		return f.weight
	}
	return 1
}

// put replaces a configuration file, as an editor does.
func (f *longFarm) put(b *testing.B, path, text string) {
	b.Helper()
	if err := cmp.Or(os.WriteFile(path+"~", []byte(text), 0o644), os.Rename(path+"~", path)); err != nil {
		b.Fatal(err)
	}
}

// policy returns a policy that reads its servers from a file beside it, as is usual for so many
// services.
func (f *longFarm) policy(b *testing.B) string {
	text, err := os.ReadFile("../../../../luaapi/policy/testdata/long/policy.lua")
	if err != nil {
		b.Fatal(err)
	}
	return strings.Replace(string(text), `"1h"`, `"1m"`+map[bool]string{false: `, initial = "up"`}[f.checked], 1)
}

func startLuavsFarm(b *testing.B, f *longFarm) *exec.Cmd {
	path := filepath.Join(f.dir, "policy.lua")
	f.put(b, path, f.policy(b))
	f.write = func(f *longFarm) {
		var text strings.Builder
		for i := range f.services {
			for n := range farmEach {
				fmt.Fprintf(&text, "%s:80,%s:%d,%d\n", f.vip(i), f.server(i, n), f.port, f.weightOf(i, n))
			}
		}
		f.put(b, filepath.Join(f.dir, "farm.csv"), "vip,addr,weight\n"+text.String())
	}
	f.write(f)
	cmd := luavs("run", "--listen", filepath.Join(f.dir, "sock"), "--state", filepath.Join(f.dir, "state"), path)
	return f.start(b, cmd)
}

func startKeepalivedFarm(b *testing.B, f *longFarm) *exec.Cmd {
	path := filepath.Join(f.dir, "keepalived.conf")
	f.write = func(f *longFarm) {
		var text strings.Builder
		for i := range f.services {
			fmt.Fprintf(&text, "virtual_server %s 80 {\n delay_loop 60\n lb_algo wrr\n lb_kind NAT\n protocol TCP\n", f.vip(i))
			for n := range farmEach {
				fmt.Fprintf(&text, " real_server %s %d {\n  weight %d\n  TCP_CHECK {\n   connect_timeout 1\n  }\n }\n", f.server(i, n), f.port, f.weightOf(i, n))
			}
			text.WriteString("}\n")
		}
		f.put(b, path, text.String())
	}
	f.write(f)
	return f.start(b, keepalived(path))
}

func (f *longFarm) start(b *testing.B, cmd *exec.Cmd) *exec.Cmd {
	log, err := os.Create(filepath.Join(f.dir, "log"))
	if err != nil {
		b.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		b.Fatalf("%s: %v", cmd.Path, err)
	}
	return cmd
}

// awaitFarm waits until the kernel has all services, and all checks have run.
func awaitFarm(b *testing.B, kernel *ipvs.Client, f *longFarm) {
	b.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		table, err := kernel.Table()
		destinations := 0
		for _, e := range table {
			destinations += len(e.Destinations)
		}
		if err == nil && len(table) == f.services && destinations == f.services*farmEach {
			break
		}
		if time.Now().After(deadline) {
			log, _ := os.ReadFile(filepath.Join(f.dir, "log"))
			b.Fatalf("%d services, %d destinations, %v\n%s", len(table), destinations, err, log[:min(len(log), 4000)])
		}
	}
}

// await waits until the kernel has the changed weight.
func (f *longFarm) await(b *testing.B, kernel *ipvs.Client, within time.Duration) (waited bool) {
	b.Helper()
	key := ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(netip.MustParseAddr(f.vip(f.changed)), 80))
	addr := netip.AddrPortFrom(netip.MustParseAddr(f.server(f.changed, 0)), uint16(f.port))
	deadline := time.Now().Add(within)
	for tick := time.Tick(5 * time.Millisecond); ; <-tick {
		destinations, err := kernel.Destinations(key)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			b.Fatal(err)
		}
		for _, d := range destinations {
			if d.Addr == addr && d.Weight == f.weight && len(destinations) == farmEach {
				return waited
			}
		}
		waited = true
		if time.Now().After(deadline) {
			log, _ := os.ReadFile(filepath.Join(f.dir, "log"))
			b.Fatalf("no weight %d within %v\n%s", f.weight, within, log[max(0, len(log)-4000):])
		}
	}
}
