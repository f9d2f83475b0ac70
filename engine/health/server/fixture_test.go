package server

import (
	"fmt"
	"log/slog"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// expect fails the test unless got is deeply equal to want.
func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

var (
	pass    = check.Result{Outcome: check.Pass, Reason: "ok"}
	fail    = check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "refused"}
	timeout = check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "timeout"}
	standby = check.Result{Outcome: check.Fail, Cause: check.Verdict, Standby: true, Reason: "standby"}
	orphan  = check.Result{Outcome: check.Fail, Cause: check.Verdict, Orphan: true, Reason: "orphan"}
	unknown = check.Result{Outcome: check.Unknown, Reason: "cannot run"}

	// halfWeight is a pass that advises half of the configured weight.
	halfWeight = check.Result{Outcome: check.Pass, Advice: check.Advice{Kind: check.ScaleWeight, Value: 50}}

	noAdminState = model.AdminState{}
	drain        = model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator, Why: "deploy"}
	maintenance  = model.AdminState{Kind: model.AdminMaintenance, Owner: model.OwnerOperator}
)

// An option changes the declaration of a server under test.
type option func(*Declaration)

// declare returns the declaration of the server web<n>. Unless options change that, it has weight 100 and one check,
// whose state changes with a single result.
func declare(n int, options ...option) Declaration {
	addr := netip.MustParseAddrPort(fmt.Sprintf("192.0.2.%d:80", n))
	d := Declaration{Server: &model.Server{
		Name:        fmt.Sprint("web", n),
		Destination: ipvs.Destination{Addr: addr, Weight: 100},
	}}
	withChecks(1)(&d)
	for _, apply := range options {
		apply(&d)
	}
	return d
}

func withChecks(count int) option {
	return func(d *Declaration) {
		d.Checks = nil
		for i := range count {
			d.Checks = append(d.Checks, model.Check{
				ID:       fmt.Sprint("check", i),
				Schedule: schedule.Every(time.Hour),
				Limits:   model.HealthLimits{Rise: 1, Fall: 1},
			})
		}
	}
}

func withWeight(weight int) option {
	return func(d *Declaration) { d.Destination.Weight = weight }
}

// needingTwoResults makes the first check change its state only after two results in a row.
func needingTwoResults(d *Declaration) { d.Checks[0].Limits = model.HealthLimits{Rise: 2, Fall: 2} }

func initiallyUp(d *Declaration)   { d.Checks[0].Initial = model.InitialUp }
func initiallyDown(d *Declaration) { d.Checks[0].Initial = model.InitialDown }
func asBackup(d *Declaration)      { d.Tags = `{"tier":1}` }
func withSlowStart(d *Declaration) { d.SlowStart = 100 * time.Second }
func withCombiner(d *Declaration)  { d.Combiner = fixedCombiner(pass) }

func withHoldDown(d *Declaration) {
	d.HoldDown = model.HoldDown{Base: time.Minute, Max: 10 * time.Minute, Forget: time.Hour}
}

func failingInRegistry(d *Declaration) {
	d.Origin = "consul"
	d.Failing = true
}

// A fixture does for one server what the loop of a policy would. Its checks never run: the test supplies their
// results. It needs a synctest bubble, because each of its steps first lets one second pass.
type fixture struct {
	*Server
	monitors *monitor.Set
}

// ignoringOwner is a [monitor.Owner] that does nothing, because a fixture updates its server itself.
type ignoringOwner struct{}

func (ignoringOwner) Checked(monitor.Checked)                  {}
func (ignoringOwner) IsolationChanged(monitor.IsolationChange) {}

// newFixture returns a server that has its checks, but has not been updated yet.
func newFixture(t *testing.T, d Declaration) *fixture {
	monitors := monitor.New(ignoringOwner{}, monitor.Env{
		Log:          slog.New(slog.DiscardHandler),
		Queue:        &schedule.Queue{},
		Counters:     &model.PolicyCounters{},
		WatchFiles:   func(*monitor.Monitor, []string) {},
		UnwatchFiles: func(*monitor.Monitor) {},
	})
	// Monitors track missing responses only if isolation is enabled. One server is too few to trigger it.
	monitors.Configure(config.Config{Isolation: model.Isolation{Hosts: 3, Services: 1, Hold: time.Hour}})

	f := &fixture{Server: New(&model.Service{}, d), monitors: monitors}
	f.assign(t)
	return f
}

// after returns the server web1 after its first check has had the given results.
func after(t *testing.T, results []check.Result, options ...option) *fixture {
	f := newFixture(t, declare(1, options...))
	f.wait(0)
	for _, result := range results {
		f.report(result)
	}
	return f
}

// results is short for a slice literal.
func results(all ...check.Result) []check.Result { return all }

func (f *fixture) assign(t *testing.T) {
	f.monitors.Cancel(t.Context())
	done := f.monitors.BeginAssign(true)
	f.Assign(f.monitors, time.Now())
	done()
}

// reload declares the server again with other options.
func (f *fixture) reload(t *testing.T, options ...option) {
	f.Redeclare(f.Service(), declare(1, options...))
	f.assign(t)
	f.wait(0)
}

// wait updates the server after d has passed.
func (f *fixture) wait(d time.Duration) Change {
	time.Sleep(d)
	return f.Update(f.AdminState(), time.Now())
}

// report gives the first result to the first check, the second to the second, and so on.
func (f *fixture) report(perCheck ...check.Result) Change {
	time.Sleep(time.Second)
	for i, result := range perCheck {
		f.monitors.Report(f.checks[i], result, time.Now())
	}
	return f.wait(0)
}

func (f *fixture) adminState(m model.AdminState) Change {
	time.Sleep(time.Second)
	return f.Update(m, time.Now())
}

// list gives the server a new result of its registry.
func (f *fixture) list(failing bool) Change {
	time.Sleep(time.Second)
	f.UpdateListing(Declaration{Server: f.Declared(), Origin: "consul", Failing: failing}, time.Now())
	return f.wait(0)
}

// combine simulates a call of the Combiner that returns result.
func (f *fixture) combine(result check.Result) Change {
	f.StartCombiner()
	f.Combined(result, time.Now())
	return f.wait(0)
}

const (
	registryFails  = true
	registryPasses = false
)
