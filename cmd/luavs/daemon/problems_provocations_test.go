package daemon

import (
	"cmp"
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/checks/credential"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/roll"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/checktest"
	"luavs/ipvs"
)

// A provocation says how a test makes one kind of problem begin and end on a rig. For many problems a policy is enough,
// because its Lua code can call broken(); see policyPrelude.
type provocation struct {
	// policy is the source of the policy. The default is healthyShop.
	policy string

	// needsStateDir gives the rig a state directory instead of a state in memory.
	needsStateDir bool

	// keyClockOffset is passed on to the rig.
	keyClockOffset time.Duration

	// begin and end are called when the problem is to begin and to end. Either may be nil.
	begin, end func(*rig)

	// While the problem lasts, the checks of the servers in affected have this result.
	affected []string
	result   check.Result

	// A problem whose real cause needs real time or another director is injected instead. Either editStatus adds its
	// facts to the status, or injectForWeb1 makes the policy report it for that server.
	editStatus    func(*status.Status)
	injectForWeb1 bool

	// For an injected problem, sourceTest names the test that provokes its real cause, as in "engine/a_test.go TestA".
	sourceTest string
}

const (
	healthyShop = `shop {}`

	// checkedShop is for provocations with a result, which replace its check before it can connect to anything.
	checkedShop = `shop { check = check.tcp { every = "2s" } }`

	shopWithVRRP = healthyShop + `vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10" }`

	day = 24 * time.Hour

	// forwardingOff stands for all the problems that the network diagnosis finds.
	forwardingOff problem.Name = "forwarding-off"
)

// provocations has an entry for each kind of problem. TestEachKindOfProblemReachesEveryReader fails if one is missing.
var provocations = map[problem.Name]provocation{
	// These problems concern a real server.
	problem.ServerDown: {policy: `shop { check = web1(function() return false, "full" end) }`},
	problem.ServerFlapping: {
		policy: `
			shop { check = check.lua { every = "2s", fall = 1, rise = 1, function(rs)
			  return not broken() or rs.name ~= "web1"
			end } }`,
		begin: flap,
		end:   waiting(history.FlapGap),
	},
	problem.ServerSuspect: {
		injectForWeb1: true,
		sourceTest:    "engine/control/server_observe_test.go TestTheStatusExplainsASuspect",
	},
	problem.ServerDegraded: {
		policy:   checkedShop,
		affected: []string{"web1"},
		result:   check.Result{Outcome: check.Degraded, Reason: "busy"},
	},
	problem.ServerDoubted: {policy: `
		virtual_server "10.0.0.1:80" { name = "shop", servers_from = source.lua { every = "2s", function()
		  return { { "192.168.0.1:80", name = "web1", state = broken() and "drain" or nil, failing = true, doubt = "agent" } }
		end } }`},
	problem.ServerFull: {policy: `
		virtual_server "10.0.0.1:80" {
		  name = "shop", real_server "192.168.0.1:80" { name = "web1" },
		  check = check.lua { every = "2s", function() return broken() and "busy" or true end },
		}`},
	problem.ServerForced: {
		begin: commanding(request.Command{Do: request.DoForce, Server: "web1", For: "24h"}),
		end:   commanding(request.Command{Do: request.DoResume, Server: "web1"}),
	},
	problem.CertificateExpiring: {
		policy:   checkedShop,
		affected: []string{"web1"},
		result:   check.Result{Outcome: check.Degraded, Cause: check.TLS, Reason: "certificate expires"},
	},
	problem.CheckBroken: {policy: `shop { check = web1(function() error "not JSON" end) }`},
	problem.RollStopped: {
		begin: commanding(request.Command{Do: request.DoDrain, Server: "web1", Owner: roll.Stopped}),
		end:   commanding(request.Command{Do: request.DoResume, Server: "web1", Owner: roll.Stopped}),
	},
	problem.ServerLeftOut: {policy: `
		local web = shop {}
		every("2s", function()
		  local rs = web:find "web1"
		  if not broken() then return rs:resume() end
		  rs:drain "backup"
		  error "disk full"
		end)`},
	problem.RemedyGaveUp: {policy: `
		shop { check = web1(function() return false end) }
		on("down", remedy { max = 1, backoff = "2s", function() end })`},
	problem.WindowRefused: {
		begin: loading(`shop { keep = 2 } window { cron = "* * * * *", duration = "1h", maintenance = { "web1" } }`),
		end:   loading(healthyShop),
	},

	// These problems concern a virtual server.
	problem.ServiceAffected: {policy: `
		shop { check = check.lua { every = "2s", function() return not broken() end } }`},
	problem.RoleMissing: {policy: `
		monitor "db" {
		  real_server "192.168.0.1:80",
		  check = check.lua { every = "2s", function() return broken() and "standby" or true end },
		}`},
	problem.KernelRejected: {
		begin: func(r *rig) {
			r.kernel.rejects.Store(true)
			r.setWeightOfWeb1(5)
		},
		end: func(r *rig) { r.kernel.rejects.Store(false) },
	},
	problem.ServiceForeign: {
		policy: `-- The shop is declared only after another program has created it.`,
		begin: func(r *rig) {
			r.editShopInKernel(ipvs.AddService, "rr")
			r.load(`shop { existing = "refuse" }`)
		},
		end: func(r *rig) {
			r.editShopInKernel(ipvs.DelService, "rr")
			r.load(`shop { existing = "refuse" }`)
		},
	},
	problem.ServiceContested: {begin: func(r *rig) {
		for range 6 {
			r.editShopInKernel(ipvs.SetService, "sed")
			advance(r.config.Resync)
		}
	}},
	problem.DecisionFailed: {
		begin: loading(`shop { policy = function() error "oops" end }`),
		end:   loading(healthyShop),
	},
	problem.DecisionProblem: {
		begin: loading(`shop { policy = function(vs) return vs:up(), { problem = "two primaries" } end }`),
		end:   loading(healthyShop),
	},
	problem.SplitBrain: {
		begin: loading(`shop { policy = function(vs) return vs:up(), { primaries = vs:up() } end }`),
		end:   loading(healthyShop),
	},
	problem.RemovalsDelayed: {policy: `
		shop {
		  max_change = { 1, within = "1h" },
		  check = check.lua { every = "2s", function() return not broken() end },
		}`},
	problem.FailureUnconfirmed: {
		policy: `shop { check = check.lua { every = "3m", fall = 10, function() return not broken() end } }`,
		begin:  waiting(3 * time.Minute),
		end:    waiting(3 * time.Minute),
	},
	problem.SourceFailed: {policy: `
		shop { servers_from = source.lua { every = "2s", function()
		  if broken() then return nil, "token refused" end
		  return { "192.168.0.3:80" }
		end } }`},
	problem.ServerIgnored: {
		// Direct routing cannot translate ports, so the added server becomes invalid.
		begin: func(r *rig) {
			r.command(request.Command{Do: request.DoAdd, Server: "192.168.0.3:81", Service: "shop"})
			r.load(`shop { forward = "dr" }`)
		},
		end: loading(healthyShop),
	},
	problem.SorryPageFailed: {
		// No sorry page can listen on a rig; see faultyKernel.Local.
		begin: loading(`shop { sorry_redirect = "https://status.example.org/" }`),
		end:   loading(healthyShop),
	},
	problem.PinFailed: {
		injectForWeb1: true,
		sourceTest:    "engine/control/vrrp_pin_test.go TestAKernelWithoutFOIsAProblemAndKeepsBalancing",
	},

	// These problems concern a whole policy.
	problem.Isolated: {
		policy:   `isolation { hosts = 2, services = 1, hold = "1h" }` + checkedShop,
		affected: []string{"web1", "web2"},
		result:   check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "no answer"},
	},
	problem.ChecksLate: {policy: `
		probes { at_once = 1 }
		shop { check = check.lua { every = "2s", timeout = "20s", function()
		  sleep(broken() and 5 or 0)
		  return true
		end } }`},
	problem.PolicyOverloaded: {
		injectForWeb1: true,
		sourceTest:    "luaapi/tests/runtime/overload_test.go TestAnOverloadIsOneProblemOfThePolicy",
	},
	problem.ObserveLate: {
		injectForWeb1: true,
		sourceTest:    "engine/control/server_observe_test.go TestCountingConnectionsTooRarelyIsAProblemForABusyService",
	},
	problem.FunctionFailed: {
		// Each new weight makes the handler run.
		policy: healthyShop + `on("change", function() assert(not broken()) end)`,
		begin:  func(r *rig) { r.setWeightOfWeb1(6) },
		end:    func(r *rig) { r.setWeightOfWeb1(5) },
	},
	problem.AlertFiring: {policy: `alert "queue" { every = "2s", function() return broken() == true, "too long" end }`},
	problem.JobFailed:   {policy: `every("2s", function() assert(not broken()) end)`},
	problem.NotifierFailed: {policy: `
		local say = notify.call { gather = "1s", refresh = "5s", function() return not broken() end }
		every("5s", function() say "hello" end)`},
	problem.DataStale: {
		injectForWeb1: true,
		sourceTest:    "luaapi/reload/followed_test.go TestFollowedDataDeclaresVirtualServers",
	},
	problem.ListFull: {
		begin: loading(healthyShop + `history = { 1, [2^20 - 1] = 1, [2^20] = 1 }`),
		end:   loading(healthyShop),
	},
	problem.PolicyRestarted: {
		begin: func(r *rig) {
			r.editConfig = func(c *config.Config) { c.Restarted = "once" }
			r.load(healthyShop)
		},
		end: func(r *rig) {
			r.editConfig = nil
			r.load(healthyShop)
		},
		sourceTest: "luaapi/reload/restart_test.go TestAPolicyOverItsMemoryLimitIsRestarted",
	},

	// These problems concern a VIP or the cluster.
	problem.VIPUnfit: {policy: healthyShop + `
		announce "203.0.113.10" { fit = function() return not broken(), "told so" end }`},
	problem.TrackFailed: {policy: healthyShop + `
		local proxy = check.lua { every = "2s", function() return not broken() end }
		vrrp "web" {
		  interface = "eth0", id = 51, addresses = "203.0.113.10",
		  track = { { proxy, name = "proxy", weight = -20 } },
		}`},
	problem.VIPFault: {
		// The name of the interface for connection synchronisation is misspelt.
		begin: func(r *rig) {
			r.kernel.SetInterfaces("eth0")
			r.load(healthyShop + `
				vrrp "web" { interface = "eth0", sync = "eht1", id = 51, addresses = "203.0.113.10" }`)
		},
		end: loading(shopWithVRRP),
	},
	problem.NoMaster: {policy: healthyShop + `
		local proxy = check.lua { every = "2s", function() return not broken() end }
		vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10", strict_track = true, track = proxy }`},
	problem.VIPUnserved: {policy: `
		local nginx = check.lua { every = "2s", function() return not broken() end }
		vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10", track = nginx }`},
	problem.MasterNotRepeated: {
		policy: healthyShop + `
			local function restart() store.set("restarting", broken(), { ttl = "3s" }) end
			vrrp "web" {
			  interface = "eth0", id = 51, addresses = "203.0.113.10",
			  fit = function() return not store.get "restarting" end,
			  on = { master = restart, unfit = function() end },
			}
			on("start", function() spawn(function()
			  repeat sleep "1s" until broken()
			  restart()
			end) end)`,
		begin: waiting(20 * time.Second),
		end:   commanding(request.Command{Do: request.DoResume, Server: "web"}),
	},
	problem.VIPUnconfirmed: {
		editStatus: func(s *status.Status) {
			s.Findings = []status.Finding{{
				Name: "vip-missing", Severity: status.SeverityHint, Suspected: true,
				Services: []string{"shop"}, Evidence: "no host answers",
			}}
		},
		sourceTest: "cmd/luavs/doctor/networks_test.go TestHealthyAndBrokenNetworks",
	},
	problem.PeerGone: {
		// The saved state names a peer that never appears. Resuming the VIP makes the director forget that peer.
		policy:        shopWithVRRP,
		needsStateDir: true,
		begin: func(r *rig) {
			r.store.Records("peer").Save("web", "10.0.0.3")
			r.restart(shopWithVRRP)
		},
		end: func(r *rig) {
			r.command(request.Command{Do: request.DoResume, Server: "web"})
			r.restart(shopWithVRRP)
		},
		sourceTest: "engine/ha/vrrp/peer_test.go TestARestartRemembersThePeer",
	},
	problem.DirectorStopped: {
		policy:        shopWithVRRP,
		needsStateDir: true,
		begin: func(r *rig) {
			r.store.Records("peer").Save("stopped/web", map[string]time.Time{"10.0.0.3": time.Now().Add(-15 * time.Minute)})
			r.restart(shopWithVRRP)
		},
		end:        func(r *rig) { r.command(request.Command{Do: request.DoResume, Server: "web"}) },
		sourceTest: "engine/ha/vrrp/peer_test.go TestAStoppedDirectorIsExpectedBack",
	},
	problem.ClusterUnreachable: injectCluster(clusterSourceTest, cluster.Status{Problems: []string{"alone"}}),
	problem.ClusterDisagrees: injectCluster(clusterSourceTest,
		cluster.Status{Directors: []cluster.Director{{Name: "lb2"}}, Problems: []string{"lb2 abstains"}}),
	problem.CutOff: injectCluster(clusterSourceTest, cluster.Status{CutOff: true}),
	problem.PeerUnreachable: injectCluster("luaapi/reload/share_peers_test.go TestPeersReportWhoCannotBeReached",
		cluster.Status{Peers: []cluster.Peer{{Problem: "lb2 cannot be reached"}}}),
	problem.PeerDiffers: injectCluster("cmd/luavs/daemon/offer_reporter_test.go TestAPairWarnsOnceOfAForgottenPolicy",
		cluster.Status{Differences: []cluster.Difference{{Kind: cluster.DiffersInService, Services: []string{"shop"}, IsOverdue: true}}}),
	problem.DirectorGone: injectCluster("luaapi/reload/share_crash_test.go TestShareReportsACrashButNoCleanStop",
		cluster.Status{Missing: []string{"lb2"}}),

	// These problems concern the daemon.
	problem.PolicyRejected: injectProblem(problem.PolicyRejected,
		"luaapi/reload/problems_test.go TestEachRejectedPolicyIsAProblem"),
	problem.PolicyUnsaved: injectProblem(problem.PolicyUnsaved,
		"luaapi/reload/start_test.go TestPoliciesThatAreTooLargeAreNotSaved"),
	problem.DaemonCrashed: injectProblem(problem.DaemonCrashed,
		"cmd/luavs/tests/e2e/crash_test.go TestTheNextStartReportsACrashAndKeepsItsTrace"),
	problem.StateUnwritable: {needsStateDir: true, begin: removeStateDir, end: restoreStateDir},
	problem.CommandUnsaved:  {needsStateDir: true, begin: removeStateDir, end: restoreStateDir},
	problem.StateLost: {
		needsStateDir: true,
		begin: func(r *rig) {
			r.stop()
			r.must(os.WriteFile(filepath.Join(r.stateDir, "state.db"), []byte("damaged"), 0o600))
			r.start()
			r.load(healthyShop)
		},
		// An operator acknowledges the loss by deleting the file that describes it.
		end: func(r *rig) { r.must(os.Remove(filepath.Join(r.stateDir, "lost"))) },
	},
	problem.TLSFilesInvalid: {
		needsStateDir: true,
		begin:         mismatchAPIKey,
		end:           func(r *rig) { r.issueCertificate("api") },
	},
	problem.KeyExpiring: {
		keyClockOffset: 80 * day,
		begin:          creatingAPIKey(90 * day),
		end:            creatingAPIKey(180 * day),
	},
	problem.DashboardFailed: {
		needsStateDir: true,
		begin: func(r *rig) {
			r.prepare = func(p *process) {
				p.config.Dashboard.Addr = r.kernel.takenAddr
				p.openOptionalPorts()
			}
			r.restart(healthyShop)
		},
		end: func(r *rig) {
			r.prepare = nil
			r.restart(healthyShop)
		},
	},
	problem.ListenerFailed: injectProblem(problem.ListenerFailed,
		"cmd/luavs/daemon/start_test.go TestADirectorStartsWithWhatItHas"),
	problem.PrerequisiteMissing: injectProblem(problem.PrerequisiteMissing,
		"cmd/luavs/daemon/start_test.go TestARunningDirectorReportsWhatItsNextStartWouldLack"),
	problem.OutageUnconfirmed: injectProblem(problem.OutageUnconfirmed,
		"cmd/luavs/doctor/watch/clients_test.go TestFailuresAreWeighedAgainstSuccesses"),
	problem.DiagnosisFailed: injectProblem(problem.DiagnosisFailed,
		"cmd/luavs/doctor/watch/problems_test.go TestAnUnreadableConnectionTableIsAProblem"),
	forwardingOff: {
		editStatus: func(s *status.Status) {
			s.Findings = []status.Finding{{
				Name:     status.FindingName(forwardingOff),
				Severity: status.SeverityProblem,
				Effect:   "No client is served.",
				Evidence: "it is 0",
				Advice:   "Set it.",
			}}
		},
		sourceTest: "cmd/luavs/doctor/watch/watcher_test.go TestProblemIsRecordedOnceAcrossRestarts",
	},
}

const clusterSourceTest = "luaapi/reload/share_crash_test.go TestAClusterReportsItsProblems"

// injectCluster returns a provocation that puts a state of the cluster into the status.
func injectCluster(sourceTest string, cluster cluster.Status) provocation {
	return provocation{sourceTest: sourceTest, editStatus: func(s *status.Status) { s.Share = &cluster }}
}

// injectProblem returns a provocation that puts a problem of the daemon into the status.
func injectProblem(name problem.Name, sourceTest string) provocation {
	add := func(s *status.Status) { s.Reported = append(s.Reported, problem.New(name, "evidence")) }
	return provocation{sourceTest: sourceTest, editStatus: add}
}

// The following functions return steps with which a provocation can begin or end.

func loading(source string) func(*rig) {
	return func(r *rig) { r.load(source) }
}

func commanding(command request.Command) func(*rig) {
	return func(r *rig) { r.command(command) }
}

func waiting(d time.Duration) func(*rig) {
	return func(*rig) { advance(d) }
}

func creatingAPIKey(lifetime time.Duration) func(*rig) {
	return func(r *rig) {
		key := &api.Key{Name: "deploy", Role: api.RoleRead, Until: time.Now().Add(lifetime)}
		_, err := r.keys.Change(r.Context(), api.KeyRequest{New: key})
		r.must(err)
	}
}

// flap causes just enough short outages for a server to count as flapping.
func flap(r *rig) {
	for range history.FlapOutages {
		r.setBroken(true)
		advance(4 * time.Second)
		r.setBroken(false)
		advance(4 * time.Second)
	}
}

// removeStateDir makes saving fail, and gives a command that cannot be saved. The command must warn about that.
func removeStateDir(r *rig) {
	r.must(os.RemoveAll(r.stateDir))

	result := r.setWeightOfWeb1(5)

	if want := "a restart would undo it"; !strings.Contains(result.Warning, want) {
		r.Errorf("got the warning %q, want %q in it", result.Warning, want)
	}
}

func restoreStateDir(r *rig) { r.must(os.Mkdir(r.stateDir, 0o700)) }

// mismatchAPIKey gives the API a certificate, and then replaces its private key with that of another certificate.
func mismatchAPIKey(r *rig) {
	used := r.issueCertificate("api")
	pair, err := credential.NewPair(credential.PEM{Path: used + ".crt"}, credential.PEM{Path: used + ".key"})
	r.must(err)
	r.prepare = func(p *process) { p.api.pair = pair }
	r.restart(healthyShop)

	other := r.issueCertificate("other")
	r.must(os.Rename(other+".key", used+".key"))
}

// issueCertificate writes a certificate and its key to the state directory. It returns their path without extension.
func (r *rig) issueCertificate(name string) string { return issueFor90Days(r.T, r.stateDir, name) }

// issueFor90Days writes a self-signed certificate to NAME.crt and its key to NAME.key in a directory. It returns their
// path without the extension.
func issueFor90Days(t *testing.T, dir, name string) string {
	const selfSigned = true
	template := checktest.CertificateFor("lb", time.Now(), time.Now().Add(90*day))
	return checktest.NewAuthority(t).Issue(t, dir, name, template, selfSigned)
}

func (r *rig) setWeightOfWeb1(weight int) request.Result {
	return r.command(request.Command{Do: request.DoWeight, Server: "web1", Weight: &weight})[0]
}

// editShopInKernel changes the shop's service in the kernel, as another program would.
func (r *rig) editShopInKernel(op ipvs.Op, scheduler string) {
	r.kernel.Apply([]ipvs.Change{{Op: op, Service: ipvs.Service{ServiceKey: shopKey, Scheduler: scheduler}}})
}

// provoke runs a test in virtual time, on a rig that has the policy of a problem's provocation and on which all is
// well. The test calls setBroken to make the problem begin and end.
func provoke(t *testing.T, name problem.Name, test func(r *rig, setBroken func(bool))) {
	p := provocations[name]

	// This socket occupies an address, on which sorry pages and the dashboard then fail to listen.
	occupant, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer occupant.Close()

	r := &rig{
		kernel:         &faultyKernel{Memory: ipvs.NewMemory(), takenAddr: occupant.Addr().(*net.TCPAddr).AddrPort()},
		editStatus:     p.editStatus,
		keyClockOffset: p.keyClockOffset,
	}
	r.editConfig = func(c *config.Config) { p.editConfig(r, name, c) }
	if p.needsStateDir {
		r.stateDir = filepath.Join(t.TempDir(), "state")
	}

	synctest.Test(t, func(t *testing.T) {
		r.T = t
		r.start()
		defer func() { r.stop() }() // A restart replaces r.stop.
		r.load(p.source())
		advance(time.Minute)
		r.expectWell("at first")

		test(r, func(isBroken bool) { p.setBroken(r, isBroken) })
	})
}

func (p provocation) setBroken(r *rig, isBroken bool) {
	r.setBroken(isBroken)

	step := p.end
	if isBroken {
		step = p.begin
	}
	if step != nil {
		step(r)
	}
}

func (p provocation) source() string { return cmp.Or(p.policy, healthyShop) }

// editConfig puts the fields injectForWeb1, affected and result into effect.
func (p provocation) editConfig(r *rig, name problem.Name, c *config.Config) {
	if p.injectForWeb1 {
		c.Problems = func() []problem.Problem {
			if !r.isBroken.Load() {
				return nil
			}
			want := problem.New(name, "evidence")
			want.Service = shopKey.String()
			want.Addr = web1Addr
			return []problem.Problem{want}
		}
	}

	if len(p.affected) == 0 {
		return
	}
	for i := range c.Services[0].Servers {
		srv := &c.Services[0].Servers[i]
		replaceProbe(srv, func() check.Result {
			if r.isBroken.Load() && slices.Contains(p.affected, srv.Name) {
				return p.result
			}
			return check.Result{Outcome: check.Pass}
		})
	}
}

// replaceProbe makes the first check of a server get its results from a function.
func replaceProbe(srv *model.Server, result func() check.Result) {
	// The servers of a service share one slice of checks.
	srv.Checks = slices.Clone(srv.Checks)
	srv.Checks[0].Probe = check.Func(func(context.Context, check.Target) check.Result { return result() })
}
