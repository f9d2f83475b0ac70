//go:build soak

package sitebench

import (
	"bytes"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

var program = flag.String("program", "", "the absolute path of the luavs to measure")

// TestMain accepts the TCP checks of all servers. make bench-site runs it in a network namespace.
func TestMain(m *testing.M) {
	flag.Parse()
	if *program == "" {
		return
	}
	l, err := net.Listen("tcp", ":8080")
	if err != nil {
		panic(err)
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			c.Close()
		}
	}()
	m.Run()
}

// row prints a line of the results.
func row(format string, values ...any) { fmt.Printf("| "+format+" |\n", values...) }

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }

// medians measures in turns, so that a change in the machine's speed affects all alike.
func medians(rounds int, measures ...func() float64) []float64 {
	all := make([][]float64, len(measures))
	for range rounds {
		for i, measure := range measures {
			all[i] = append(all[i], measure())
		}
	}
	var middle []float64
	for _, results := range all {
		slices.Sort(results)
		middle = append(middle, results[rounds/2])
	}
	return middle
}

func write(b *testing.B, path, text string) string {
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
	return path
}

func tempFile(b *testing.B, name, text string) string {
	return write(b, filepath.Join(b.TempDir(), name), text)
}

// run runs a command, and returns its output and its CPU time in milliseconds.
func run(b *testing.B, args ...string) (string, float64) {
	var complaints bytes.Buffer
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		b.Fatalf("%v: %v\n%.500s%.500s", args, err, out, &complaints)
	}
	return string(out), milliseconds(cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime())
}

// timeOf returns a function that measures a command.
func timeOf(b *testing.B, args ...string) func() float64 {
	return func() float64 {
		_, took := run(b, args...)
		return took
	}
}

// A process is a running daemon, with its children.
type process struct {
	*testing.B
	cmd    *exec.Cmd
	log    string
	socket string // empty unless it is LuaVS
}

func start(b *testing.B, args ...string) *process {
	p := &process{B: b, cmd: exec.Command(args[0], args[1:]...), log: filepath.Join(b.TempDir(), "log")}
	log, err := os.Create(p.log)
	if err != nil {
		b.Fatal(err)
	}
	defer log.Close()
	p.cmd.Stdout, p.cmd.Stderr = log, log
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(p.stop)
	return p
}

// startLuaVS starts a daemon. The wrapper is a command such as nsenter, or nil.
func startLuaVS(b *testing.B, wrapper []string, policy string, flags ...string) *process {
	dir, err := os.MkdirTemp("", "site") // The path of a socket must be short.
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "sock")
	p := start(b, slices.Concat(wrapper, []string{*program, "run", "--listen", socket, "--state", dir}, flags, []string{policy})...)
	p.socket = socket
	return p
}

// startInMemory starts a daemon with a simulated kernel, which reloads only on request.
func startInMemory(b *testing.B, policy string) *process {
	return startLuaVS(b, nil, policy, "--dataplane", "memory", "--watch=false", allowVIPs)
}

func (p *process) stop() {
	if p.cmd.ProcessState == nil {
		syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
		p.cmd.Wait()
	}
}

func (p *process) awaitLog(text string) {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		log, _ := os.ReadFile(p.log)
		if bytes.Contains(log, []byte(text)) {
			return
		}
		if time.Now().After(deadline) {
			p.Fatalf("%v has not logged %q:\n%.1000s", p.cmd.Args, text, log)
		}
	}
}

// awaitFirstChecks waits until LuaVS has started, and returns its CPU time so far.
func (p *process) awaitFirstChecks() float64 {
	const spread = 2 * time.Second
	p.awaitLog("running")
	time.Sleep(spread)
	return p.settle()
}

// settle waits until the process has finished its present work, and returns its CPU time so far.
func (p *process) settle() float64 {
	const pause, idleShare, limit = 200 * time.Millisecond, 0.05, 20 * time.Second
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); {
		before := p.cpu()
		time.Sleep(pause)
		if p.cpu()-before < idleShare*milliseconds(pause) {
			break
		}
	}
	return p.cpu()
}

// cost returns the CPU time that a command of LuaVS takes in the daemon and in the client.
func (p *process) cost(command string, args ...string) float64 {
	before := p.cpu()
	_, client := run(p.B, append([]string{*program, command, "--listen", p.socket}, args...)...)
	return p.settle() - before + client
}

// family returns the IDs of the process and of its children.
func (p *process) family() []int {
	ids := []int{p.cmd.Process.Pid}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", ids[0]))
	for _, list := range lists {
		text, _ := os.ReadFile(list)
		for word := range strings.FieldsSeq(string(text)) {
			ids = append(ids, 0)
			fmt.Sscan(word, &ids[len(ids)-1])
		}
	}
	return ids
}

// cpu returns the CPU time so far, in milliseconds.
func (p *process) cpu() (total float64) {
	for _, id := range p.family() {
		const schedulerClock = 2 // as in clock_getcpuclockid(3)
		var used unix.Timespec
		if err := unix.ClockGettime(int32(^id<<3|schedulerClock), &used); err != nil {
			p.Fatal(p.cmd.Args, err)
		}
		total += milliseconds(time.Duration(used.Nano()))
	}
	return total
}

// megabytes returns a field of /proc/PID/status, such as RssAnon.
func (p *process) megabytes(field string) (total float64) {
	for _, id := range p.family() {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", id))
		_, rest, _ := strings.Cut(string(text), field+":")
		var kilobytes float64
		fmt.Sscan(rest, &kilobytes)
		total += kilobytes / 1024
	}
	return total
}
