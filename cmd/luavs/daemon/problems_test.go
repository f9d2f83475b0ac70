package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/credential"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/servertest"
)

// The readers of a problem are the status, the overall health, the metrics, the event history, notifiers and the event
// handlers of policies. These tests make problems begin and end (see provocation), and compare what the readers show.

func TestEachKindOfProblemReachesEveryReader(t *testing.T) {
	servertest.Slow(t)
	names := []problem.Name{forwardingOff}
	for _, kind := range problem.Kinds() {
		// Without a policy there are no notifiers or handlers, so that problem has a test of its own.
		if kind.Name != problem.NoPolicy {
			names = append(names, kind.Name)
		}
	}

	for _, name := range names {
		t.Run(string(name), func(t *testing.T) {
			if _, ok := provocations[name]; !ok {
				t.Fatal("add a provocation for this kind of problem")
			}
			provoke(t, name, func(r *rig, setBroken func(bool)) {
				start := time.Now()
				setBroken(true)
				advance(30*time.Second + name.Kind().After)
				r.expect("while it lasts", name, ongoing)
				r.expectComplete(name, start)

				setBroken(false)
				advance(3 * time.Minute)
				r.expect("afterwards", name, resolved)
				r.expectWell("afterwards")
			})
		})
	}
}

// expectComplete checks that an open problem has all its parts, did not begin before start, and determines the overall
// health.
func (r *rig) expectComplete(name problem.Name, start time.Time) {
	r.Helper()
	problems, overall := r.openProblems()
	i := slices.IndexFunc(problems, func(p problem.Problem) bool { return p.Name == name })
	p := problems[i]

	if slices.Contains([]string{p.Evidence, p.Effect, p.Advice}, "") {
		r.Errorf("got %+v, want evidence, an effect and advice", p)
	}
	isInPeriod := !p.Since.Before(start) && p.Since.Before(time.Now())
	if !isInPeriod {
		r.Errorf("it began at %v, want a time between %v and now", p.Since, start)
	}

	acceptable := []assess.Condition{assess.Bad}
	if p.Severity != problem.Critical {
		acceptable = append(acceptable, assess.Warn)
	}
	if !slices.Contains(acceptable, overall.Condition) {
		r.Errorf("a %s problem makes the overall health %s, want one of %v", p.Severity, overall.Condition, acceptable)
	}
}

func TestEachInjectedProblemNamesATestOfItsSource(t *testing.T) {
	const repositoryRoot = "../../.."
	for name, p := range provocations {
		isInjected := p.editStatus != nil || p.injectForWeb1 || p.sourceTest != ""
		if !isInjected {
			continue
		}

		file, function, _ := strings.Cut(p.sourceTest, " ")
		source, err := os.ReadFile(filepath.Join(repositoryRoot, file))
		if err != nil {
			t.Errorf("%s: cannot read the file of its sourceTest %q: %v", name, p.sourceTest, err)
		} else if !strings.Contains(string(source), "func "+function+"(") {
			t.Errorf("%s: %s has no function %s", name, file, function)
		}
	}
}

func TestTheStatusRepeatsSomeProblemsAsText(t *testing.T) {
	var s status.Status
	policy := func() status.PolicyStatus { return s.Policies[1] }
	for name, field := range map[problem.Name]func() string{
		problem.PolicyRejected:  func() string { return strings.Join(s.Problems, "\n") },
		problem.StateLost:       func() string { return s.StateLoss },
		problem.StateUnwritable: func() string { return s.State },
		problem.TLSFilesInvalid: func() string { return strings.Join(s.TLSProblems, "\n") },
		problem.Isolated:        func() string { return policy().Problem },
		problem.ChecksLate:      func() string { return policy().Problem },
		problem.PolicyRestarted: func() string { return policy().Restarted },
		problem.FunctionFailed:  func() string { return strings.Join(policy().Failures, "\n") },
	} {
		p := problem.New(name, "evidence")
		p.Policy = rigPolicy
		s = status.Status{Policies: []status.PolicyStatus{{Name: "other.lua"}, {Name: rigPolicy}}}

		s.SetOpen([]problem.Problem{p})

		if got := field(); got != p.Evidence {
			t.Errorf("%s: its field has %q, want %q", name, got, p.Evidence)
		}
	}
}

func TestARestartDoesNotResolveALostPeer(t *testing.T) {
	for _, name := range []problem.Name{problem.PeerGone, problem.DirectorStopped} {
		provoke(t, name, func(r *rig, setBroken func(bool)) {
			setBroken(true)
			advance(2 * time.Minute)

			r.restart(shopWithVRRP)
			advance(2 * time.Minute)

			r.expect("after a restart", name, ongoing)
		})
	}
}

// `luavs roll` drains one server after the other under its own name. If it is killed, its last drain stays for ever.
func TestADrainThatOutlastsItsRollIsAProblem(t *testing.T) {
	const name = problem.RollStopped
	const owner = model.RunningRollPrefix + "abc"
	provoke(t, name, func(r *rig, _ func(bool)) {
		r.command(request.Command{Do: request.DoDrain, Server: "web1", Owner: owner, Grace: "1m"})
		advance(4 * time.Minute)
		r.expect("while the roll may still be running", name, unreported)

		advance(2 * time.Minute)
		r.expect("after the roll's time limits", name, ongoing)
		problems, _ := r.openProblems()
		const wantCommand = "luavs resume --owner roll-abc 192.168.0.1:80"
		if got := problems[0].Advice; !strings.HasSuffix(got, wantCommand) {
			r.Errorf("got the advice %q, want it to end with %q", got, wantCommand)
		}

		r.command(request.Command{Do: request.DoResume, Server: "web1", Owner: owner})
		advance(time.Minute)
		r.expect("after that command", name, resolved)
	})
}

func TestTheCertificateOfTheAPIIsAProblemTwoWeeksBeforeItExpires(t *testing.T) {
	path := issueFor90Days(t, t.TempDir(), "api")
	pair, err := credential.NewPair(credential.PEM{Path: path + ".crt"}, credential.PEM{Path: path + ".key"})
	must(t, err)

	for age, want := range map[time.Duration]int{75 * day: 0, 77 * day: 1} {
		problems := apiPort{pair: pair}.problems(time.Now().Add(age))

		if got := problem.EvidenceOf(problems, problem.CertificateExpiring); len(got) != want {
			t.Errorf("after %v: got the problems %q, want %d", age, got, want)
		}
	}
}

func TestHavingNoPolicyIsAProblem(t *testing.T) {
	const name = problem.NoPolicy
	provoke(t, name, func(r *rig, _ func(bool)) {
		r.must(r.engine.Unload(r.Context(), rigPolicy))
		advance(time.Minute)

		// Notifiers and event handlers belong to a policy, so there are none to tell.
		r.expect("without a policy", name, visibility{
			InStatus: true, InOverallHealth: true, InMetrics: true, History: reports{Began: 1},
		})

		r.load(healthyShop)
		advance(time.Minute)

		got := r.visibilityOf(name)
		if got.InStatus {
			r.Error("with a policy: the status shows the problem, want it gone")
		}
		if got.Alerts.Began > 0 {
			r.Errorf("with a policy: got %d alerts that the problem begins, want none", got.Alerts.Began)
		}
		if got.History.Ended != 1 {
			r.Errorf("with a policy: the history has %d entries for its end, want 1", got.History.Ended)
		}
	})
}

func TestAProblemThatLastsOnlySecondsIsNotReported(t *testing.T) {
	provoke(t, problem.PolicyRejected, func(r *rig, setBroken func(bool)) {
		for range 10 {
			setBroken(true)
			advance(4 * time.Second)
			setBroken(false)
			advance(7 * time.Second)
		}

		r.expect("after ten brief faults", problem.PolicyRejected, unreported)
	})
}

func TestReloadsAndRestartsRepeatNoProblem(t *testing.T) {
	for _, name := range []problem.Name{
		problem.ServerDown, problem.CheckBroken, problem.JobFailed, problem.SourceFailed,
		problem.RemedyGaveUp, problem.AlertFiring,
	} {
		t.Run(string(name), func(t *testing.T) {
			provoke(t, name, func(r *rig, setBroken func(bool)) {
				source := provocations[name].source()
				r.stateDir = t.TempDir()
				r.restart(source)
				advance(time.Minute)
				setBroken(true)
				advance(time.Minute)

				// The reload changes the line numbers, which appear in the evidence of some problems.
				r.load("\n\n" + source)
				advance(time.Minute)
				r.stop()
				advance(time.Hour)
				r.start()
				r.load(source)
				advance(2 * time.Minute)
				r.expect("after a reload and a restart", name, ongoing)

				setBroken(false)
				advance(2 * time.Minute)
				r.expect("afterwards", name, resolved)
			})
		})
	}
}

// A director is isolated if it has lost its network. Its sources then fail too, which needs no alert of its own.
func TestIsolationHidesOnlyTheProblemsThatItCanCause(t *testing.T) {
	provoke(t, problem.Isolated, func(r *rig, setBroken func(bool)) {
		r.load(`
			isolation { hosts = 2, services = 1, hold = "1h" }
			shop {
			  check = check.tcp { every = "2s" },
			  policy = function() error "oops" end,
			  servers_from = source.lua { every = "2s", allow_empty = true, function()
			    if broken() then return nil, "no route" end
			    return {}
			  end },
			}`)

		setBroken(true)
		advance(2 * time.Minute)

		r.expect("during isolation", problem.Isolated, ongoing)
		r.expect("during isolation", problem.DecisionFailed, ongoing)
		source := r.visibilityOf(problem.SourceFailed)
		if !source.InStatus {
			r.Error("the status lacks the failed source, want it listed")
		}
		if source.InOverallHealth {
			r.Error("the overall health has the failed source, want it hidden")
		}
		if source.InMetrics {
			r.Error("the metrics have the failed source, want it hidden")
		}
		if source.Alerts.Began > 0 {
			r.Errorf("got %d alerts about the failed source, want none", source.Alerts.Began)
		}
	})
}

// While a server is down or its check is broken, nobody knows whether it is still degraded. Resolving the problem for
// that time would send two needless alerts.
func TestAProblemThatCannotBeObservedIsNotResolved(t *testing.T) {
	provoke(t, problem.ServerDown, func(r *rig, _ func(bool)) {
		var resultOfWeb1 atomic.Pointer[check.Result]
		r.editConfig = func(c *config.Config) {
			replaceProbe(&c.Services[0].Servers[0], func() check.Result { return *resultOfWeb1.Load() })
		}
		forAMinute := func(result check.Result) {
			resultOfWeb1.Store(&result)
			advance(time.Minute)
		}

		for _, name := range []problem.Name{problem.ServerDegraded, problem.CertificateExpiring} {
			degraded := provocations[name].result
			resultOfWeb1.Store(&degraded)
			r.load(`shop { check = web1(function() return true end) }`)

			forAMinute(degraded)
			forAMinute(check.Result{Outcome: check.Fail})
			forAMinute(degraded)
			forAMinute(check.Result{Outcome: check.Unknown})
			forAMinute(degraded)
			r.expect("after an outage and a broken check", name, ongoing)

			forAMinute(check.Result{Outcome: check.Pass})
			r.expect("after a pass", name, resolved)
		}
	})
}

func TestAnOutageThatEndsDuringARestartIsResolvedSoon(t *testing.T) {
	const name = problem.ServerDown
	provoke(t, name, func(r *rig, setBroken func(bool)) {
		source := provocations[name].source()
		r.stateDir = t.TempDir()
		r.restart(source)
		setBroken(true)
		advance(time.Minute)

		setBroken(false)
		r.restart(source)
		advance(15 * time.Second)

		r.expect("after the restart", name, resolved)
	})
}

// A director is ineligible ("unfit") for a virtual server that its kernel rejects. It is ineligible for the VIP of a
// VRRP instance only if it has no other virtual server that works.
func TestADirectorWhoseKernelRejectsItsVirtualServerIsIneligible(t *testing.T) {
	const (
		vipWeb     = `vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10" } `
		serviceTLS = `virtual_server "10.0.0.1:443" { name = "tls", real_server "192.168.0.1:443" }`
	)
	provoke(t, problem.KernelRejected, func(r *rig, _ func(bool)) {
		r.kernel.rejects.Store(true)
		r.load(vipWeb + healthyShop + serviceTLS)
		r.expectUnfitFor("while one of two services is rejected", "tls")

		r.load(vipWeb + serviceTLS)
		r.expectUnfitFor("while the only service is rejected", "web", "tls")

		r.kernel.rejects.Store(false)
		r.expectUnfitFor("once the kernel accepts it")
	})
}

// expectUnfitFor lets some time pass, and then compares for which of "web" and "tls" the director is ineligible.
func (r *rig) expectUnfitFor(when string, want ...string) {
	r.Helper()
	advance(30 * time.Second)
	stream, err := r.status(r.Context())
	r.must(err)
	view, err := summary.Look(stream, nil, summary.Query{Limit: 2})
	r.must(err)

	var got []string
	for _, name := range []string{"web", "tls"} {
		if reason, _ := view.WhyUnfit(name); reason != "" {
			got = append(got, name)
		}
	}
	if !slices.Equal(got, want) {
		r.Errorf("%s: the director is ineligible for %q, want %q", when, got, want)
	}
}
