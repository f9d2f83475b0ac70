package daemon

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks"
	"luavs/checks/checktest"
	"luavs/checks/credential"
	"luavs/cmd/luavs/internal/roll"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/share"
	"luavs/engine/status"
	"luavs/ipvs"
)

// A provocation makes a problem begin and end. It also sets what broken() returns in Lua.
type provocation struct {
	source string        // after the listeners; by default a healthy shop
	saves  bool          // it needs a state file
	ahead  time.Duration // see rig

	set    func(r *rig, isBroken bool)
	result checks.Result // of the check on the servers in of, while it is broken
	of     []string

	// These stand in for a source that needs real time or another director. SourceTest provokes that source, and
	// sees the problem. It is a file and a function in it, such as "engine/a_test.go TestA".
	fact       func(*status.Status)
	raised     bool // the policy has it for web1
	sourceTest string
}

const (
	healthy = `shop {}`
	checked = `shop { check = check.tcp { every = "2s" } }`
)

// reloading loads one source while it is broken, and another afterwards.
func reloading(broken, mended string) func(*rig, bool) {
	return func(r *rig, isBroken bool) { r.load(map[bool]string{true: broken, false: mended}[isBroken]) }
}

func reported(name model.ProblemName, sourceTest string) provocation {
	return provocation{sourceTest: sourceTest, fact: func(s *status.Status) { s.Reported = append(s.Reported, model.NewProblem(name, "evidence")) }}
}

func inCluster(s share.Status) provocation {
	return provocation{sourceTest: "luaapi/reload/problems_test.go TestAClusterReportsItsProblems", fact: func(all *status.Status) { all.Share = &s }}
}

// spoilAPIKey gives the API a certificate, and then a key that does not belong to it.
func spoilAPIKey(r *rig, isBroken bool) {
	issue := func(name string) string {
		template := checktest.CertificateFor("lb", time.Now(), time.Now().Add(90*day))
		return checktest.NewAuthority(r.T).Issue(r.T, r.dir, name, template, true)
	}
	used := issue("used")
	if !isBroken {
		return
	}
	pair, err := credential.NewPair(credential.PEM{Path: used + ".crt"}, credential.PEM{Path: used + ".key"})
	r.must(err)
	r.prepare = func(p *process) { p.api.pair = pair }
	r.restart(healthy, nil)
	r.must(os.Rename(issue("other")+".key", used+".key"))
}

const pairedVIP = healthy + `vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10" }`

func removeState(r *rig, isBroken bool) {
	if !isBroken {
		r.must(os.Mkdir(r.dir, 0o700))
		return
	}
	r.must(os.RemoveAll(r.dir))
	warning := r.command(engine.Order{Do: engine.DoWeight, Server: "web1", Weight: new(5)})[0].Warning
	if !strings.Contains(warning, "a restart would undo it") {
		r.Errorf("the command warns %q", warning)
	}
}

var shopKey = ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))

var provocations = map[model.ProblemName]provocation{
	model.ProblemServerDown: {source: `shop { check = web1(function() return false, "full" end) }`},
	model.ProblemServerFlapping: {
		source: `shop { check = check.lua { every = "2s", fall = 1, rise = 1, function(rs) return not broken() or rs.name ~= "web1" end } }`,
		set: func(r *rig, isBroken bool) {
			if !isBroken {
				pass(journal.FlapGap)
				return
			}
			for range journal.FlapOutages {
				r.setBroken(true)
				pass(4 * time.Second)
				r.setBroken(false)
				pass(4 * time.Second)
			}
		},
	},
	model.ProblemServerSuspect:  {raised: true, sourceTest: "engine/observe_test.go TestTheStatusExplainsASuspect"},
	model.ProblemServerDegraded: {source: checked, of: []string{"web1"}, result: checks.Result{Outcome: checks.Degraded, Reason: "busy"}},
	model.ProblemCertificateExpiring: {
		source: checked, of: []string{"web1"}, result: checks.Result{Outcome: checks.Degraded, Cause: checks.TLS, Reason: "certificate expires"},
	},
	model.ProblemCheckBroken: {source: `shop { check = web1(function() error "not JSON" end) }`},
	model.ProblemRollStopped: {set: func(r *rig, isBroken bool) {
		r.command(engine.Order{Do: map[bool]string{true: engine.DoDrain, false: engine.DoResume}[isBroken], Server: "web1", Owner: roll.Stopped})
	}},
	model.ProblemRemedyGaveUp: {source: `shop { check = web1(function() return false end) }
		on("down", remedy { max = 1, backoff = "2s", function() end })`},

	model.ProblemServiceAffected: {source: `shop { check = check.lua { every = "2s", function() return not broken() end } }`},
	model.ProblemRoleMissing: {source: `monitor "db" { real_server "192.168.0.1:80",
		check = check.lua { every = "2s", function() return broken() and "standby" or true end } }`},
	model.ProblemKernelRejected: {set: func(r *rig, isBroken bool) {
		r.kernel.rejects.Store(isBroken)
		r.command(engine.Order{Do: engine.DoWeight, Server: "web1", Weight: new(5)})
	}},
	model.ProblemServiceForeign: {source: `-- none`, set: func(r *rig, isBroken bool) {
		op := map[bool]ipvs.Op{true: ipvs.AddService, false: ipvs.DelService}[isBroken]
		r.kernel.Apply([]ipvs.Change{{Op: op, Service: ipvs.Service{ServiceKey: shopKey, Scheduler: "rr"}}})
		r.load(`shop { existing = "refuse" }`)
	}},
	model.ProblemServiceContested: {set: func(r *rig, isBroken bool) {
		for i := 0; isBroken && i < 6; i++ {
			r.kernel.Apply([]ipvs.Change{{Op: ipvs.SetService, Service: ipvs.Service{ServiceKey: shopKey, Scheduler: "sed"}}})
			pass(5 * time.Second)
		}
	}},
	model.ProblemDecisionFailed:  {set: reloading(`shop { policy = function() error "oops" end }`, healthy)},
	model.ProblemDecisionProblem: {set: reloading(`shop { policy = function(vs) return vs:up(), { problem = "two primaries" } end }`, healthy)},
	model.ProblemRemovalsDelayed: {source: `shop { max_change = { 1, within = "1h" }, check = check.lua { every = "2s", function() return not broken() end } }`},
	model.ProblemFailureUnconfirmed: {
		source: `shop { check = check.lua { every = "3m", fall = 10, function() return not broken() end } }`,
		set:    func(*rig, bool) { pass(3 * time.Minute) },
	},
	model.ProblemSourceFailed: {source: `shop { servers_from = source.lua { every = "2s", function()
		if broken() then return nil, "token refused" end
		return { "192.168.0.3:80" } end } }`},
	model.ProblemServerIgnored: {set: func(r *rig, isBroken bool) {
		if isBroken {
			r.command(engine.Order{Do: engine.DoAdd, Server: "192.168.0.3:81", Service: "shop"})
		}
		reloading(`shop { forward = "dr" }`, healthy)(r, isBroken)
	}},
	model.ProblemSorryPageFailed: {set: reloading(`shop { sorry_redirect = "https://status.example.org/" }`, healthy)},
	model.ProblemPinFailed:       {raised: true, sourceTest: "engine/vrrp_pin_test.go TestAKernelWithoutFOIsAProblemAndKeepsBalancing"},

	model.ProblemIsolated: {
		source: `isolation { hosts = 2, services = 1, hold = "1h" }` + checked, of: []string{"web1", "web2"},
		result: checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "no answer"},
	},
	model.ProblemChecksLate: {source: `probes { at_once = 1 }
		shop { check = check.lua { every = "2s", timeout = "20s", function() sleep(broken() and 5 or 0) return true end } }`},
	model.ProblemObserveLate: {raised: true, sourceTest: "engine/observe_test.go TestObserveThatCannotKeepUpIsAProblem"},
	model.ProblemFunctionFailed: {source: healthy + `on("change", function() assert(not broken()) end)`, set: func(r *rig, isBroken bool) {
		r.command(engine.Order{Do: engine.DoWeight, Server: "web1", Weight: new(5 + boolCount(isBroken))})
	}},
	model.ProblemJobFailed: {source: `every("2s", function() assert(not broken()) end)`},
	model.ProblemNotifierFailed: {source: `local say = notify.call { gather = "1s", refresh = "5s", function() return not broken() end }
		every("5s", function() say "hello" end)`},
	model.ProblemDataStale: {raised: true, sourceTest: "luaapi/reload/followed_test.go TestFollowedDataDeclaresVirtualServers"},
	model.ProblemPolicyRestarted: {
		sourceTest: "luaapi/reload/restart_test.go TestAPolicyOverItsMemoryLimitIsRestarted",
		set: func(r *rig, isBroken bool) {
			r.edit = func(c *engine.Config) { c.Restarted = map[bool]string{true: "once"}[isBroken] }
			r.load(healthy)
		},
	},

	model.ProblemVIPUnfit: {source: healthy + `announce "203.0.113.10" { fit = function() return not broken(), "told so" end }`},
	model.ProblemTrackFailed: {source: healthy + `vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10",
		track = { { check.lua { every = "2s", function() return not broken() end }, name = "proxy", weight = -20 } } }`},
	model.ProblemVIPFault: {set: func(r *rig, isBroken bool) {
		r.kernel.SetInterfaces("eth0")
		reloading(strings.Replace(pairedVIP, "id =", `sync = "eht1", id =`, 1), pairedVIP)(r, isBroken)
	}},
	model.ProblemPeerGone: {
		source: pairedVIP, saves: true, sourceTest: "engine/vrrp/peer_test.go TestARestartRemembersThePeer",
		set: func(r *rig, isBroken bool) {
			if isBroken {
				r.store.Records("peer").Keep("web", "10.0.0.3")
			} else {
				r.command(engine.Order{Do: engine.DoResume, Server: "web"})
			}
			r.restart(pairedVIP, nil)
		},
	},
	model.ProblemClusterUnreachable: inCluster(share.Status{Problems: []string{"alone"}}),
	model.ProblemClusterDisagrees:   inCluster(share.Status{Directors: []share.Director{{Name: "lb2"}}, Problems: []string{"lb2 abstains"}}),
	model.ProblemCutOff:             inCluster(share.Status{CutOff: true}),

	model.ProblemPolicyRejected:  reported(model.ProblemPolicyRejected, "luaapi/reload/problems_test.go TestEachRejectedPolicyIsAProblem"),
	model.ProblemPolicyUnsaved:   reported(model.ProblemPolicyUnsaved, "luaapi/reload/start_test.go TestPoliciesThatAreTooLargeAreNotSaved"),
	model.ProblemStateUnwritable: {saves: true, set: removeState},
	model.ProblemStateLost: {saves: true, set: func(r *rig, isBroken bool) {
		if isBroken {
			r.restart(healthy, func() { r.must(os.WriteFile(r.dir+"/state.db", []byte("damaged"), 0o600)) })
		} else {
			r.must(os.Remove(r.dir + "/lost"))
		}
	}},
	model.ProblemCommandUnsaved:  {saves: true, set: removeState},
	model.ProblemTLSFilesInvalid: {saves: true, set: spoilAPIKey},
	model.ProblemKeyExpiring: {ahead: 80 * day, set: func(r *rig, isBroken bool) {
		lifetime := map[bool]time.Duration{true: 90 * day, false: 180 * day}[isBroken]
		_, err := r.keys.Change(r.Context(), admin.KeyRequest{New: &admin.Key{Name: "deploy", Role: admin.RoleRead, Until: time.Now().Add(lifetime)}})
		r.must(err)
	}},
	model.ProblemDashboardFailed: {saves: true, set: func(r *rig, isBroken bool) {
		r.prepare = nil
		if isBroken {
			r.prepare = func(p *process) { p.dashboard = openDashboard(DashboardConfig{Addr: r.kernel.taken}, p.log) }
		}
		r.restart(healthy, nil)
	}},
	model.ProblemDiagnosisFailed: reported(model.ProblemDiagnosisFailed, "cmd/luavs/internal/watch/problems_test.go TestAnUnreadableConnectionTableIsAProblem"),

	"forwarding-off": {sourceTest: "cmd/luavs/internal/watch/watcher_test.go TestProblemIsRecordedOnceAcrossRestarts", fact: func(s *status.Status) {
		s.Findings = []status.Finding{{Name: "forwarding-off", Severity: status.SeverityProblem, Effect: "No client is served.", Evidence: "it is 0", Advice: "Set it."}}
	}},
}

const day = 24 * time.Hour

// provoke runs f with a rig on which all is well, and a function that makes the problem begin or end.
func provoke(t *testing.T, name model.ProblemName, f func(r *rig, set func(isBroken bool))) {
	p := provocations[name]
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	r := &rig{kernel: &faultyKernel{Memory: ipvs.NewMemory(), taken: netip.MustParseAddrPort(other.Addr().String())}, fact: p.fact, ahead: p.ahead}
	if p.saves {
		r.dir = t.TempDir() + "/state"
	}
	r.edit = func(c *engine.Config) { p.editConfig(r, name, c) }
	synctest.Test(t, func(t *testing.T) {
		r.T = t
		r.start()
		defer func() { r.stop() }()
		r.load(p.policy())
		pass(time.Minute)
		if all, health := r.open(); health.Condition != outlook.Well {
			t.Fatalf("at first: %v; %+v", health, all)
		}
		f(r, func(isBroken bool) {
			r.setBroken(isBroken)
			if p.set != nil {
				p.set(r, isBroken)
			}
		})
	})
}

func (p provocation) policy() string {
	if p.source == "" {
		return healthy
	}
	return p.source
}

func (p provocation) editConfig(r *rig, name model.ProblemName, c *engine.Config) {
	if p.raised {
		c.Problems = func() []model.Problem {
			raised := model.NewProblem(name, "evidence")
			raised.Service, raised.Addr = shopKey.String(), "192.168.0.1:80"
			return slices.Repeat([]model.Problem{raised}, boolCount(r.isBroken.Load()))
		}
	}
	if p.of == nil {
		return
	}
	for i := range c.Services[0].Servers {
		srv := &c.Services[0].Servers[i]
		srv.Checks = slices.Clone(srv.Checks) // servers share them
		srv.Checks[0].Probe = checks.Func(func(context.Context, checks.Target) checks.Result {
			if r.isBroken.Load() && slices.Contains(p.of, srv.Name) {
				return p.result
			}
			return checks.Result{Outcome: checks.Pass}
		})
	}
}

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
		s, p := status.Status{Policies: []status.PolicyStatus{{Name: "other.lua"}, {Name: rigPolicy}}}, model.NewProblem(name, "evidence")
		p.Policy, s.Policies[1].Isolated = rigPolicy, name == model.ProblemIsolated
		s.SetOpen([]model.Problem{p})
		s.Open = nil
		if got := outlook.DirectorProblems(s); len(got) != 1 || got[0].Name != name || got[0].Evidence != p.Evidence {
			t.Errorf("%s: the fields give %+v", name, got)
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
	path := checktest.NewAuthority(t).Issue(t, t.TempDir(), "api", checktest.CertificateFor("lb", now, now.Add(90*day)), true)
	pair, err := credential.NewPair(credential.PEM{Path: path + ".crt"}, credential.PEM{Path: path + ".key"})
	if err != nil {
		t.Fatal(err)
	}
	for after, want := range map[time.Duration]int{75 * day: 0, 77 * day: 1} {
		if got := model.EvidenceOf(apiPort{pair: pair}.problems(now.Add(after)), model.ProblemCertificateExpiring); len(got) != want {
			t.Errorf("after %v: %q", after, got)
		}
	}
}

// expectComplete checks that a problem has all its parts, and decides the overall health.
func (r *rig) expectComplete(name model.ProblemName, began time.Time) {
	all, health := r.open()
	p := all[slices.IndexFunc(all, func(p model.Problem) bool { return p.Name == name })]
	if p.Evidence == "" || p.Effect == "" || p.Advice == "" || p.Since.Before(began) || !p.Since.Before(time.Now()) {
		r.Errorf("it lacks a part: %+v", p)
	}
	if health.Condition != outlook.Bad && (p.Severity == model.Critical || health.Condition != outlook.Warn) {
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
	for _, name := range []model.ProblemName{model.ProblemServerDown, model.ProblemCheckBroken, model.ProblemJobFailed, model.ProblemSourceFailed, model.ProblemRemedyGaveUp} {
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

func TestTheOutageOfAStandbyBeginsWithItsFailure(t *testing.T) {
	provoke(t, model.ProblemServerDown, func(r *rig, set func(bool)) {
		r.load(`shop { check = check.lua { every = "2s", function(rs) return rs.name == "web2" or not broken() and "standby" end } }`)
		pass(time.Minute)
		failed := time.Now()
		set(true)
		pass(time.Minute)
		if all, _ := r.open(); len(all) != 1 || all[0].Since.Before(failed) {
			r.Errorf("it failed at %v, and the problems are %+v", failed, all)
		}
		set(false)
		pass(time.Minute)
		outages := r.engine.Journal().Outages(journal.Subject{Service: shopKey.String(), Addr: "192.168.0.1:80"})
		if len(outages) != 1 || outages[0].Since.Before(failed) || outages[0].Until.IsZero() {
			r.Errorf("it failed at %v for a minute, and its outages are %+v", failed, outages)
		}
	})
}

func TestAChangeIsRecordedOnlyWithItsCause(t *testing.T) {
	for name, policy := range map[string]string{"no function": "nil", "a slow function": "function(vs) sleep(0.5) return vs:up() end"} {
		t.Run(name, func(t *testing.T) {
			provoke(t, model.ProblemServerDown, func(r *rig, _ func(bool)) {
				r.load(`shop { policy = ` + policy + `, check = web1(function() return false end) }`)
				r.command(engine.Order{Do: engine.DoDrain, Server: "web1"})
				pass(time.Minute)
				seen := r.engine.Journal().Find(journal.Query{}).Revision
				r.command(engine.Order{Do: engine.DoWeight, Server: "web1", Weight: new(3)}) // it is out, so nothing changes
				pass(2 * time.Second)
				r.command(engine.Order{Do: engine.DoWeight, Server: "web2", Weight: new(5), Why: "faster"})
				pass(2 * time.Second)
				var got []string
				for _, e := range r.engine.Journal().Find(journal.Query{After: seen}).Entries {
					got = append(got, e.Subjects[0].Server+": "+e.DidText())
				}
				if diff := cmp.Diff([]string{"web1: ", "web2: gave web2 weight 5 (shop has 1 in rotation)"}, got); diff != "" {
					r.Error(diff)
				}
			})
		})
	}
}
