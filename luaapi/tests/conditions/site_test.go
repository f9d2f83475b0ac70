package conditions

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/jobs/rollout"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/luaapi/policy"
)

const guide = "how-to/failover.md"

// A site is one director with the virtual server web, whose servers are named after their numbers.
type site struct {
	*testing.T
	kernel *ipvs.Memory
	saved  savedState
	logged servertest.LogText

	// results has a key of checkResults for the name of each server that does not simply pass.
	results sync.Map

	// servers and features make up the policy.
	servers  []string
	features string

	engine *control.Engine
	vips   *vrrp.Set
	policy *policy.Policy
	stop   func()
}

func newSite(t *testing.T) *site {
	s := &site{T: t, kernel: ipvs.NewMemory()}
	s.start()
	t.Cleanup(func() { s.stop() })
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) log() *slog.Logger { return slog.New(slog.NewTextHandler(&s.logged, nil)) }

func (s *site) start() {
	e := control.New(control.Options{Kernel: s.kernel, Log: s.log(), Services: &s.saved})
	vips := vrrp.NewSet(vrrp.Options{
		Log: s.log(), History: e.History(), Saver: store.Volatile().Records("yield"), Kernel: s.kernel, Health: e.Health,
	})
	s.engine, s.vips = e, vips

	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	running.Go(func() { e.Run(ctx) })
	running.Go(func() { vips.Run(ctx) })
	s.stop = func() {
		cancel()
		running.Wait()
		s.replacePolicy(nil)
	}
}

func (s *site) replacePolicy(next *policy.Policy) {
	if s.policy != nil {
		s.must(s.policy.Close(context.Background()))
	}
	s.policy = next
}

const policyTemplate = `
local web
local fields, fall = { name = "web", drain = "5m", hold_down = "5m" }, {}
local function side()
  return virtual_server "10.0.0.2:81" { check = check.tcp { every = "1s" }, real_server "192.168.0.2:81" }
end
local function pair(fit) vrrp "vip" { interface = "eth0", id = 51, addresses = "203.0.113.1", fit = fit } end
%s
fields.check = fields.check or check.tcp { every = "1s" }
for i, n in ipairs { %s } do
  fields[i] = real_server("192.168.0." .. n .. ":80") {
    name = tostring(n), tags = { farm = "web" }, check = fall[n] and check.tcp { every = "1s", fall = fall[n] },
  }
end
web = virtual_server "10.0.0.1:80" (fields)`

// feature returns code for the policyTemplate.
func (s *site) feature(name string) string {
	return map[string]string{
		"agent":        `fields.check = check.tcp { every = "1s", port = 9200 }`,
		"script":       `fields.check = check.lua { function() end, every = "1s" }`,
		"fail_open":    `fields.fail_open = true`,
		"observe":      `fields.observe, fall[1] = { probe = false }, 1000`,
		"quorum":       `fields.policy = policy.standard { quorum = 2 }`,
		"vrrp":         `pair()`,
		"simple-fit":   `pair(function() return #web:up() > 0 or web.failing_open end)`,
		"constant-fit": `pair(function() return true end)`,
		"side-fit":     `local other = side() pair(function() return #other:down() < 2 end)`,
		"guide-fit":    `side() pair(` + fitIn(s.T, doctest.Snippet(s, guide, "announce-policy")) + `)`,
		"announce":     `announce "203.0.113.1/32" { fit = ` + fitIn(s.T, doctest.Snippet(s, guide, "announce-policy")) + ` }`,
		"remedy": `side() on("down", remedy { per = "machine", grace = "1s", at_once = 2,
			function(ev) log.info("repaired " .. ev.server.ip) end })`,
	}[name]
}

var fitFunction = regexp.MustCompile(`(?s)\bfit += (function.*?\n  end)`)

func fitIn(t *testing.T, policy string) string {
	match := fitFunction.FindStringSubmatch(policy)
	if match == nil {
		t.Fatalf("there is no fit function in %s", policy)
	}
	return match[1]
}

func (s *site) load() {
	text := fmt.Sprintf(policyTemplate, s.features, strings.Join(s.servers, ", "))
	options := policy.Options{Log: s.log(), Kernel: s.kernel, Store: store.Volatile(), VIPs: s.vips, Allow: luatest.Everything}
	policy, err := policy.Load(s.Context(), "policy.lua", []byte(text), options)
	s.must(err)

	config := policy.Config()
	for i := range config.Services {
		service := &config.Services[i]
		for _, srv := range service.Servers {
			s.simulate(srv)
		}
		if service.PortProbe != nil {
			service.PortProbe.Probe = portProbe{s}
		}
		join := service.Join
		service.Join = func(m model.DynamicServer) (model.Server, error) {
			srv, err := join(m)
			s.simulate(srv)
			return srv, err
		}
	}
	s.must(s.engine.Load(s.Context(), config))
	s.vips.Declare(config.VIPs)
	s.replacePolicy(policy)
}

// simulate lets the site answer the checks of a server. Their timeout outlasts a test, so a result can stay pending.
func (s *site) simulate(srv model.Server) {
	for i := range srv.Checks {
		c := &srv.Checks[i]
		c.Probe, c.Timeout, c.Jitter = probe{site: s, declared: *c}, time.Hour, 0
	}
}

// A probe has the results of the site, and the port of the check that it replaces.
type probe struct {
	*site
	declared model.Check
}

func (p probe) Asks(server netip.AddrPort) netip.AddrPort { return p.declared.Target(server) }

// A portProbe passes, unless a step has set a result for "port".
type portProbe struct{ *site }

func (p portProbe) Check(context.Context, check.Target) check.Result {
	kind, _ := p.results.LoadOrStore("port", "pass")
	return checkResults[kind.(string)]
}

var checkResults = map[string]check.Result{
	"pass":        {Outcome: check.Pass},
	"weightless":  {Outcome: check.Pass, Advice: check.Advice{Kind: check.ScaleWeight}},
	"unknown":     {Outcome: check.Unknown, Cause: check.Script},
	"refused":     {Outcome: check.Fail, Cause: check.Refused},
	"unreachable": {Outcome: check.Fail, Cause: check.Unreachable},
	"wrong":       {Outcome: check.Fail, Cause: check.Status},
	"late":        {Outcome: check.Fail, Cause: check.Timeout, Contact: check.Accepted},
	"verdict":     {Outcome: check.Fail, Cause: check.Verdict},
	"full":        {Outcome: check.Fail, Cause: check.Verdict, Busy: true},
	"standby":     {Outcome: check.Fail, Cause: check.Verdict, Standby: true},
}

// Check implements [check.Check].
func (s *site) Check(ctx context.Context, t check.Target) check.Result {
	const sidePort = 81
	name := ipvstest.ServerName(t.Addr)
	if t.Addr.Port() == sidePort {
		name = "side"
	}
	kind, _ := s.results.LoadOrStore(name, "pass")
	if kind == "pending" {
		<-ctx.Done()
		return checkResults["unknown"]
	}
	result := checkResults[kind.(string)]
	result.Reason = kind.(string)
	return result
}

func (s *site) play(script string) {
	for line := range strings.SplitSeq(script, ";") {
		if words := strings.Fields(line); len(words) > 0 {
			s.step(words[0], words[1:])
			synctest.Wait()
		}
	}
}

// step takes one of these steps:
//
//	servers N...         loads the policy with these servers.
//	use FEATURE          loads it with a further feature, and lets that take effect.
//	restart              starts a new engine, which has no policy yet.
//	result SERVER KIND   sets the result of a server's check to one of checkResults, or leaves it pending.
//	connections N        sets the connections of server 1.
//	luavs VERB SERVER    is an operator's command, and so is "force SERVER|all".
//	wait DURATION
func (s *site) step(verb string, args []string) {
	switch verb {
	case "servers":
		s.servers = args
		s.load()
	case "use":
		s.features += s.feature(args[0]) + "\n"
		s.load()
		time.Sleep(5 * time.Second)
	case "restart":
		s.stop()
		s.start()
	case "result":
		s.results.Store(args[0], args[1])
	case "connections":
		s.must(s.kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), uint32(ipvstest.Number(args[0])), 0))
	case "luavs":
		s.must(s.order(request.Command{Do: args[0], Server: args[1]}))
	case "force":
		o := request.Command{Do: request.DoForce, Server: args[0], For: "1h"}
		if o.Server == "all" {
			o.Server, o.Tags = "", map[string]string{"farm": "web"}
		}
		s.must(s.order(o))
	case "wait":
		d, err := time.ParseDuration(args[0])
		s.must(err)
		time.Sleep(d)
	default:
		s.Fatalf("unknown step %q", verb)
	}
}

func (s *site) order(o request.Command) error {
	_, err := s.engine.Command(s.Context(), o.From(""))
	return err
}

func (s *site) entry() *ipvs.Entry {
	table, err := s.kernel.Table(ipvstest.VIP(1))
	s.must(err)
	return &table[0]
}

func (s *site) status() *status.ServiceStatus {
	all, err := s.engine.Status(s.Context())
	s.must(err)
	return &all.Policies[0].Services[0]
}

func answerOf(isTrue bool) answer {
	if isTrue {
		return yes
	}
	return no
}

func (s *site) getsClients() answer  { return answerOf(plan.HasWeight(s.entry(), ipvstest.RIP(1))) }
func (s *site) hasOtherLeft() answer { return answerOf(!plan.HasWeight(s.entry(), ipvstest.RIP(2))) }
func (s *site) hasQuorum() answer    { return answerOf(s.status().Quorum == model.QuorumGained) }
func (s *site) isEligible() answer   { return answerOf(s.vips.Status()[0].Fit) }

func (s *site) isInTable() answer {
	return answerOf(plan.DestinationAt(s.entry(), ipvstest.RIP(1)) != nil)
}

func (s *site) hasRepaired() answer {
	return answerOf(strings.Contains(s.logged.String(), "repaired 192.168.0.2"))
}

func (s *site) satisfiesRoll() answer {
	web := s.status()
	roll := rollout.Roll{Batch: 1}
	roll.Observe(s.Context(), []*status.ServiceStatus{web})
	return answerOf(roll.HasRecovered(history.Subject{Service: web.Service, Addr: ipvstest.RIP(1).String()}))
}

func (s *site) mayDrainOther() answer {
	err := s.order(request.Command{Do: request.DoDrain, Server: "2", Keep: "1"})
	if errors.Is(err, model.ErrKeep) {
		return no
	}
	s.must(err)
	return yes
}

func (s *site) isEligibleAmongPeers() answer {
	h, err := s.engine.Health(s.Context(), s.policy.Config().Name)
	s.must(err)
	compares := h.Lacks != ""
	if s.isEligible() == yes && compares {
		return unlessPeerPasses
	}
	return s.isEligible()
}

// savedState is a [model.Saver] in memory.
type savedState struct{ sync.Map }

func (s *savedState) Save(key ipvs.ServiceKey, k *model.SavedService) { s.Store(key, k) }
func (s *savedState) Sync(context.Context) error                      { return nil }

func (s *savedState) Recall() map[ipvs.ServiceKey]*model.SavedService {
	all := map[ipvs.ServiceKey]*model.SavedService{}
	for key, kept := range s.Range {
		all[key.(ipvs.ServiceKey)] = kept.(*model.SavedService)
	}
	return all
}
