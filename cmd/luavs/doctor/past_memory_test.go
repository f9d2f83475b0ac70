package doctor

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// A watchedScene is examined every second of virtual time, as by a daemon.
type watchedScene struct {
	*scene
	examiner Examiner
	memory   *Memory
	meter    LoadMeter
	entry    ipvs.Entry
	now      time.Time
}

// An episode is a minute after some changes.
type episode struct {
	changes changes
	restart bool
	clients bool
	want    Name // a problem at its end; if there is none, none may begin either
}

// pass returns the problems at the end of some time, and whether any has begun.
func (w *watchedScene) pass(span time.Duration, clients, hadProblems bool) (problems []Name, began bool) {
	for end := w.now.Add(span); w.now.Before(end); w.now = w.now.Add(time.Second) {
		w.service.Load, w.site.Past = w.meter.Measure(&w.entry, w.now), w.memory.Past()
		if clients { // the counters lag
			w.entry.Stats.Connections++
		}
		problems = nil
		for _, f := range w.examiner.examine(w.site, w.cheapFacts()) {
			if f.IsProblem() {
				problems = append(problems, f.Name)
			}
		}
		w.examiner.followUp(w.now, w.costlySteps())
		w.memory.Learn(w.examiner.Observations(), w.now)
		began = began || len(problems) > 0 && !hadProblems
		hadProblems = len(problems) > 0
	}
	return problems, began
}

func TestOnlyALossIsAProblem(t *testing.T) {
	gone, moved := changes{noVIP, answerForVIP()}, changes{noVIP, answerForVIP(otherMAC)}
	hasVIP := func(s *scene) { s.assign(address{Prefix: hostPrefix(s.vip), link: s.front}) }
	ownClient := func(s *scene) { s.connections.visits = map[netip.Addr]time.Time{s.vip: {}} }
	rule := iptables("mangle", "PREROUTING", "-d 10.0.0.1/32 -j MARK --set-xmark 0x7/0xffffffff")
	networkRule := iptables("mangle", "PREROUTING", "-d 10.0.0.0/31 -j MARK --set-xmark 0x7/0xffffffff")
	outputRule := iptables("mangle", "OUTPUT", "-d 10.0.0.1/32 -j MARK --set-xmark 0x7/0xffffffff")
	noRule := func(s *scene) { s.firewall = nil }
	unreadable := func(s *scene) { s.partialFirewall = true }
	unrouted := toServer(func(r *route) { *r = route{kind: noRoute} })
	arrival := func(kind routeKind) change {
		return func(s *scene) { s.routes[s.arrivalAt(*s.service, s.vip)] = route{kind: kind} }
	}
	noSubnet := func(s *scene) { s.subnets = nil }
	for name, episodes := range map[string][]episode{
		"a VIP that was never seen":    {{changes: gone}, {restart: true}},
		"a VIP is lost under load":     {{clients: true}, {changes: gone, want: VIPMissing}, {changes: changes{hasVIP}}},
		"a reboot loses it":            {{}, {changes: gone, restart: true, want: VIPMissing}},
		"it moves, and is lost there":  {{}, {changes: moved}, {changes: gone, want: VIPMissing}},
		"a standby sees it go":         {{changes: moved}, {changes: gone, want: VIPMissing}},
		"a routing rule replaces it":   {{}, {changes: gone, clients: true}, {}, {restart: true}, {changes: changes{hasVIP}}, {changes: gone, want: VIPMissing}},
		"which hides no other fault":   {{changes: gone, clients: true}, {changes: changes{(*scene).blockResponses}, want: ForwardingOff}},
		"only the director reaches it": {{}, {changes: append(changes{ownClient}, gone...), clients: true, want: VIPMissing}},

		"a rule by interface needs no clients, and can be lost": {
			{}, {changes: append(changes{arrival(local)}, gone...)}, {clients: true},
			{changes: changes{arrival(unicast)}, want: VIPMissing},
		},
		"a rule by interface hides no other fault": {
			{changes: changes{noVIP, arrival(local), (*scene).blockResponses}, want: ForwardingOff},
		},
		"a routed VIP may have moved to another director": {{clients: true}, {changes: changes{noVIP, noSubnet}}},

		"a mark without a rule":     {{changes: changes{marked}}, {clients: true}, {}},
		"a rule is lost under load": {{changes: changes{marked, rule}, clients: true}, {changes: changes{noRule}, want: MarkNotSet}},
		"it is lost twice": {
			{changes: changes{marked, rule}}, {changes: changes{noRule}, want: MarkNotSet},
			{changes: changes{rule}, clients: true}, {changes: changes{noRule}, want: MarkNotSet},
		},
		"a reboot loses it with its VIP": {{changes: changes{marked, rule}}, {changes: append(changes{noRule}, gone...), restart: true, want: MarkNotSet}},
		"tc replaces it":                 {{changes: changes{marked, rule}}, {changes: changes{noRule}, restart: true, clients: true}, {}},
		"it cannot be read":              {{changes: changes{marked, rule}}, {changes: changes{noRule, unreadable}}},
		"it moves with its VIP":          {{changes: changes{marked, rule}}, {changes: append(changes{noRule}, moved...)}, {changes: changes{hasVIP, rule}}},
		"so does one for a network":      {{changes: changes{marked, networkRule}}, {changes: moved}, {changes: changes{noRule}}},
		"only own clients keep it":       {{changes: changes{marked, rule}}, {changes: changes{noRule, outputRule}, want: MarkNotSet}},
		"its VIP is lost":                {{changes: changes{marked, rule}, clients: true}, {changes: gone, want: VIPMissing}},
		"its VIP is needless":            {{changes: changes{marked, rule}}, {changes: gone, clients: true}, {}},

		"a route that was never seen": {{changes: changes{unrouted}}},
		"a reboot loses a route":      {{}, {changes: changes{unrouted}, restart: true, want: NoRouteToServer}},
	} {
		w := &watchedScene{scene: newScene(), memory: NewMemory(nil), now: time.Now()}
		var before Name
		for i, e := range episodes {
			for _, change := range e.changes {
				change(w.scene)
			}
			if e.restart {
				w.examiner, w.meter, w.memory = Examiner{}, LoadMeter{}, NewMemory(w.memory.Past().Precedents())
			}
			got, began := w.pass(time.Minute, e.clients, before != "")
			isRight := slices.Contains(got, e.want)
			if e.want == "" {
				isRight = len(got) == 0 && !began
			}
			if !isRight {
				t.Errorf("%s, episode %d: got %v (one began: %v), want %q", name, i, got, began, e.want)
			}
			before = e.want
		}
	}
}

func TestWhatNoVirtualServerNeedsIsForgotten(t *testing.T) {
	s := newScene()
	worked(s)
	w := &watchedScene{scene: s, memory: NewMemory(s.site.Past.Precedents()), now: time.Now()}
	noVIP(s)
	s.service.Servers = nil
	for _, want := range []Confidence{Lost, Unconfirmed} {
		w.pass(forgetAfter, false, false)
		if got := w.memory.Past().confidenceOf(needOfRoute(s.server)); got != want {
			t.Errorf("the route to a former server is %s, want %s", got, want)
		}
	}
	if w.memory.Past().confidenceOf(needOfVIP(s.vip)) != Lost {
		t.Error("a lost VIP was forgotten")
	}
}

func TestOnlyTheHolderOfAVIPAsksWithoutASender(t *testing.T) {
	s := newScene()
	ask := func() packet.Question {
		q, _ := s.cheapFacts().questionForVIP(s.front, s.vip)
		return q
	}
	if q := ask(); !q.From.IsUnspecified() {
		t.Errorf("the holder asks from %v", q.From)
	}
	for _, change := range (changes{noVIP, parked}) {
		change(s)
		if q := ask(); q.From != ownAddress.Addr() {
			t.Errorf("a standby asks from %v", q.From)
		}
	}
}

func TestOneExaminationLearnsTheVIPOfAMark(t *testing.T) {
	w := &watchedScene{scene: newScene(), memory: NewMemory(nil), now: time.Now()}
	marked(w.scene)
	iptables("mangle", "PREROUTING", "-d 10.0.0.1/32 -j MARK --set-xmark 0x7/0xffffffff")(w.scene)
	w.pass(time.Second, false, false)
	noVIP(w.scene)
	answerForVIP()(w.scene)
	got, _ := w.pass(time.Minute, false, false)
	if !slices.Contains(got, VIPMissing) {
		t.Errorf("got %v, want %s", got, VIPMissing)
	}
}

func TestLearningReportsEachChangeOfThePast(t *testing.T) {
	rule, other := needOfMark(ipvs.MarkKey(7, ipvs.INET)), needOfRoute(router)
	start := time.Unix(1, 0)
	for _, tt := range []struct {
		name        string
		observation Observation
		after       time.Duration
		want        bool
	}{
		{"the same", Observation{need: rule, presence: present}, time.Second, false},
		{"a loss", Observation{need: rule, presence: missing}, time.Second, false},
		{"something new", Observation{need: other, presence: present}, time.Second, true},
		{"another VIP", Observation{need: rule, presence: present, vips: []netip.Addr{router}}, time.Second, true},
		{"briefly not needed", Observation{need: other}, forgetAfter, false},
		{"forgotten", Observation{need: other}, forgetAfter + time.Second, true},
	} {
		m := NewMemory(nil)
		m.Learn([]Observation{{need: rule, presence: present}}, start)

		got := m.Learn([]Observation{tt.observation}, start.Add(tt.after))

		if got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
