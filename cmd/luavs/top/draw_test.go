package top

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

func TestAStandbyLooksNeitherLiveNorDown(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view.Service = &status.ServiceStatus{Servers: []status.ServerStatus{
		{Name: "live", State: health.StateUp, Serves: 5},
		{Name: "spare", State: health.StateUp, Standby: true},
		{Name: "replica", State: health.StateDown, Standby: true},
		{Name: "dead", State: health.StateDown},
		{Name: "unheard", State: health.StateUp, Serves: 7, Why: []status.Reason{{Rule: "isolation"}}},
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
		shop.Servers = append(shop.Servers, status.ServerStatus{Name: longName(n), Addr: fmt.Sprintf("10.1.0.%d:80", n), State: health.StateUp})
	}
	shop.Servers[50].State = health.StateMaintenance
	shop.Servers[60].Degraded = true
	shop.Servers[117].State, shop.Servers[117].Reason = health.StateDown, "refused"
	for _, width := range []int{80, 120, 200} {
		s := &screen{width: width, height: 24, view: outlook.View{Service: shop}}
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
	down := outlook.Trouble{State: health.StateDown, Names: []string{longName(1), longName(2), longName(3)}, Count: 7, Reason: "refused"}
	row := outlook.Row{Name: "checkout.production.example.net", Service: "tcp 10.0.0.1:80", Troubles: []outlook.Trouble{down}}
	drawn := drawnText(&screen{width: 80, height: 24, view: outlook.View{Rows: []outlook.Row{row}}})
	for _, want := range []string{row.Name + " " + row.Service, "7 servers down for 0s: refused", longName(1) + " and 6 more"} {
		if !strings.Contains(drawn, want) {
			t.Errorf("want %q in\n%s", want, drawn)
		}
	}
}

func TestTheLinesOfAProblemStayApart(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view.Outlook.Open = []outlook.ProblemGroup{{Problem: model.Problem{Evidence: "a.lua:1: typo\nb.lua:2: typo"}}}
	if drawn, want := drawnText(&s), "a.lua:1: typo; b.lua:2: typo"; !strings.Contains(drawn, want) {
		t.Errorf("want %q in\n%s", want, drawn)
	}
}

func TestASmallTerminalShowsWhatMatters(t *testing.T) {
	s := screen{width: 80, height: 24}
	s.view.Host, s.view.Director = "machine7", "lb1"
	problem := model.Problem{Name: "job-failed", Evidence: strings.Repeat("failure ", 20), Advice: "Retry it."}
	s.view.Outlook.Open = []outlook.ProblemGroup{{Problem: problem}, {Problem: problem}}
	s.view.Events = []outlook.Event{{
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
	problem := outlook.ProblemGroup{Problem: model.Problem{
		Name: "function-failed", Policy: path, Evidence: "remedy at " + path + ":18 failed: " + path + ":21: ssh was refused",
	}}
	for count, want := range map[int]string{
		1: "function-failed of site.lua: remedy at site.lua:18 failed: site.lua:21: ssh was refused",
		3: "function-failed of site.lua: remedy at site.lua:18 failed:",
	} {
		s := screen{width: 80, height: 24}
		s.view.Outlook.Open = slices.Repeat([]outlook.ProblemGroup{problem}, count)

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
			server := status.ServerStatus{Name: longName(n), Addr: fmt.Sprintf("10.1.0.%d:80", n), State: health.StateUp}
			if n < tt.down {
				server.State = health.StateDown
			}
			shop.Servers = append(shop.Servers, server)
		}
		s := &screen{width: 80, height: 24, view: outlook.View{Service: shop}}

		s.press(tt.key)

		if drawn := drawnText(s); !strings.Contains(drawn, tt.want) {
			t.Errorf("%+v: got\n%s", tt, drawn)
		}
	}
}

func TestWhatTheScreenShows(t *testing.T) {
	guest := status.MemberStatus{Addr: "sorry", Guest: true}
	event := outlook.Event{At: time.Date(2026, time.March, 14, 3, 0, 0, 0, time.UTC), Did: "removed it"}
	for want, change := range map[string]func(*screen){
		"No response from LuaVS": func(s *screen) { s.lost = errors.New("refused") },
		"paused at":              func(s *screen) { s.held = true },
		"3 directors":            func(s *screen) { s.view.Outlook.Share = "3 directors" },
		"add a check":            func(s *screen) { s.view.Outlook.Hints = []string{"add a check"} },
		"nightly is paused":      func(s *screen) { s.view.Outlook.Pauses = []string{"job nightly is paused"} },
		"Saturday 14 March":      func(s *screen) { s.view.Events = []outlook.Event{event} },
		"LuaVS: removed it":      func(s *screen) { s.view.Events = []outlook.Event{event} },
		"| WHAT HAPPENED":        func(s *screen) { s.width = sideFrom },
		"search [web]":           func(s *screen) { typeKeys(s, "/web\r") },
		"> sorry in rotation":    func(s *screen) { s.view.Service.Members = []status.MemberStatus{guest} },
		"! no memory":            func(s *screen) { s.view.Service.Open = model.ProblemIf(model.ProblemDecisionProblem, "no memory") },
		"by alice":               func(s *screen) { s.view.Service.Servers[0].Mark = &model.Mark{By: "alice"} },
		"x : outage": func(s *screen) {
			problem := model.Problem{Severity: model.Critical, Evidence: "outage"}
			s.view.Outlook.Open = []outlook.ProblemGroup{{Problem: problem}}
		},
		"and 2 more; see luavs status": func(s *screen) {
			s.view.Outlook.Open = make([]outlook.ProblemGroup, maxProblems+2)
		},
		"and 7 more": func(s *screen) { s.view = outlook.View{More: 7} },
		"It has no server.": func(s *screen) {
			s.view = outlook.View{Rows: []outlook.Row{{Condition: outlook.Bad, Summary: "has no server"}}}
		},
		"a.lua . web 0/0 0 0 0.0 . mail 0/0 0 0 0.0 b.lua": func(s *screen) {
			rows := []outlook.Row{{Policy: "a.lua", Name: "web"}, {Policy: "a.lua", Name: "mail"}, {Policy: "b.lua"}}
			s.view = outlook.View{Rows: rows}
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
	unfit := model.Problem{Name: model.ProblemVIPUnfit, Severity: model.Warning, Evidence: note}
	for name, addNote := range map[string]func(*outlook.Outlook){
		"a warning": func(o *outlook.Outlook) { o.Open = append(o.Open, outlook.ProblemGroup{Problem: unfit}) },
		"a hint":    func(o *outlook.Outlook) { o.Hints = []string{note} },
		"a VIP":     func(o *outlook.Outlook) { o.VIPs = []string{note} },
		"a peer":    func(o *outlook.Outlook) { o.Share = note },
		"no note":   func(*outlook.Outlook) {},
	} {
		s := &screen{width: 80, height: 24}
		down := outlook.Trouble{State: health.StateDown, Count: 2, Reason: cause}
		s.view.Rows = []outlook.Row{{Condition: outlook.Bad, Troubles: []outlook.Trouble{down}}}
		s.view.Outlook = outlook.Outlook{
			Condition: outlook.Bad,
			Text:      cause,
			Services:  map[outlook.Condition]int{outlook.Bad: 1},
			Open:      []outlook.ProblemGroup{{Problem: model.Problem{Service: shopKey}}},
		}
		addNote(&s.view.Outlook)

		drawn := drawnText(s)

		aboveNote, _, _ := strings.Cut(drawn, note)
		if strings.Count(aboveNote, cause) != 1 {
			t.Errorf("%s: want the cause once before any note in\n%s", name, drawn)
		}
	}
}

func TestFailOpenExplainsItselfOnlyWithoutAHealthyServer(t *testing.T) {
	failed := status.ServerStatus{State: health.StateDown, Why: []status.Reason{
		{Rule: "check-failed", Text: "refused"}, {Rule: "fail-open-verdict", Text: "not kept"},
	}}
	for name, c := range map[string]struct {
		other       status.ServerStatus
		isExplained bool
	}{
		"healthy":         {status.ServerStatus{State: health.StateUp, Serving: true}, false},
		"at weight 0":     {status.ServerStatus{State: health.StateUp}, true},
		"failing open":    {status.ServerStatus{State: health.StateDown, Serving: true, Failed: true}, true},
		"forced and dead": {status.ServerStatus{State: health.StateUp, Serving: true, Failed: true, Force: &status.Force{}}, true},
	} {
		shop := &status.ServiceStatus{Name: "shop", Servers: []status.ServerStatus{failed, c.other}}
		drawn := drawnText(&screen{width: 200, height: 24, view: outlook.View{Service: shop}})
		if !strings.Contains(drawn, "refused") || strings.Contains(drawn, "not kept") != c.isExplained {
			t.Errorf("beside a server that is %s, top shows:\n%s", name, drawn)
		}
	}
}
