//go:build kernel

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"luavs/cmd/luavs/api"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
)

// daemon is a running luavs.
type daemon struct {
	l      *lab
	cmd    *exec.Cmd
	socket string
	log    string // path of a file, of this launch alone
}

// logged returns what the daemon has logged since it was launched.
func (d *daemon) logged() string {
	text, err := os.ReadFile(d.log)
	if err != nil {
		d.l.t.Fatal(err)
	}
	return string(text)
}

// luavs returns a command that runs luavs: the test binary, see TestMain.
func luavs(args ...string) *exec.Cmd {
	cmd := exec.Command("/proc/self/exe", args...)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	return cmd
}

// run starts a daemon with a policy and the saved state of the last one, and waits until it replies.
func (l *lab) run(policy string, flags ...string) *daemon {
	l.t.Helper()
	socket := filepath.Join(l.dir, "luavs.sock")
	args := append([]string{"run", "--listen", socket, "--state", filepath.Join(l.dir, "state")}, flags...)
	return l.watch(luavs(append(args, policy)...), socket)
}

// luavsOn returns a command that runs luavs on a host.
func luavsOn(host string, args ...string) *exec.Cmd {
	cmd := exec.Command("ip", append([]string{"netns", "exec", host, fmt.Sprintf("/proc/%d/exe", os.Getpid())}, args...)...)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	return cmd
}

// runOn starts a daemon on a host, with a socket and saved state of its own, and waits until it replies.
func (l *lab) runOn(host, policy string) *daemon {
	l.t.Helper()
	socket := filepath.Join(l.dir, host+".sock")
	return l.watch(luavsOn(host, "run", "--listen", socket, "--state", filepath.Join(l.dir, host), policy), socket)
}

// watch starts a daemon, and waits until it replies.
func (l *lab) watch(cmd *exec.Cmd, socket string) *daemon {
	l.t.Helper()
	return (&daemon{l: l, cmd: cmd, socket: socket}).launch()
}

// launch starts the daemon, and waits until it replies.
func (d *daemon) launch() *daemon {
	t := d.l.t
	t.Helper()
	d.l.launches++
	d.log = filepath.Join(d.l.dir, fmt.Sprintf("luavs-%d.log", d.l.launches))
	log, err := os.Create(d.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	resyncs, err := os.Create(d.resyncsFile())
	if err != nil {
		t.Fatal(err)
	}
	defer resyncs.Close()
	d.cmd.Stdout, d.cmd.Stderr = resyncs, log
	d.cmd.Env = append(d.cmd.Environ(), resyncsVariable+"=1")
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	launched := *d // d may be launched again
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s:\n%s", launched.log, launched.logged())
		}
	})
	t.Cleanup(d.end)
	eventually(t, "the daemon answers", func() bool {
		status, err := d.status()
		return err == nil && len(status.Policies) > 0
	})
	return d
}

func (d *daemon) status() (status.Status, error) {
	return api.NewClient(d.socket).Status(context.Background())
}

// services returns the status of all virtual servers. The daemon must reply.
func (d *daemon) services() (all []status.ServiceStatus) {
	d.l.t.Helper()
	status, err := d.status()
	if err != nil {
		d.l.t.Fatal(err)
	}
	for _, policy := range status.Policies {
		all = append(all, policy.Services...)
	}
	return all
}

// service returns the status of the first virtual server.
func (d *daemon) service() status.ServiceStatus {
	d.l.t.Helper()
	return d.services()[0]
}

// hasProblem reports whether the daemon or one of its virtual servers has an open problem.
func (d *daemon) hasProblem(name problem.Name) bool {
	status, _ := d.status() // without a reply, it is empty
	open := status.Open
	for _, policy := range status.Policies {
		for _, service := range policy.Services {
			open = append(open, service.Open...)
		}
	}
	return slices.ContainsFunc(open, func(p problem.Problem) bool { return p.Name == name })
}

// awaitProblem waits until the daemon has an open problem.
func (d *daemon) awaitProblem(name problem.Name) {
	d.l.t.Helper()
	eventually(d.l.t, "the daemon reports "+string(name), func() bool { return d.hasProblem(name) })
}

// order runs a command of luavs against the daemon, and returns its output. The command must succeed. It runs in
// this process: to start another one takes long in User Mode Linux.
func (d *daemon) order(words ...string) string {
	d.l.t.Helper()
	var out servertest.LogText
	if code := run(append([]string{words[0], "--listen", d.socket}, words[1:]...), &out, &out); code != 0 {
		d.l.t.Fatalf("luavs %v: exit code %d\n%s", words, code, out.String())
	}
	return out.String()
}

// end stops the daemon as systemd does, and checks that it succeeds.
func (d *daemon) end() {
	if d.cmd.ProcessState != nil {
		return
	}
	d.cmd.Process.Signal(syscall.SIGTERM)
	if err := d.cmd.Wait(); err != nil {
		d.l.t.Errorf("luavs run, after SIGTERM: %v", err)
	}
}

// restart stops the daemon with a signal, and starts it again.
func (d *daemon) restart(how syscall.Signal) {
	d.l.t.Helper()
	d.die(how)
	d.again()
}

// die stops the daemon with a signal.
func (d *daemon) die(how syscall.Signal) {
	d.cmd.Process.Signal(how)
	d.cmd.Wait()
}

// again starts a stopped daemon with the same arguments.
func (d *daemon) again() {
	d.l.t.Helper()
	d.cmd = luavs(d.cmd.Args[1:]...)
	d.launch()
}
