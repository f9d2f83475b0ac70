package cli

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// serveTwoServers runs an engine with the servers a and b, and returns its socket. The check of a fails while
// broken is set.
func serveTwoServers(t *testing.T, broken *atomic.Bool) (socket string) {
	probe := checks.Func(func(context.Context, checks.Target) checks.Result {
		if broken.Load() {
			return checks.Result{Outcome: checks.Fail, Reason: "status 500"}
		}
		return checks.Result{Outcome: checks.Pass}
	})
	check := engine.Check{ID: "probe", Probe: probe, Schedule: engine.Every(time.Second), Timeout: time.Minute, Limits: engine.Limits{Rise: 1, Fall: 1}}
	web := engine.Service{Name: "web", Spec: ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "rr"}, Servers: []engine.Server{
		{Name: "a", Destination: tabletest.Dest("1=1"), Checks: []engine.Check{check}}, {Name: "b", Destination: tabletest.Dest("2=1")},
	}}
	socket = filepath.Join(t.TempDir(), "s")
	listener, err := admin.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	e := engine.New(ipvs.NewMemory(), slog.New(slog.DiscardHandler))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { e.Run(t.Context()) })
	running.Go(func() { (&admin.Server{Status: e.Status, Order: e.Order}).Serve(t.Context(), listener) })
	if err := e.Load(t.Context(), engine.Config{Name: "web", Services: []engine.Service{web}}); err != nil {
		t.Fatal(err)
	}
	first := engine.Ordered{Service: web.Spec.ServiceKey.String(), Server: tabletest.RIP(1).String()}
	if err := waitInRotation(t.Context(), admin.NewClient(socket), first); err != nil {
		t.Fatal(err)
	}
	return socket
}

func TestCommandsOfADeploy(t *testing.T) {
	var broken atomic.Bool
	socket := serveTwoServers(t, &broken)
	want := func(line string, code int, stderr string) {
		t.Helper()
		var out, errs bytes.Buffer
		got := Main(append(strings.Fields(line), "--listen", socket), Env{Out: &out, Err: &errs})
		if got != code || !strings.Contains(errs.String(), stderr) || stderr == "" && errs.Len() > 0 {
			t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", line, got, code, stderr, &out, &errs)
		}
	}
	want("drain", 2, "no server given")
	want("drain a --keep half", 2, "want a number of servers")
	want("drain --tag rack", 2, "want KEY=VALUE")
	want("resume a --owner=", 2, "want a name")
	want("drain --tag rack=a", 1, "no server has the tags rack=a")
	want("drain a b --keep 0 --wait", 0, "warning: this takes the last healthy server")
	want("resume a b --wait", 0, "")
	want("drain a b --keep 1", 1, "drain: refused: ")
	want("drain a --keep 50% --owner deploy --for 2h --timeout 1m", 0, "")
	want("maintenance a --why disk", 0, "")
	want("resume a --owner deploy --wait", 1, "it is kept out by operator (disk)")
	broken.Store(true)
	want("resume a --timeout 1ms", 1, "timed out; it")
}

func TestAWaitThatLosesTheDaemonNamesItsServer(t *testing.T) {
	client := admin.NewClient(filepath.Join(t.TempDir(), "gone"))
	for _, wait := range []serverWait{waitRemoved, waitClusterDrained, waitInRotation} {
		err := wait(t.Context(), client, engine.Ordered{Server: "192.168.0.1:80", Service: "tcp 10.0.0.1:80"})
		if err == nil || !strings.HasPrefix(err.Error(), "192.168.0.1:80 in tcp 10.0.0.1:80: stopped waiting: no luavs answers") {
			t.Errorf("got %v", err)
		}
	}
}

func TestAWaitOutlastsARestart(t *testing.T) {
	server := engine.Ordered{Server: "192.168.0.1:80", Service: "tcp 10.0.0.1:80"}
	serving := engine.ServiceStatus{
		Service: server.Service, Settled: true,
		Servers: []engine.ServerStatus{{Addr: server.Server, State: engine.StateUp}},
		Members: []engine.MemberStatus{{Addr: server.Server, Weight: 1}},
	}
	var polls atomic.Int32
	status := func(context.Context) (engine.Status, error) {
		switch polls.Add(1) {
		case 1:
			return engine.Status{}, errors.New("stopping")
		case 2:
			return engine.Status{}, nil // it has not loaded its policies yet
		}
		return engine.Status{Policies: []engine.PolicyStatus{{Services: []engine.ServiceStatus{serving}}}}, nil
	}
	o := markOptions{orderOptions: &orderOptions{socket: filepath.Join(t.TempDir(), "s")}, wait: true}
	listener, err := admin.Listen(o.socket)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { (&admin.Server{Status: status}).Serve(t.Context(), listener) })

	var out bytes.Buffer
	err = o.waitForAll([]engine.Ordered{server}, Env{Out: &out, Err: &out}, waitInRotation, "is in")
	if want := "waiting for the daemon\n192.168.0.1:80 is in tcp 10.0.0.1:80\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

func TestWhatAResumeWaitsFor(t *testing.T) {
	const addr = "192.168.0.1:80"
	serving := engine.ServiceStatus{Members: []engine.MemberStatus{{Addr: addr, Weight: 1}}}
	rejected := serving
	rejected.Differs, rejected.Problem = []string{"+ tcp 10.0.0.1:80 -> " + addr + " nat"}, "no memory"
	up := engine.ServerStatus{Addr: addr, State: engine.StateUp}
	for _, tt := range []struct {
		service engine.ServiceStatus
		server  engine.ServerStatus
		want    string
	}{
		{serving, up, ""},
		{engine.ServiceStatus{Monitor: true}, up, ""},
		{serving, engine.ServerStatus{Addr: addr, State: engine.StateDown, Reason: "status 500"}, "it is down: status 500"},
		{engine.ServiceStatus{}, engine.ServerStatus{Addr: addr, State: engine.StateUp, Standby: true}, "it is up, but the policy gives it no clients"},
		{serving, engine.ServerStatus{Addr: addr, Checks: []engine.CheckStatus{{Runs: 1, Outcome: "pass"}}}, "its health checks have no new result yet"},
		{serving, engine.ServerStatus{Addr: addr, Checks: []engine.CheckStatus{{Runs: 2, Outcome: "fail", Reason: "refused"}}}, "its health check has not passed: refused"},
		{engine.ServiceStatus{}, up, "it is up, but has no weight in the IPVS table"},
		{rejected, up, "it is up, but the kernel has rejected the change: no memory"},
		{engine.ServiceStatus{}, engine.ServerStatus{}, "it is no longer a server of this virtual server"},
	} {
		if got, err := inRotation(tt.service, tt.server); got != tt.want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, tt.want)
		}
	}
}
