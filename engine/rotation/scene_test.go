package rotation

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/roster"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// A scene describes a virtual server and a decision of its policy. Destinations are written as NUMBER=WEIGHT, as in
// package tabletest. Number 9 is never among the servers, and stands for a sorry server.
type scene struct {
	// servers lists the numbers of the real servers. They are healthy, unless the number is followed by one of :down,
	// :new, :drained, :suspect, :backup and :unready (failing only in the service registry).
	servers string

	// present are the members before the decision, which the kernel holds too.
	present string

	decision string
	quorum   model.Quorum
	with     options
}

// options are applied to the service of a scene in their order.
type options []func(*Service)

func expectingServers(s *Service) { s.ExpectsServers = func() bool { return true } }
func expectingNone(s *Service)    { s.ExpectsServers = func() bool { return false } }
func persistence(s *Service)      { s.Decl.Spec.Persistence = time.Minute }
func sorryPage(s *Service)        { s.Decl.SorryPage = &sorrypage.Page{} }
func maxChangeOne(s *Service)     { s.Decl.MaxChange = plan.MaxChange{Servers: 1, Within: time.Minute} }
func leaving(s *Service)          { s.Leaving = true }
func exclusive(s *Service)        { s.Exclusive = true }
func expireFlows(s *Service)      { s.Sysctls.ExpireFlows = true }
func udp(s *Service)              { s.Decl.Spec.Protocol = ipvs.UDP }
func notInKernel(s *Service)      { s.Actual = nil }

// webServer gives the first server an HTTP check on the clients' port.
func webServer(s *Service) { s.Servers[0].Declared().Checks = []model.Check{{IsHealthPage: true}} }

func justStarted(s *Service) {
	s.Roster.Adopt(s.Members)
	s.Settled = false
}

func server2Draining(s *Service) {
	s.Draining = []model.Drain{{Destination: ipvstest.Dest("2=1"), Why: "removed"}}
}

var (
	webSpec  = ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "wrr"}
	pageAddr = sorrypage.Destination(webSpec.ServiceKey).Addr
)

// service returns the input of the rules.
func (c scene) service() Service {
	s := Service{
		Decl:    &model.Service{Spec: webSpec, Observe: &model.Observe{}},
		Roster:  &roster.Roster{},
		Members: ipvstest.Members(c.present),
		Settled: true,
		Now:     time.Now(),
	}
	for word := range strings.FieldsSeq(c.servers) {
		s.Servers = append(s.Servers, newServer(s.Decl, word))
	}
	s.Find = s.Servers.Find
	s.Actual = plan.NewEntry(webSpec, s.Members, nil)
	s.Applied = s.Actual

	for _, option := range c.with {
		option(&s)
	}
	return s
}

// newServer returns the server that one word of [scene.servers] describes.
func newServer(service *model.Service, word string) *server.Server {
	number, trait, _ := strings.Cut(word, ":")
	decl := &model.Server{Name: number, Destination: ipvstest.Dest(number + "=1")}
	result := check.Result{Outcome: check.Pass}
	switch trait {
	case "backup":
		decl.Tags, _ = model.NewTags(map[string]any{model.TierTag: 1})
	case "down":
		result.Outcome = check.Fail
	case "new":
		result.Outcome = check.Unknown
	}

	check := &model.Check{Limits: model.HealthLimits{Rise: 1, Fall: 1}}
	srv := server.New(service, server.Declaration{Server: decl, Failing: trait == "unready"})
	srv.UseResults(context.Background(), []*monitor.Monitor{monitor.FromResult(check, result, time.Now())})

	switch trait {
	case "drained":
		srv.Update(model.AdminState{Kind: model.AdminDrain, Why: "new disk"}, time.Now())
	case "suspect":
		srv.SetSuspension(model.Suspension{Reason: "refuses"})
	case "unready":
		srv.Update(model.AdminState{}, time.Now())
	}
	return srv
}

// run applies all rules. It returns their result, and the view that the engine would build from it.
func (c scene) run() (Rotation, *model.ServiceView) {
	s := c.service()
	r, members := ApplyAll(s, model.Decision{Members: ipvstest.Members(c.decision), Quorum: c.quorum})

	view := &model.ServiceView{
		Spec:                s.Decl.Spec,
		Settled:             true,
		SorryPage:           s.Decl.SorryPage != nil,
		Members:             members,
		AwaitingReplacement: r.StandIns,
		Held:                r.Step.Postponed,
		Suspects:            s.Suspects(),
		Draining:            s.Draining,
		PinnedTo:            r.Pin.Addr,
	}
	for _, srv := range s.Servers {
		view.Servers = append(view.Servers, srv.View(nil))
	}
	return r, view
}

// explain returns what luavs why would say about an address.
func (c scene) explain(view *model.ServiceView, addr netip.AddrPort) string {
	settings, selected := plan.Find(ipvstest.Members(c.decision), addr)
	explain := Explainer(view)
	return explain(model.Choice{Addr: addr, Selected: selected, Settings: settings})
}

// entryText formats the destinations of an entry as a scene does, with the word "page" for the sorry page.
func entryText(entry *ipvs.Entry) string {
	if entry == nil {
		return "no service"
	}

	isPage := func(addr netip.AddrPort) bool { return addr == pageAddr }
	text := ipvstest.MembersText(plan.Exclude(plan.Destinations(entry), isPage))
	if plan.HasWeight(entry, pageAddr) {
		text += " page"
	}
	return strings.TrimSpace(text)
}
