package rotation

import (
	"context"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/drain"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/engine/sorrypage"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// A scene is a service and a decision for it. Members are written as in package tabletest.
type scene struct {
	name     string
	servers  string // numbers, each with any of :down, :new, :drained, :suspect and :backup
	present  string // the members so far, which the kernel holds
	decision string
	quorum   model.Quorum
	change   func(*Service)
}

var vip = ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "wrr"}

func (c scene) service() Service {
	s := Service{Decl: &model.Service{Spec: vip, Observe: &model.Observe{}}, Members: tabletest.Members(c.present), Settled: true, Now: time.Now()}
	for word := range strings.FieldsSeq(c.servers) {
		s.Servers = append(s.Servers, newServer(s.Decl, word))
	}
	s.Actual = plan.NewEntry(vip, s.Members, nil)
	s.Applied = s.Actual
	if c.change != nil {
		c.change(&s)
	}
	return s
}

func newServer(of *model.Service, word string) *server.Server {
	number, traits, _ := strings.Cut(word, ":")
	decl := &model.Server{Name: number, Destination: tabletest.Dest(number + "=1")}
	if strings.Contains(traits, "backup") {
		decl.Tags, _ = model.NewTags(map[string]any{"tier": 1})
	}
	outcome := checks.Pass
	switch {
	case strings.Contains(traits, "down"):
		outcome = checks.Fail
	case strings.Contains(traits, "new"):
		outcome = checks.Unknown
	}
	result := monitor.FromResult(&model.Check{Limits: health.Limits{Rise: 1, Fall: 1}}, checks.Result{Outcome: outcome}, time.Now())
	srv := server.New(of, server.Declaration{Server: decl})
	srv.UseResults(context.Background(), []*monitor.Monitor{result})
	if strings.Contains(traits, "drained") {
		srv.Update(model.Mark{Kind: model.MarkDrain, Why: "new disk"}, time.Now())
	}
	if strings.Contains(traits, "suspect") {
		srv.SetSuspension(model.Suspension{Reason: "refuses"})
	}
	return srv
}

// run applies all rules, and returns the result and the view that the loop would make of it.
func (c scene) run() (Rotation, *model.ServiceView) {
	s := c.service()
	r, members := ApplyAll(s, model.Decision{Members: tabletest.Members(c.decision), Quorum: c.quorum})
	v := &model.ServiceView{
		Spec: s.Decl.Spec, Settled: true, SorryPage: s.Decl.SorryPage != nil, Members: members, Kept: r.StandIns,
		Held: r.Step.Postponed, Suspects: s.Suspects(), Draining: s.Draining, PinnedTo: r.Pin.Addr,
	}
	for _, srv := range s.Servers {
		v.Servers = append(v.Servers, srv.View(nil))
	}
	return r, v
}

func expecting(s *Service)  { s.ExpectsServers = func() bool { return true } }
func persistent(s *Service) { s.Decl.Spec.Persistence = time.Minute }
func withPage(s *Service)   { s.Decl.SorryPage = &sorrypage.Page{} }
func oneAtATime(s *Service) { s.Decl.MaxChange = plan.MaxChange{Servers: 1, Within: time.Minute} }
func draining2(s *Service) {
	s.Draining = []model.Drain{{Destination: tabletest.Dest("2=1"), Why: "removed"}}
}

func both(a, b func(*Service)) func(*Service) { return func(s *Service) { a(s); b(s) } }

// tableText writes an entry as members, with the sorry page as a word.
func tableText(e *ipvs.Entry) string {
	if e == nil {
		return "no service"
	}
	page := sorrypage.Destination(vip.ServiceKey).Addr
	text := tabletest.MembersText(plan.Exclude(plan.Destinations(e), func(a netip.AddrPort) bool { return a == page }))
	if plan.HasWeight(e, page) {
		text += " page"
	}
	return strings.TrimSpace(text)
}

func TestRules(t *testing.T) {
	for _, tt := range []struct {
		scene
		want string // what the kernel gets
		why  string // the explanations, in the order of the servers
	}{
		{scene{"a plain decision", "1 2 3:down", "1=1", "1=1 2=5", "", nil}, "1=1 2=5", ""},
		{scene{"a decision is final", "1:down", "", "1=1 9=1", "", nil}, "1=1 9=1", ""},

		{scene{"an idle backup", "1 2:backup", "", "1=1 2=1", "", nil}, "1=1", "2 backup of tier 1: not needed while 1 is in rotation"},
		{scene{"a backup at weight 0 stays", "1 2:backup", "", "1=1 2=0", "", nil}, "1=1 2=0", ""},
		{scene{"a backup for one that is down", "1:down 2:backup", "", "1=1 2=1", "", nil}, "1=1 2=1", ""},
		{scene{"a backup for one at weight 0", "1 2:backup", "", "1=0 2=1", "", nil}, "1=0 2=1", ""},
		{scene{"a backup for one that is drained", "1:drained 2:backup", "", "1=1 2=1", "", nil}, "2=1", "1 draining: new disk"},

		{scene{"replacements are checked first", "1 2:new", "1=1", "", "", expecting}, "1=1", "1 kept until a new server is up"},
		{scene{"but not for ever", "1 2:new", "1=1", "", "", nil}, "", ""},
		{scene{"one that is up is enough", "1 2 3:new", "1=1", "2=1", "", expecting}, "2=1", ""},
		{scene{"unless the quorum is lost", "1 2 3:new", "1=1", "2=1", model.QuorumLost, expecting}, "1=1", "1 kept until a new server is up"},
		{scene{"or it is a backup", "1 2:backup 3:new", "1=1", "2=1", "", expecting}, "1=1",
			"1 kept until a new server is up; 2 backup of tier 1: not needed while 1 is in rotation"},
		{scene{"one that is down does not stand in", "1:down 2:new", "1=1", "", "", expecting}, "", ""},
		{scene{"nor does a sorry server", "2:new", "9=1", "", "", expecting}, "", ""},
		{scene{"nor one that is drained", "1:drained 2 3:new", "1=1 2=1", "", "", expecting}, "2=1", "1 kept until a new server is up; 2 kept until a new server is up"},
		{scene{"a stand-in keeps the page away", "1 2:new", "1=1", "", "", both(expecting, withPage)}, "1=1", "1 kept until a new server is up"},

		{scene{"weight 0 is harmless", "1 2:down", "", "1=1 2=0 9=0", "", nil}, "1=1 2=0 9=0", ""},
		{scene{"unless clients persist", "1 2:down 3", "", "1=1 2=0 3=0 9=0", "", persistent}, "1=1 3=0", "2 removed, because the kernel would still send it clients at weight 0"},

		{scene{"the sorry page", "1:down", "1=1", "1=0", "", withPage}, "1=0 page", ""},
		{scene{"it stands in for a drained server", "1:drained", "1=1", "1=1", "", withPage}, "page", "1 draining: new disk"},
		{scene{"but not for a suspect", "1:suspect", "1=1", "1=1", "", withPage}, "1=0", "1 suspect: refuses"},

		{scene{"a drain keeps its destination", "1 2 3", "1=1 3=3", "1=1 3=3", "", draining2}, "1=1 2=0 3=3", "2 has weight 0 until its connections finish: removed"},
		{scene{"and a service that leaves", "", "", "", "", both(draining2, func(s *Service) { s.Leaving = true })}, "2=0", ""},
		{scene{"which is deleted afterwards", "", "", "", "", func(s *Service) { s.Leaving = true }}, "no service", ""},

		{scene{"max_change removes what is down first", "1 2:down 3", "1=1 2=1 3=1", "3=1", "", oneAtATime}, "1=1 3=1", "1 max_change delays its removal"},
		{scene{"it does not count drains", "1:drained 2 3", "1=1 2=1 3=1", "3=1", "", oneAtATime}, "3=1", ""},
		{scene{"but it counts suspects", "1:down 2:suspect 3", "1=1 2=1 3=1", "2=1 3=1", "", oneAtATime}, "2=1 3=1", "2 max_change delays its removal"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r, v := tt.run()
			if got := tableText(r.Entry); got != tt.want {
				t.Errorf("the kernel gets %q, want %q", got, tt.want)
			}
			var why []string
			for _, srv := range v.Servers {
				addr := srv.Destination.Addr
				returned, selected := plan.Find(tabletest.Members(tt.decision), addr)
				if text := Explainer(v)(model.Choice{Addr: addr, Selected: selected, Settings: returned}); text != "" {
					why = append(why, srv.Name+" "+text)
				}
				if serving := v.Assess(addr).Serving; serving != plan.HasWeight(r.Entry, addr) {
					t.Errorf("the assessment of %s disagrees with the table: serving is %v", srv.Name, serving)
				}
			}
			if got := strings.Join(why, "; "); got != tt.why {
				t.Errorf("why: %q, want %q", got, tt.why)
			}
		})
	}
}

func TestStagesAreInTheirOrder(t *testing.T) {
	for i := 1; i < len(rules); i++ {
		if rules[i].stage < rules[i-1].stage {
			t.Errorf("%s runs before %s, so it must come before it in the list", rules[i].name, rules[i-1].name)
		}
	}
}

func TestTheManualListsTheRulesInTheirOrder(t *testing.T) {
	text, err := os.ReadFile("../../../docs/design.md")
	if err != nil {
		t.Fatal(err)
	}
	rest := strings.ToLower(strings.ReplaceAll(string(text), "`", ""))
	for _, rule := range rules {
		var found bool
		_, rest, found = strings.Cut(rest, "| "+strings.ToLower(rule.name)+" |")
		if !found {
			t.Fatalf("docs/design.md lacks a row for %s in its place", rule.name)
		}
	}
}

func TestAServiceIsCreatedWithItsFirstMemberOrDecision(t *testing.T) {
	for _, tt := range []struct {
		members string
		settled bool
		want    string
	}{{"", false, "no service"}, {"1=1", false, "1=1"}, {"", true, ""}} {
		s := Service{Decl: &model.Service{Spec: vip}, Settled: tt.settled}
		if got := tableText(Apply(Place, s, Rotation{Members: tabletest.Members(tt.members)}).Entry); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestTheSorryPageDecidesAQuorumThatThePolicyLeavesOpen(t *testing.T) {
	for _, tt := range []struct {
		decision   string
		said, want model.Quorum
	}{{"", "", model.QuorumLost}, {"1=1", "", model.QuorumGained}, {"1=1", model.QuorumLost, model.QuorumLost}} {
		r, v := scene{servers: "1", decision: tt.decision, quorum: tt.said, change: withPage}.run()
		why := Explainer(v)(model.Choice{Addr: sorrypage.Destination(vip.ServiceKey).Addr})
		if r.Quorum != tt.want || (why != "") != (tt.decision == "") {
			t.Errorf("%+v: quorum %q, and the page is explained as %q", tt, r.Quorum, why)
		}
	}
}

func TestDepartures(t *testing.T) {
	for _, tt := range []struct {
		scene
		mayDrain, deselected bool
		grace                drain.Grace
	}{
		{scene{"a healthy server", "1 2", "1=1", "2=1", "", nil}, true, true, drain.UntilClosed},
		{scene{"the kernel can end its flows", "1 2", "1=1", "2=1", "", func(s *Service) { s.Sysctls.ExpireFlows = true }}, true, true, drain.ShortGrace},
		{scene{"a former primary", "1 2", "1=1", "2=1", "", func(s *Service) { s.Exclusive = true }}, true, false, drain.NoGrace},
		{scene{"a server that is down", "1:down 2", "1=1", "2=1", "", nil}, true, false, drain.NoGrace},
		{scene{"a drained server has its own deadline", "1:drained 2", "1=1", "2=1", "", nil}, true, false, drain.UntilClosed},
		{scene{"one that the kernel lacks", "1 2", "1=1", "2=1", "", func(s *Service) { s.Actual = nil }}, true, false, drain.UntilClosed},
		{scene{"a sorry server", "2", "9=1", "2=1", "", nil}, true, true, drain.UntilClosed},
		{scene{"which would keep persistent clients", "2", "9=1", "2=1", "", persistent}, false, false, drain.NoGrace},
		{scene{"an unknown address among servers", "2", "2=1 9=1", "2=1", "", persistent}, true, false, drain.NoGrace},
	} {
		r, _ := tt.run()
		if len(r.Departures) != 1 {
			t.Fatalf("%s: departures %+v", tt.name, r.Departures)
		}
		d := r.Departures[0]
		if grace := tt.service().Grace(d.Destination.Addr); d.MayDrain != tt.mayDrain || d.Deselected != tt.deselected || grace != tt.grace {
			t.Errorf("%s: got %+v with grace %d", tt.name, d, grace)
		}
	}
}

func TestOnlyHealthyServersWaitForARejectedAddition(t *testing.T) {
	r, v := scene{servers: "1 2:down 3:drained 4 5 6 7", present: "1=1 2=1 3=1 4=0 5=2 6=1 9=1", decision: "5=1 6=0 7=1"}.run()
	if want := tabletest.Addrs("1 6 9"); !slices.Equal(r.Guarded, want) {
		t.Errorf("%v wait, want %v", r.Guarded, want)
	}
	v.Rejected = plan.NewEntry(vip, tabletest.Members("1=1 5=1"), nil)
	for n, want := range map[int]string{1: "still gets clients", 5: "", 7: "gets no clients yet"} {
		if got, _, _ := strings.Cut(Explainer(v)(model.Choice{Addr: tabletest.RIP(n)}), ","); got != want {
			t.Errorf("server %d is explained as %q, want %q", n, got, want)
		}
	}
}

func TestABackupPinsOnlyItsOwnServerThatKeepsTheVIP(t *testing.T) {
	for _, tt := range []struct {
		forward ipvs.ForwardMethod
		host    int // 0: the director is master
		want    bool
	}{{ipvs.Direct, 2, true}, {ipvs.Tunnel, 2, true}, {ipvs.NAT, 2, false}, {ipvs.Direct, 3, false}, {ipvs.Direct, 0, false}} {
		r, v := scene{servers: "1 2:down", decision: "1=1", change: func(s *Service) {
			s.Servers[1].Declared().Destination.Forward = tt.forward
			if tt.host > 0 {
				s.BackupAt = map[netip.Addr]bool{tabletest.RIP(tt.host).Addr(): true}
			}
		}}.run()
		isExplained := Explainer(v)(model.Choice{Addr: tabletest.RIP(2)}) != ""
		if (r.Pin.Addr == tabletest.RIP(2)) != tt.want || isExplained != tt.want {
			t.Errorf("%+v: pinned to %v", tt, r.Pin.Addr)
		}
	}
}

func TestSortingWaitsUntilTheEntryIsAsDesired(t *testing.T) {
	for _, tt := range []struct {
		scene
		want bool
	}{
		{scene{name: "at rest", servers: "1"}, true},
		{scene{name: "a suspect", servers: "1:suspect"}, false},
		{scene{name: "a rejection", change: func(s *Service) { s.Rejected = true }}, false},
		{scene{name: "a removal", change: func(s *Service) { s.Leaving = true }}, false},
	} {
		if r, _ := tt.run(); r.MaySort != tt.want {
			t.Errorf("%s: MaySort is %v", tt.name, r.MaySort)
		}
	}
}
