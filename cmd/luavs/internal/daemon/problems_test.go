package daemon

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks"
	"luavs/checks/checktest"
	"luavs/checks/credential"
	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

func (r *rig) expect(when string, name model.ProblemName, shown, began, ended int) {
	r.Helper()
	want := map[string]int{
		"status": shown, "overall health": shown, "metrics": shown,
		"history": began, "alert": began, "event": began, "history ends": ended, "alert ends": ended, "event ends": ended,
	}
	if diff := cmp.Diff(want, r.seenBy(name)); diff != "" {
		r.Fatalf("%s (-want +got):\n%s\nprinted:\n%s", when, diff, r.printed.String())
	}
}

func TestEachKindOfProblemReachesEveryReader(t *testing.T) {
	names := []model.ProblemName{"forwarding-off"}
	for _, kind := range model.ProblemKinds() {
		if kind.Name != model.ProblemNoPolicy { // see TestNoPolicyIsAProblem
			names = append(names, kind.Name)
		}
	}
	for _, name := range names {
		t.Run(string(name), func(t *testing.T) {
			if _, known := provocations[name]; !known {
				t.Fatal("add a provocation for this kind of problem")
			}
			provoke(t, name, func(r *rig, set func(bool)) {
				began := time.Now()
				set(true)
				pass(30*time.Second + name.Kind().After)
				r.expect("while it lasts", name, 1, 1, 0)
				r.expectComplete(name, began)
				set(false)
				pass(3 * time.Minute)
				r.expect("afterwards", name, 0, 1, 1)
				if all, health := r.open(); health.Condition != outlook.Well {
					r.Errorf("afterwards: %v; %+v", health, all)
				}
			})
		})
	}
}

func TestEachInjectedProblemNamesATestOfItsSource(t *testing.T) {
	for name, p := range provocations {
		if p.fact == nil && !p.raised && p.sourceTest == "" {
			continue
		}
		file, function, _ := strings.Cut(p.sourceTest, " ")
		text, err := os.ReadFile("../../../../" + file)
		if err != nil || !strings.Contains(string(text), "func "+function+"(") {
			t.Errorf("%s: its sourceTest %q does not exist: %v", name, p.sourceTest, err)
		}
	}
}

// The released fields are filled from the list, and the list of an older daemon is made from them.
func TestReleasedFieldsShowTheirProblems(t *testing.T) {
	for _, name := range []model.ProblemName{
		model.ProblemPolicyRejected, model.ProblemStateLost, model.ProblemStateUnwritable, model.ProblemTLSFilesInvalid,
		model.ProblemIsolated, model.ProblemChecksLate, model.ProblemPolicyRestarted, model.ProblemFunctionFailed,
	} {
		s, p := status.Status{Policies: []status.PolicyStatus{{Name: "other.lua"},
			{Name: rigPolicy}}}, model.NewProblem(name, "evidence")
		p.Policy, s.Policies[1].Isolated = rigPolicy, name == model.ProblemIsolated
		s.SetOpen([]model.Problem{p})
		s.Open = nil

		got := outlook.DirectorProblems(s)
		if len(got) != 1 {
			t.Fatalf("%s: the fields give %+v, want one problem", name, got)
		}
		if got[0].Name != name {
			t.Errorf("the fields give the problem %s, want %s", got[0].Name, name)
		}
		if got[0].Evidence != p.Evidence {
			t.Errorf("%s: the fields give the evidence %q, want %q", name, got[0].Evidence, p.Evidence)
		}
	}
}

func TestARestartDoesNotResolveALostPeer(t *testing.T) {
	provoke(t, model.ProblemPeerGone, func(r *rig, set func(bool)) {
		set(true)
		pass(2 * time.Minute)
		r.restart(pairedVIP, nil)
		pass(2 * time.Minute)
		r.expect("after a restart", model.ProblemPeerGone, 1, 1, 0)
	})
}

func TestAKilledRollIsAProblem(t *testing.T) {
	const name = model.ProblemRollStopped
	provoke(t, name, func(r *rig, _ func(bool)) {
		const owner = model.RunningRollPrefix + "abc"
		r.command(engine.Order{Do: engine.DoDrain, Server: "web1", Owner: owner, Grace: "1m"})
		pass(4 * time.Minute)
		r.expect("while it may still run", name, 0, 0, 0)
		pass(2 * time.Minute)
		r.expect("after its time limits", name, 1, 1, 0)
		if all, _ := r.open(); !strings.HasSuffix(all[0].Advice, "luavs resume --owner roll-abc 192.168.0.1:80") {
			r.Errorf("the advice is %q", all[0].Advice)
		}
		r.command(engine.Order{Do: engine.DoResume, Server: "web1", Owner: owner})
		pass(time.Minute)
		r.expect("afterwards", name, 0, 1, 1)
	})
}

func TestTheCertificateOfTheAPIExpires(t *testing.T) {
	now := time.Now()
	path := checktest.NewAuthority(t).Issue(t, t.TempDir(), "api",
		checktest.CertificateFor("lb", now, now.Add(90*day)), true)
	pair, err := credential.NewPair(credential.PEM{Path: path + ".crt"}, credential.PEM{Path: path + ".key"})
	if err != nil {
		t.Fatal(err)
	}
	for after, want := range map[time.Duration]int{75 * day: 0, 77 * day: 1} {
		problems := apiPort{pair: pair}.problems(now.Add(after))
		if got := model.EvidenceOf(problems, model.ProblemCertificateExpiring); len(got) != want {
			t.Errorf("after %v: %q", after, got)
		}
	}
}

// expectComplete checks that a problem has all its parts, and decides the overall health.
func (r *rig) expectComplete(name model.ProblemName, began time.Time) {
	all, health := r.open()
	p := all[slices.IndexFunc(all, func(p model.Problem) bool { return p.Name == name })]
	if slices.Contains([]string{p.Evidence, p.Effect, p.Advice}, "") {
		r.Errorf("got %+v, want evidence, an effect and advice", p)
	}
	isInPeriod := !p.Since.Before(began) && p.Since.Before(time.Now())
	if !isInPeriod {
		r.Errorf("it began at %v, want a time between %v and now", p.Since, began)
	}
	acceptable := []outlook.Condition{outlook.Bad}
	if p.Severity != model.Critical {
		acceptable = append(acceptable, outlook.Warn)
	}
	if !slices.Contains(acceptable, health.Condition) {
		r.Errorf("with a %s problem, the overall health is %s", p.Severity, health.Condition)
	}
}

// Without a policy there is neither a notifier nor a handler.
func TestNoPolicyIsAProblem(t *testing.T) {
	provoke(t, model.ProblemNoPolicy, func(r *rig, _ func(bool)) {
		r.must(r.engine.Unload(r.Context(), rigPolicy))
		pass(time.Minute)
		if seen := r.seenBy(model.ProblemNoPolicy); seen["status"]+seen["overall health"]+seen["metrics"]+seen["history"] != 4 {
			r.Errorf("seen by %v", seen)
		}
		r.load(healthy)
		pass(time.Minute)
		if seen := r.seenBy(model.ProblemNoPolicy); seen["status"]+seen["alert"] != 0 || seen["history ends"] != 1 {
			r.Errorf("with a policy, seen by %v", seen)
		}
	})
}

func TestABlipIsNotReported(t *testing.T) {
	provoke(t, model.ProblemPolicyRejected, func(r *rig, set func(bool)) {
		for range 10 {
			set(true)
			pass(4 * time.Second)
			set(false)
			pass(7 * time.Second)
		}
		r.expect("after blips", model.ProblemPolicyRejected, 0, 0, 0)
	})
}

func TestReloadsAndRestartsRepeatNoProblem(t *testing.T) {
	for _, name := range []model.ProblemName{
		model.ProblemServerDown, model.ProblemCheckBroken, model.ProblemJobFailed, model.ProblemSourceFailed,
		model.ProblemRemedyGaveUp,
	} {
		t.Run(string(name), func(t *testing.T) {
			provoke(t, name, func(r *rig, set func(bool)) {
				source := provocations[name].policy()
				r.dir = t.TempDir()
				r.restart(source, nil)
				pass(time.Minute)
				set(true)
				pass(time.Minute)
				r.load("\n\n" + source) // lines move
				pass(time.Minute)
				r.restart(source, func() { pass(time.Hour) })
				pass(2 * time.Minute)
				r.expect("after a reload and a restart", name, 1, 1, 0)
				set(false)
				pass(2 * time.Minute)
				r.expect("afterwards", name, 0, 1, 1)
			})
		})
	}
}

func TestOneProblemHidesNoOtherButIsolationSilences(t *testing.T) {
	provoke(t, model.ProblemIsolated, func(r *rig, set func(bool)) {
		r.load(`isolation { hosts = 2, services = 1, hold = "1h" }
			shop { check = check.tcp { every = "2s" }, policy = function() error "oops" end,
			  servers_from = source.lua { every = "2s", allow_empty = true, function() return not broken() and {} or nil, "no route" end } }
		`)
		set(true)
		pass(2 * time.Minute)
		r.expect("isolation", model.ProblemIsolated, 1, 1, 0)
		r.expect("what it cannot cause", model.ProblemDecisionFailed, 1, 1, 0)
		if seen := r.seenBy(model.ProblemSourceFailed); seen["status"] != 1 || seen["overall health"]+seen["metrics"]+seen["alert"] != 0 {
			r.Errorf("its consequence is seen by %v", seen)
		}
	})
}

func TestAProblemThatCannotBeSeenIsNotResolved(t *testing.T) {
	provoke(t, model.ProblemServerDown, func(r *rig, _ func(bool)) {
		result := atomic.Pointer[checks.Result]{}
		r.edit = func(c *engine.Config) {
			srv := &c.Services[0].Servers[0]
			srv.Checks = slices.Clone(srv.Checks) // servers share them
			srv.Checks[0].Probe = checks.Func(func(context.Context, checks.Target) checks.Result { return *result.Load() })
		}
		for name, impaired := range map[model.ProblemName]checks.Result{
			model.ProblemServerDegraded:      provocations[model.ProblemServerDegraded].result,
			model.ProblemCertificateExpiring: provocations[model.ProblemCertificateExpiring].result,
		} {
			result.Store(&impaired)
			r.load(`shop { check = web1(function() return true end) }`)
			for _, next := range []checks.Result{impaired, {Outcome: checks.Fail}, impaired, {Outcome: checks.Unknown}, impaired} {
				result.Store(&next)
				pass(time.Minute)
			}
			r.expect("after an outage and a broken check", name, 1, 1, 0)
			result.Store(&checks.Result{Outcome: checks.Pass})
			pass(time.Minute)
			r.expect("afterwards", name, 0, 1, 1)
		}
	})
}

func TestAnOutageEndsSoonAfterARestart(t *testing.T) {
	const name = model.ProblemServerDown
	provoke(t, name, func(r *rig, set func(bool)) {
		restart := func() { r.restart(provocations[name].policy(), nil) }
		r.dir = t.TempDir()
		restart()
		set(true)
		pass(time.Minute)
		set(false)
		restart()
		pass(15 * time.Second)
		r.expect("after a restart", name, 0, 1, 1)
	})
}

func TestADirectorWhoseKernelRejectsItsVirtualServerIsIneligible(t *testing.T) {
	provoke(t, model.ProblemKernelRejected, func(r *rig, _ func(bool)) {
		const vip = `vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10" } `
		const second = `virtual_server "10.0.0.1:443" { name = "tls", real_server "192.168.0.1:443" }`
		expect := func(when string, wantUnfit ...string) {
			t.Helper()
			pass(30 * time.Second)
			stream, err := r.status(r.Context())
			r.must(err)
			view, err := outlook.Look(stream, nil, outlook.Query{Limit: 2})
			r.must(err)
			unfit := slices.DeleteFunc([]string{"web", "tls"}, func(name string) bool {
				why, _ := view.WhyUnfit(name)
				return why == ""
			})
			if !slices.Equal(unfit, wantUnfit) {
				t.Errorf("%s: ineligible for %q, want %q", when, unfit, wantUnfit)
			}
		}
		r.kernel.rejects.Store(true)
		r.load(vip + healthy + second)
		expect("one of two is rejected", "tls")
		r.load(vip + second)
		expect("the only one is rejected", "web", "tls")
		r.kernel.rejects.Store(false)
		expect("the kernel accepts it")
	})
}
