package top

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
)

func TestAStandbyLooksNeitherLiveNorDown(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view.Service = &status.ServiceStatus{Servers: []status.ServerStatus{
		{Name: "live", State: model.StateUp, Serves: 5},
		{Name: "spare", State: model.StateUp, Standby: true},
		{Name: "replica", State: model.StateDown, Standby: true},
		{Name: "dead", State: model.StateDown},
		{Name: "unheard", State: model.StateUp, Serves: 7, Why: []status.Reason{{Rule: "isolation"}}},
	}}
	s.view.Now = time.Now()
	for i := range s.view.Service.Servers {
		s.view.Service.Servers[i].Since = s.view.Now
	}
	expect := func(want string) {
		t.Helper()
		if drawn := drawnText(&s); !strings.Contains(drawn, want) {
			t.Errorf("want %q in\n%s", want, drawn)
		}
	}
	expect(". live up 0s 5")
	expect("- spare standby 0s 0")
	expect("- replica standby 0s 0")
	expect("x dead down 0s 0")
	expect("unheard failing 7") // Its age is that of being up.
	s.press("?")
	expect("- standby")
}

// drawnText returns the screen with one space between words.
func drawnText(s *screen) string {
	return strings.Join(strings.Fields(strings.Join(s.draw(func(_, text string) string { return text }), " ")), " ")
}

func longName(n int) string { return fmt.Sprintf("shop-%d.fra1.production.example.net", n) }

func TestFailedServersComeFirstWithTheirWholeNames(t *testing.T) {
	shop := &status.ServiceStatus{Name: "shop"}
	for n := range 120 {
		shop.Servers = append(shop.Servers, status.ServerStatus{Name: longName(n), Addr: fmt.Sprintf("10.1.0.%d:80", n), State: model.StateUp})
	}
	shop.Servers[50].State = model.StateMaintenance
	shop.Servers[60].Degraded = true
	shop.Servers[117].State, shop.Servers[117].Reason = model.StateDown, "refused"
	for _, width := range []int{80, 120, 200} {
		s := &screen{width: width, height: 24, view: summary.View{Service: shop}}
		drawn := drawnText(s)
		rest := drawn
		for _, want := range []string{"x " + longName(117), "refused", "! " + longName(60), "= " + longName(50), ". " + longName(0), ". " + longName(5)} {
			var found bool
			_, rest, found = strings.Cut(rest, want)
			if !found {
				t.Fatalf("%d columns: %q is missing or out of order in\n%s", width, want, drawn)
			}
		}
		s.press("down")
		s.press("d")
		if !strings.Contains(s.prompt.question, longName(60)) {
			t.Errorf("%d columns: the second server is selected, but top asks %q", width, s.prompt.question)
		}
	}
}

func TestLongNamesDoNotHideTheReason(t *testing.T) {
	down := assess.Trouble{State: model.StateDown, Names: []string{longName(1), longName(2), longName(3)}, Count: 7, Reason: "refused"}
	row := summary.ServiceSummary{Name: "checkout.production.example.net", Service: "tcp 10.0.0.1:80", Troubles: []assess.Trouble{down}}
	drawn := drawnText(&screen{width: 80, height: 24, view: summary.View{Rows: []summary.ServiceSummary{row}}})
	for _, want := range []string{row.Name + " " + row.Service, "7 servers down for 0s: refused", longName(1) + " and 6 more"} {
		if !strings.Contains(drawn, want) {
			t.Errorf("want %q in\n%s", want, drawn)
		}
	}
}

func TestTheLinesOfAProblemStayApart(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view.Summary.Open = []summary.ProblemGroup{{Problem: problem.Problem{Evidence: "a.lua:1: typo\nb.lua:2: typo"}}}
	if drawn, want := drawnText(&s), "a.lua:1: typo; b.lua:2: typo"; !strings.Contains(drawn, want) {
		t.Errorf("want %q in\n%s", want, drawn)
	}
}

func TestASmallTerminalShowsWhatMatters(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view.Host, s.view.Director = "machine7", "lb1"
	problem := problem.Problem{Name: "job-failed", Evidence: strings.Repeat("failure ", 20), Advice: "Retry it."}
	s.view.Summary.Open = []summary.ProblemGroup{{Problem: problem}, {Problem: problem}}
	s.view.Events = []summary.Event{{
		Text:  longName(1) + ", " + longName(2) + " in shop went down: connection refused",
		Brief: longName(1) + " in shop and 1 more went down: connection refused",
	}}

	drawn := drawnText(&s)

	for _, want := range []string{"lb1 live", "failure ...", "and 1 more went down: connection refused"} {
		if !strings.Contains(drawn, want) {
			t.Errorf("want %q in\n%s", want, drawn)
		}
	}
	if strings.Contains(drawn, problem.Advice) {
		t.Errorf("advice takes a line from the list:\n%s", drawn)
	}
}

func TestALongPathDoesNotHideAProblem(t *testing.T) {
	const path = "/etc/luavs/policies/production/site.lua"
	problem := summary.ProblemGroup{Problem: problem.Problem{
		Name: "function-failed", Policy: path, Evidence: "remedy at " + path + ":18 failed: " + path + ":21: ssh was refused",
	}}
	for count, want := range map[int]string{
		1: "function-failed of site.lua: remedy at site.lua:18 failed: site.lua:21: ssh was refused",
		3: "function-failed of site.lua: remedy at site.lua:18 failed:",
	} {
		s := screen{width: 80, height: 24}
		s.view.Summary.Open = slices.Repeat([]summary.ProblemGroup{problem}, count)

		if drawn := drawnText(&s); !strings.Contains(drawn, want) {
			t.Errorf("%d problems: got\n%s\nwant %q in it", count, drawn, want)
		}
	}
}

func TestAListSaysWhatDoesNotFit(t *testing.T) {
	for _, tt := range []struct {
		up, down  int
		key, want string
	}{
		{up: 30, key: "home", want: "more lines below (arrows scroll)"},
		{down: 30, key: "home", want: "more lines below, including failures"},
		{up: 30, down: 1, key: "home", want: "more lines below (arrows scroll)"},
		{up: 30, down: 1, key: "end", want: "more lines above, including failures"},
	} {
		shop := &status.ServiceStatus{Name: "shop"}
		for n := range tt.up + tt.down {
			server := status.ServerStatus{Name: longName(n), Addr: fmt.Sprintf("10.1.0.%d:80", n), State: model.StateUp}
			if n < tt.down {
				server.State = model.StateDown
			}
			shop.Servers = append(shop.Servers, server)
		}
		s := &screen{width: 80, height: 24, view: summary.View{Service: shop}}

		s.press(tt.key)

		if drawn := drawnText(s); !strings.Contains(drawn, tt.want) {
			t.Errorf("%+v: got\n%s", tt, drawn)
		}
	}
}

func TestWhatTheScreenShows(t *testing.T) {
	guest := status.MemberStatus{Addr: "sorry", Guest: true}
	event := summary.Event{At: time.Date(2026, time.March, 14, 3, 0, 0, 0, time.UTC), Did: "removed it"}
	for want, change := range map[string]func(*screen){
		"No response from LuaVS": func(s *screen) { s.lost = errors.New("refused") },
		"paused at":              func(s *screen) { s.held = true },
		"3 directors":            func(s *screen) { s.view.Summary.Share = "3 directors" },
		"add a check":            func(s *screen) { s.view.Summary.Hints = []string{"add a check"} },
		"nightly is paused":      func(s *screen) { s.view.Summary.Pauses = []string{"job nightly is paused"} },
		"Saturday 14 March":      func(s *screen) { s.view.Events = []summary.Event{event} },
		"LuaVS: removed it":      func(s *screen) { s.view.Events = []summary.Event{event} },
		"| WHAT HAPPENED":        func(s *screen) { s.width = sideFrom },
		"search [web]":           func(s *screen) { typeKeys(s, "/web\r") },
		"> sorry in rotation":    func(s *screen) { s.view.Service.Members = []status.MemberStatus{guest} },
		"! no memory":            func(s *screen) { s.view.Service.Open = problem.If(problem.DecisionProblem, "no memory") },
		"by alice":               func(s *screen) { s.view.Service.Servers[0].AdminState = &model.AdminState{By: "alice"} },
		"x : outage": func(s *screen) {
			problem := problem.Problem{Severity: problem.Critical, Evidence: "outage"}
			s.view.Summary.Open = []summary.ProblemGroup{{Problem: problem}}
		},
		"and 2 more; see luavs status": func(s *screen) {
			s.view.Summary.Open = make([]summary.ProblemGroup, maxProblems+2)
		},
		"and 7 more": func(s *screen) { s.view = summary.View{More: 7} },
		"It has no server.": func(s *screen) {
			s.view = summary.View{Rows: []summary.ServiceSummary{{Condition: assess.Bad, Summary: "has no server"}}}
		},
		"a.lua . web 0/0 0 0 0.0 . mail 0/0 0 0 0.0 b.lua": func(s *screen) {
			rows := []summary.ServiceSummary{{Policy: "a.lua", Name: "web"}, {Policy: "a.lua", Name: "mail"}, {Policy: "b.lua"}}
			s.view = summary.View{Rows: rows}
			s.press("g")
		},
	} {
		s := openShop()
		s.height = roomyFrom
		before := drawnText(s)

		change(s)

		if after := drawnText(s); strings.Contains(before, want) || !strings.Contains(after, want) {
			t.Errorf("got\n%s\nand then\n%s\nwant %q only in the second", before, after, want)
		}
	}
}

func TestTheCauseOfAnOutageComesFirst(t *testing.T) {
	const cause, note = "connection refused", "about the director"
	unfit := problem.Problem{Name: problem.VIPUnfit, Severity: problem.Warning, Evidence: note}
	for name, addNote := range map[string]func(*summary.Summary){
		"a warning": func(o *summary.Summary) { o.Open = append(o.Open, summary.ProblemGroup{Problem: unfit}) },
		"a hint":    func(o *summary.Summary) { o.Hints = []string{note} },
		"a VIP":     func(o *summary.Summary) { o.VIPs = []string{note} },
		"a peer":    func(o *summary.Summary) { o.Share = note },
		"no note":   func(*summary.Summary) {},
	} {
		s := &screen{width: 80, height: 24}
		down := assess.Trouble{State: model.StateDown, Count: 2, Reason: cause}
		s.view.Rows = []summary.ServiceSummary{{Condition: assess.Bad, Troubles: []assess.Trouble{down}}}
		s.view.Summary = summary.Summary{
			Condition: assess.Bad,
			Text:      cause,
			Services:  map[assess.Condition]int{assess.Bad: 1},
			Open:      []summary.ProblemGroup{{Problem: problem.Problem{Service: shopKey}}},
		}
		addNote(&s.view.Summary)

		drawn := drawnText(s)

		aboveNote, _, _ := strings.Cut(drawn, note)
		if strings.Count(aboveNote, cause) != 1 {
			t.Errorf("%s: want the cause once before any note in\n%s", name, drawn)
		}
	}
}

func TestFailOpenExplainsItselfOnlyWithoutAHealthyServer(t *testing.T) {
	failed := status.ServerStatus{State: model.StateDown, Why: []status.Reason{
		{Rule: "check-failed", Text: "refused"}, {Rule: "fail-open-verdict", Text: "not kept"},
	}}
	for name, c := range map[string]struct {
		other       status.ServerStatus
		isExplained bool
	}{
		"healthy":         {status.ServerStatus{State: model.StateUp, Serving: true}, false},
		"at weight 0":     {status.ServerStatus{State: model.StateUp}, true},
		"failing open":    {status.ServerStatus{State: model.StateDown, Serving: true, Failed: true}, true},
		"forced and dead": {status.ServerStatus{State: model.StateUp, Serving: true, Failed: true, Force: &status.Force{}}, true},
	} {
		shop := &status.ServiceStatus{Name: "shop", Servers: []status.ServerStatus{failed, c.other}}
		drawn := drawnText(&screen{width: 200, height: 24, view: summary.View{Service: shop}})
		if !strings.Contains(drawn, "refused") || strings.Contains(drawn, "not kept") != c.isExplained {
			t.Errorf("beside a server that is %s, top shows:\n%s", name, drawn)
		}
	}
}
