package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/await"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// serveTwoServers runs an engine with the servers a and b, and returns its socket. The check of a fails while
// broken is set.
func serveTwoServers(t *testing.T, broken *atomic.Bool) (socket string) {
	probe := check.Func(func(context.Context, check.Target) check.Result {
		if broken.Load() {
			return check.Result{Outcome: check.Fail, Reason: "status 500"}
		}
		return check.Result{Outcome: check.Pass}
	})
	check := model.Check{ID: "probe", Probe: probe, Schedule: schedule.Every(time.Second), Timeout: time.Minute, Limits: model.HealthLimits{Rise: 1, Fall: 1}}
	web := model.Service{Name: "web", Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "rr"}, Servers: []model.Server{
		{Name: "a", Destination: ipvstest.Dest("1=1"), Checks: []model.Check{check}}, {Name: "b", Destination: ipvstest.Dest("2=1")},
	}}
	socket = filepath.Join(t.TempDir(), "s")
	listener, err := api.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	e := control.New(control.Options{Kernel: ipvs.NewMemory(), Log: slog.New(slog.DiscardHandler)})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { e.Run(t.Context()) })
	running.Go(func() {
		(&api.Server{Status: e.Status, Command: e.Command, History: e.History()}).Serve(t.Context(), listener)
	})
	if err := e.Load(t.Context(), config.Config{Name: "web", Services: []model.Service{web}}); err != nil {
		t.Fatal(err)
	}
	first := request.Result{Service: web.Spec.ServiceKey.String(), Server: ipvstest.RIP(1).String()}
	o := markOptions{commandOptions: &commandOptions{socket: socket}, wait: true}
	if err := o.waitForAll([]request.Result{first}, Env{Out: io.Discard, Err: io.Discard}, await.InRotation, ""); err != nil {
		t.Fatal(err)
	}
	return socket
}

func TestCommandsOfADeploy(t *testing.T) {
	servertest.Slow(t)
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
	want("resume a --owner=", 2, "it is empty")
	want("dashboard --revoke=", 2, "it is empty")
	want("drain --tag rack=a", 1, "no server has the tags rack=a")
	want("drain a b --keep 0 --wait", 0, "warning: this takes the last healthy server")
	want("resume a b --wait", 0, "")
	want("resume a b --wait", 0, "")
	want("resume a --owner deploy --timeout 1m", 0, "")
	want("resume a", 1, "neither drained nor in maintenance")
	want("drain a b --keep 1", 1, "drain: refused: ")
	want("drain a --keep 50% --owner deploy --for 2h --timeout 1m", 0, "")
	want("maintenance a --why disk", 0, "")
	want("resume a --owner deploy --wait", 1, "it is kept out by operator (disk)")
	want("resume a --owner deploy --wait", 1, "it is kept out by operator (disk)")
	broken.Store(true)
	want("resume a --timeout 1ms", 1, "timed out; it")
}

func TestOnlyADrainThatWaitsOutlastsASuspect(t *testing.T) {
	servertest.Slow(t)
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := api.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	var calls atomic.Int32
	refusesTwice := func(context.Context, request.Submission) ([]request.Result, error) {
		if calls.Add(1) <= 2 {
			return nil, model.ErrKeepForNow
		}
		return nil, nil
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { (&api.Server{Command: refusesTwice}).Serve(t.Context(), listener) })

	for _, step := range []struct {
		line string
		want int
	}{{"drain a", 1}, {"drain a --wait", ExitOK}} {
		var out bytes.Buffer
		if got := Main(append(strings.Fields(step.line), "--listen", socket), Env{Out: &out, Err: &out}); got != step.want {
			t.Errorf("%s: got exit code %d, want %d:\n%s", step.line, got, step.want, &out)
		}
	}
}

func TestAWaitThatLosesTheDaemonNamesItsServer(t *testing.T) {
	client := api.NewClient(filepath.Join(t.TempDir(), "gone"))
	changed := []request.Result{{Server: "192.168.0.1:80", Service: "tcp 10.0.0.1:80"}}
	servers := await.KeysOf(changed)
	for _, goal := range []await.Goal{await.Removed, await.RemovedEverywhere, await.InRotation} {
		wait := await.Wait{Read: readerFor(client, changed, await.Reading.AddRemoved), Goal: goal, Daemon: api.Reconnector{IsReady: func(context.Context) bool { return true }}}
		err := wait.For(t.Context(), servers).Of(servers)
		if err == nil || !strings.HasPrefix(err.Error(), "192.168.0.1:80 in tcp 10.0.0.1:80: stopped waiting: cannot connect to the daemon") {
			t.Errorf("got %v", err)
		}
	}
}

func TestAWaitOutlastsARestart(t *testing.T) {
	server := request.Result{Server: "192.168.0.1:80", Service: "tcp 10.0.0.1:80"}
	serving := status.ServiceStatus{
		Service: server.Service, Settled: true,
		Servers: []status.ServerStatus{{Addr: server.Server, State: model.StateUp, Serving: true}},
	}
	var polls atomic.Int32
	status := func(context.Context) (status.Status, error) {
		switch polls.Add(1) {
		case 1:
			return status.Status{}, errors.New("stopping")
		case 2:
			return status.Status{}, nil // it has not loaded its policies yet
		}
		return status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{serving}}}}, nil
	}
	o := markOptions{commandOptions: &commandOptions{socket: serveAdmin(t, &api.Server{Status: status})}, wait: true}
	var out bytes.Buffer
	err := o.waitForAll([]request.Result{server}, Env{Out: &out, Err: &out}, await.InRotation, "is in")
	if want := "waiting for the daemon\n192.168.0.1:80 is in tcp 10.0.0.1:80\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

func TestYieldWarnsOfDrainsThatThePeerMayNotKnow(t *testing.T) {
	drained := &model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator}
	service := status.ServiceStatus{Name: "www", Servers: []status.ServerStatus{
		{Name: "local", AdminState: drained},
		{Name: "replicated", AdminState: drained, ClusterDrain: &cluster.DrainProgress{}},
		{Name: "unsent", AdminState: drained, ClusterDrain: &cluster.DrainProgress{Unknown: []string{"etcd cannot be used"}}},
		{Name: "derived", AdminState: &model.AdminState{Kind: model.AdminMaintenance, Owner: model.OwnerWindow}},
		{Name: "serving"},
	}}
	socket := serveAdmin(t, &api.Server{Status: func(context.Context) (status.Status, error) {
		return status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{service}}}}, nil
	}})
	var out bytes.Buffer
	warnOfNextMaster(t.Context(), api.NewClient(socket), &out)
	if want := "in maintenance: local in www, unsent in www; give it"; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestACommandToAVIPWarnsIfItIsNotSaved(t *testing.T) {
	for name, warns := range map[problem.Name]bool{problem.CommandUnsaved: true, problem.StateLost: false} {
		socket := serveAdmin(t, &api.Server{Status: func(context.Context) (status.Status, error) {
			return status.Status{Open: []problem.Problem{problem.New(name, "evidence")}}, nil
		}})
		var out bytes.Buffer
		warnIfUnsaved(t.Context(), api.NewClient(socket), &out)
		if strings.Contains(out.String(), "a restart would undo it") != warns {
			t.Errorf("with %s: got %q", name, &out)
		}
	}
}

// serveAdmin returns the socket of a server that runs until the test ends.
func serveAdmin(t *testing.T, server *api.Server) (socket string) {
	socket = filepath.Join(t.TempDir(), "s")
	listener, err := api.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { server.Serve(t.Context(), listener) })
	return socket
}
