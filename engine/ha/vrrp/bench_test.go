//go:build soak

package vrrp

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/engine/model/history"
)

const (
	benchInstances = 200
	benchRole      = "LUAVS_BENCH_ROLE" // makes the test binary a daemon or a worker
)

func TestMain(m *testing.M) {
	switch os.Getenv(benchRole) {
	case "daemon":
		runBenchDaemon()
	case "worker":
		Work(os.Stdin, os.Stdout)
	default:
		os.Exit(m.Run())
	}
}

func runBenchDaemon() {
	os.Setenv(benchRole, "worker")
	s := NewSet(Options{
		Log:     slog.New(slog.DiscardHandler),
		History: &history.Log{},
		Saver:   forgetful{},
		Health:  func(context.Context, string) (Health, error) { return Health{}, nil },
		Worker:  func() *exec.Cmd { return exec.Command(os.Args[0]) },
	})
	var all []Spec
	for id := uint8(1); id <= benchInstances; id++ {
		all = append(all, Spec{
			Name:      fmt.Sprint(id),
			ID:        id,
			Interface: "eth0",
			Version:   3,
			Every:     time.Second,
			Lifetime:  10 * time.Second,
			Addresses: []Address{onEth0(fmt.Sprintf("10.1.0.%d/32", id))},
		})
	}
	s.Declare(all)
	s.Run(context.Background())
}

// BenchmarkInstances reports the CPU time of a master and a backup with 200 instances. It needs root and
// keepalived, and no IPVS. `make bench-failover` runs it.
func BenchmarkInstances(b *testing.B) {
	b.Run("luavs", func(b *testing.B) {
		reportCost(b, func() []string { return []string{"env", benchRole + "=daemon", os.Args[0]} })
	})
	b.Run("keepalived", func(b *testing.B) {
		reportCost(b, func() []string { return keepalivedCommand(b) })
	})
}

// keepalivedCommand writes a configuration with the same instances, and returns the command that runs it.
func keepalivedCommand(b *testing.B) []string {
	const instance = `vrrp_instance v%d {
		interface eth0
		virtual_router_id %[1]d
		version 3
		nopreempt
		virtual_ipaddress {
			10.1.0.%[1]d
		}
	}
	`
	var config []byte
	for id := 1; id <= benchInstances; id++ {
		config = fmt.Appendf(config, instance, id)
	}
	path := filepath.Join(b.TempDir(), "keepalived.conf")
	if err := os.WriteFile(path, config, 0o600); err != nil {
		b.Fatal(err)
	}
	return []string{"/usr/sbin/keepalived", "--vrrp", "-n", "-G", "-f", path, "-p", path + ".pid", "-r", path + ".vrrp"}
}

func reportCost(b *testing.B, command func() []string) {
	const settle, span = 10 * time.Second, 30 * time.Second
	hosts := []string{"luavs-master", "luavs-backup"}
	shell(b, `ip netns add luavs-master; ip netns add luavs-backup
		ip -n luavs-master link add eth0 up type veth peer name eth0 netns luavs-backup
		ip -n luavs-backup link set eth0 up
		ip -n luavs-master addr add 10.0.0.2/24 dev eth0
		ip -n luavs-backup addr add 10.0.0.3/24 dev eth0`)
	defer shell(b, "ip netns del luavs-master; ip netns del luavs-backup")
	for _, host := range hosts {
		cmd := exec.Command("ip", append([]string{"netns", "exec", host}, command()...)...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		defer cmd.Wait()
		defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		time.Sleep(settle)
	}
	for b.Loop() {
		before := []time.Duration{cpuTime(b, hosts[0]), cpuTime(b, hosts[1])}
		time.Sleep(span)
		for i, host := range hosts {
			percent := 100 * float64(cpuTime(b, host)-before[i]) / float64(span)
			b.ReportMetric(percent, "%core/"+strings.TrimPrefix(host, "luavs-"))
		}
	}
	held := strings.Count(shell(b, "ip -n luavs-master addr"), "10.1.0.")
	if held != benchInstances {
		b.Errorf("the master has %d addresses, want %d", held, benchInstances)
	}
	b.ReportMetric(0, "ns/op")
}

// cpuTime returns how long the threads in a network namespace have run.
func cpuTime(b *testing.B, host string) (sum time.Duration) {
	threads := shell(b, "for pid in $(ip netns pids "+host+"); do cat /proc/$pid/task/*/schedstat; done")
	for line := range strings.Lines(threads) {
		var ran time.Duration
		fmt.Sscan(line, &ran)
		sum += ran
	}
	return sum
}

func shell(b *testing.B, script string) string {
	out, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		b.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}
