package control

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
)

const reportLifetime = 10 * time.Minute

// A reportingServer is a test rig for the server "a", which has a check of its port and a passive check.
type reportingServer struct {
	*memorySaver

	t      *testing.T
	kernel *ipvs.Memory
	engine *Engine
	stop   func()

	// combiner is the rig itself, unless both checks simply have to pass.
	combiner model.Combiner

	// maxAge is the age from which the Combiner distrusts a report.
	maxAge time.Duration

	isDead atomic.Bool
	writes atomic.Int32
}

// withReportingServer runs a test in virtual time, once the server is up after a report.
func withReportingServer(t *testing.T, test func(*reportingServer)) {
	synctest.Test(t, func(t *testing.T) {
		r := &reportingServer{memorySaver: newMemorySaver(), t: t, kernel: ipvs.NewMemory(), maxAge: reportLifetime}
		r.combiner = r
		r.start()
		r.report("pass", "first")
		r.expect(model.StateUp, "pass: first")
		test(r)
	})
}

// Save implements [model.Saver], and counts the writes.
func (r *reportingServer) Save(key ipvs.ServiceKey, state *model.SavedService) {
	r.writes.Add(1)
	r.memorySaver.Save(key, state)
}

// Combine implements [model.Combiner]. It repeats the report, unless the port is closed or the report is too old.
func (r *reportingServer) Combine(_ context.Context, v *model.ServerView) check.Result {
	port, report := v.Checks[0], v.Checks[1]
	switch {
	case port.State != model.StateUp:
		return port.Last
	case report.State != model.StateUp:
		return report.Last
	case time.Since(report.At) > r.maxAge:
		return check.Result{Outcome: check.Fail, Cause: check.Verdict, Reason: "too old"}
	}
	return check.Result{Outcome: check.Pass, Reason: fmt.Sprintf("%v: %s", report.Last.Outcome, report.Last.Reason)}
}

func (r *reportingServer) start() {
	r.engine = New(Options{Kernel: r.kernel, Log: slog.New(slog.NewTextHandler(r.t.Output(), nil)), Services: r})
	r.stop = startEngine(r.t, r.engine)

	config := farm(check.Func(func(context.Context, check.Target) check.Result {
		if r.isDead.Load() {
			return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "refused"}
		}
		return check.Result{Outcome: check.Pass}
	}))
	passive := farmCheck(checks.TTL{Limit: reportLifetime})
	passive.ID = "ttl"
	srv := config.Services[0].Servers[0]
	srv.Checks = append(srv.Checks, passive)
	srv.Combiner = r.combiner
	config.Services[0].Servers = []model.Server{srv}
	mustLoad(r.t, r.engine, config)
	advance(5 * time.Second)
}

// crash stops the engine, and discards what that saves.
func (r *reportingServer) crash() {
	r.mu.Lock()
	saved := maps.Clone(r.latest)
	r.mu.Unlock()
	r.stop()
	r.latest = saved
}

func (r *reportingServer) reboot(downtime time.Duration) {
	r.stop()
	advance(downtime)
	r.kernel = ipvs.NewMemory()
	r.start()
}

func (r *reportingServer) report(outcome, text string) {
	_, err := r.engine.Report(r.t.Context(), request.Report{Server: "a", Outcome: outcome, Text: text})
	must(r.t, err)
	advance(time.Second)
}

func (r *reportingServer) kill() {
	r.isDead.Store(true)
	advance(5 * time.Second)
}

// expect compares the server's state and reason, and returns the status of its service.
func (r *reportingServer) expect(state model.State, reason string) status.ServiceStatus {
	r.t.Helper()
	web := firstServiceStatus(r.t, r.engine)
	if srv := web.Servers[0]; srv.State != state || srv.Reason != reason {
		r.t.Errorf("got %v (%s), want %v (%s)", srv.State, srv.Reason, state, reason)
	}
	return web
}

func TestADeadServerLeavesAfterARestartWithoutANewReport(t *testing.T) {
	for _, isCombined := range []bool{true, false} {
		withReportingServer(t, func(r *reportingServer) {
			r.stop()
			if !isCombined {
				r.combiner = nil
			}
			r.start()
			expectTable(r.t, r.kernel, "1 wrr: 1=1")

			r.kill()

			r.expect(model.StateDown, "refused")
			expectTable(r.t, r.kernel, "1 wrr:")
		})
	}
}

func TestTheLastReportIsSavedWithoutAWriteForEach(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		r.report("degraded", "load 0")
		before := r.writes.Load()
		for i := range 10 {
			r.report("degraded", fmt.Sprint("load ", i))
		}
		if got := r.writes.Load() - before; got != 0 {
			r.t.Errorf("got %d writes, want none", got)
		}

		for range 2 {
			r.stop()
			r.start()
			r.expect(model.StateUp, "degraded: load 9")
		}
	})
}

func TestARestartLeavesAServerItsFullTimeToReport(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		r.report("degraded", "slow")
		r.crash()
		advance(time.Hour)
		r.start()

		advance(reportLifetime - time.Minute)
		r.expect(model.StateUp, "degraded: slow")

		advance(time.Minute)
		r.expect(model.StateDown, "no report within 10m0s")
	})
}

func TestAReportedFailureOutlastsARestart(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		r.report("fail", "disk full")
		r.crash()
		r.start()
		r.expect(model.StateDown, "disk full")

		r.report("pass", "cleaned")
		r.expect(model.StateUp, "pass: cleaned")
	})
}

const reportIsMissing = "check.combine waits for a report to ttl"

func TestOnlyAReportThatHasNotExpiredOutlastsAReboot(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		r.reboot(time.Minute)
		r.expect(model.StateUp, "pass: first")

		r.reboot(reportLifetime)
		r.expect(model.StateUnknown, reportIsMissing)
	})
}

// The director may have been rebooted because no report reached it. A down event would let a remedy restart the server.
func TestAServerWhoseReportHadExpiredGetsItsFullTimeAfterAReboot(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		advance(reportLifetime + time.Minute)
		r.expect(model.StateDown, "no report within 10m0s")

		r.reboot(time.Minute)

		r.expect(model.StateUnknown, reportIsMissing)
	})
}

func TestARestartDoesNotReturnAServerWhoseReportIsTooOld(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		r.stop()
		r.maxAge = time.Minute
		r.start()
		advance(2 * time.Minute)
		r.expect(model.StateDown, "too old")

		r.stop()
		r.start()
		r.expect(model.StateDown, "too old")

		r.reboot(time.Minute)
		r.expect(model.StateDown, "too old")

		r.report("pass", "again")
		r.expect(model.StateUp, "pass: again")
	})
}

// A Combiner may keep a server up that never reports. Release 0.14.0 saved its check as down, but not as reported.
func TestAnExpiredReportFromAnEarlierReleaseIsNoProblem(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		r.stop()
		for key, saved := range r.Recall() {
			report := &saved.Servers[0].Checks[1]
			report.State = model.StateDown
			report.Reported = false
			r.Save(key, saved)
		}

		r.start()
		advance(time.Minute)

		web := r.expect(model.StateUp, "pass: first; "+reportIsMissing)
		if len(web.Reported) > 0 {
			r.t.Errorf("got %v while the port is open, want no problem", web.Reported)
		}
	})
}

func TestTheStatusNamesTheReportThatACombinerLacks(t *testing.T) {
	withReportingServer(t, func(r *reportingServer) {
		const reason = "in rotation when LuaVS started; " + reportIsMissing
		r.stop()
		r.memorySaver = newMemorySaver()
		r.start()

		web := r.expect(model.StateUp, reason)
		if rules := fmt.Sprint(web.Servers[0].Why); strings.Count(rules, "check-not-run") != 1 || !strings.Contains(rules, reportIsMissing) {
			r.t.Errorf("got %s, want one rule that names the report", rules)
		}
		if len(web.Reported) > 0 {
			r.t.Errorf("got %v while the port is open, want no problem", web.Reported)
		}

		r.kill()
		web = r.expect(model.StateUp, reason)
		if len(web.Reported) != 1 || web.Reported[0].Name != problem.CheckBroken {
			r.t.Errorf("got %v while the port is closed, want check-broken", web.Reported)
		}

		r.report("pass", "at last")
		r.expect(model.StateDown, "refused")
	})
}
