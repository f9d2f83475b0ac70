package daemon

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
	model.ProblemServerSuspect: {raised: true, sourceTest: "engine/observe_test.go TestTheStatusExplainsASuspect"},
	model.ProblemServerDegraded: {source: checked, of: []string{"web1"},
		result: checks.Result{Outcome: checks.Degraded, Reason: "busy"}},
	model.ProblemCertificateExpiring: {
		source: checked, of: []string{"web1"}, result: checks.Result{Outcome: checks.Degraded,
			Cause: checks.TLS, Reason: "certificate expires"},
	},
	model.ProblemCheckBroken: {source: `shop { check = web1(function() error "not JSON" end) }`},
	model.ProblemRollStopped: {set: func(r *rig, isBroken bool) {
		r.command(engine.Order{Do: map[bool]string{true: engine.DoDrain, false: engine.DoResume}[isBroken],
			Server: "web1", Owner: roll.Stopped})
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
			r.kernel.Apply([]ipvs.Change{{Op: ipvs.SetService,
				Service: ipvs.Service{ServiceKey: shopKey, Scheduler: "sed"}}})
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
	model.ProblemPinFailed: {raised: true,
		sourceTest: "engine/vrrp_pin_test.go TestAKernelWithoutFOIsAProblemAndKeepsBalancing"},

	model.ProblemIsolated: {
		source: `isolation { hosts = 2, services = 1, hold = "1h" }` + checked, of: []string{"web1", "web2"},
		result: checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "no answer"},
	},
	model.ProblemChecksLate: {source: `probes { at_once = 1 }
		shop { check = check.lua { every = "2s", timeout = "20s", function() sleep(broken() and 5 or 0) return true end } }`},
	model.ProblemObserveLate: {raised: true,
		sourceTest: "engine/observe_test.go TestCountingConnectionsTooRarelyIsAProblemForABusyService"},
	model.ProblemFunctionFailed: {source: healthy + `on("change", function() assert(not broken()) end)`, set: func(r *rig, isBroken bool) {
		r.command(engine.Order{Do: engine.DoWeight, Server: "web1", Weight: new(5 + boolCount(isBroken))})
	}},
	model.ProblemJobFailed: {source: `every("2s", function() assert(not broken()) end)`},
	model.ProblemNotifierFailed: {source: `local say = notify.call { gather = "1s", refresh = "5s", function() return not broken() end }
		every("5s", function() say "hello" end)`},
	model.ProblemDataStale: {raised: true,
		sourceTest: "luaapi/reload/followed_test.go TestFollowedDataDeclaresVirtualServers"},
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
	model.ProblemClusterDisagrees: inCluster(share.Status{Directors: []share.Director{{Name: "lb2"}},
		Problems: []string{"lb2 abstains"}}),
	model.ProblemPeerUnreachable: {
		sourceTest: "luaapi/reload/share_peers_test.go TestPeersReportWhoCannotBeReached",
		fact: func(s *status.Status) {
			s.Share = &share.Status{Peers: []share.Peer{{Problem: "lb2 cannot be reached"}}}
		},
	},
	model.ProblemDirectorGone: {
		sourceTest: "luaapi/reload/share_crash_test.go TestShareReportsACrashButNoCleanStop",
		fact:       func(all *status.Status) { all.Share = &share.Status{Missing: []string{"lb2"}} },
	},
	model.ProblemCutOff: inCluster(share.Status{CutOff: true}),

	model.ProblemPolicyRejected: reported(model.ProblemPolicyRejected,
		"luaapi/reload/problems_test.go TestEachRejectedPolicyIsAProblem"),
	model.ProblemPolicyUnsaved: reported(model.ProblemPolicyUnsaved,
		"luaapi/reload/start_test.go TestPoliciesThatAreTooLargeAreNotSaved"),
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
		_, err := r.keys.Change(r.Context(),
			admin.KeyRequest{New: &admin.Key{Name: "deploy", Role: admin.RoleRead, Until: time.Now().Add(lifetime)}})
		r.must(err)
	}},
	model.ProblemDashboardFailed: {saves: true, set: func(r *rig, isBroken bool) {
		r.prepare = nil
		if isBroken {
			r.prepare = func(p *process) { p.dashboard = openDashboard(DashboardConfig{Addr: r.kernel.taken}, p.log) }
		}
		r.restart(healthy, nil)
	}},
	model.ProblemDiagnosisFailed: reported(model.ProblemDiagnosisFailed,
		"cmd/luavs/internal/watch/problems_test.go TestAnUnreadableConnectionTableIsAProblem"),

	"forwarding-off": {sourceTest: "cmd/luavs/internal/watch/watcher_test.go TestProblemIsRecordedOnceAcrossRestarts", fact: func(s *status.Status) {
		s.Findings = []status.Finding{{Name: "forwarding-off", Severity: status.SeverityProblem,
			Effect: "No client is served.", Evidence: "it is 0", Advice: "Set it."}}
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
	r := &rig{kernel: &faultyKernel{Memory: ipvs.NewMemory(), taken: netip.MustParseAddrPort(other.Addr().String())},
		fact: p.fact, ahead: p.ahead}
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
