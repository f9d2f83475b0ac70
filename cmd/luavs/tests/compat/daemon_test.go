package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
)

// A runningDaemon is a luavs run over a simulated kernel.
type runningDaemon struct {
	t      *testing.T
	socket string
	log    bytes.Buffer
	cmd    *exec.Cmd
}

// start starts a daemon with the policy and the state of a release.
func start(t *testing.T, dir, folder string, flags ...string) *runningDaemon {
	return startProgram(t, luavs, dir, folder, flags...)
}

// daemonCommand returns the command line of a daemon.
func daemonCommand(program, dir, folder, socket string, flags ...string) *exec.Cmd {
	cmd := exec.Command(program, "run", "--dataplane", "memory", "--state", folder, "--listen", socket,
		"--allow-address", "10.0.0.1", "site.lua")
	cmd.Args = append(cmd.Args, flags...)
	cmd.Dir = dir // values belong to the path of a policy as it was given
	return cmd
}

// startProgram is [start] for the program of any release.
func startProgram(t *testing.T, program, dir, folder string, flags ...string) *runningDaemon {
	d := &runningDaemon{t: t, socket: filepath.Join(t.TempDir(), "d.sock")}
	d.cmd = daemonCommand(program, dir, folder, d.socket, flags...)
	d.cmd.Stderr = &d.log
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.stop)
	return d
}

func (d *runningDaemon) stop() {
	if d.cmd.ProcessState != nil {
		return
	}
	d.cmd.Process.Signal(syscall.SIGTERM)
	if err := d.cmd.Wait(); err != nil {
		d.t.Errorf("luavs run: %v\n%s", err, &d.log)
	}
}

// run returns what a command to the daemon prints.
func (d *runningDaemon) run(args ...string) string {
	d.t.Helper()
	return run(d.t, append(args, "--listen", d.socket)...)
}

// order sends a command as JSON, for the fields that the command line lacks.
func (d *runningDaemon) order(body string) {
	d.t.Helper()
	status, reply, err := apiRequest{addr: d.socket, method: http.MethodPost, path: "/v1/order", body: body}.send()
	if status != http.StatusOK {
		d.t.Fatalf("the command %s got status %d, %v: %s", body, status, err, reply)
	}
}

// until waits until the JSON status of the daemon has a text.
func (d *runningDaemon) until(text string) {
	d.t.Helper()
	servertest.Await(d.t, prints(regexp.QuoteMeta(text), "status", "--json", "--listen", d.socket))
}

// untilPrints waits until the status of the daemon, as people read it, matches a pattern.
func (d *runningDaemon) untilPrints(pattern string) {
	d.t.Helper()
	servertest.Await(d.t, prints(pattern, "status", "--listen", d.socket))
}

// prints returns the condition that a command of luavs succeeds and its output matches a pattern.
func prints(pattern string, args ...string) func() error {
	return func() error {
		out, err := exec.Command(luavs, args...).CombinedOutput()
		if err != nil || !regexp.MustCompile(pattern).Match(out) {
			return fmt.Errorf("luavs %s does not print %s:\n%s", strings.Join(args, " "), pattern, out)
		}
		return nil
	}
}

func (d *runningDaemon) status() (current status.Status) {
	err := json.Unmarshal([]byte(d.run("status", "--json")), &current)
	if err != nil {
		d.t.Fatal(err)
	}
	return current
}

// servers returns the status of all servers, by address.
func (d *runningDaemon) servers() map[string]status.ServerStatus {
	servers := map[string]status.ServerStatus{}
	for _, service := range d.status().Policies[0].Services {
		for _, server := range service.Servers {
			servers[server.Addr] = server
		}
	}
	return servers
}
