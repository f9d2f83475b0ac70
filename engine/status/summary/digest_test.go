package summary

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

func downIn(service, summary, reason string, servers ...string) (all []Statement) {
	for _, server := range servers {
		all = append(all, Statement{Subject: service, Server: server, Effect: "down", Evidence: reason, Row: model.RowSummary{Summary: summary}})
	}
	return all
}

func TestADigestDropsHostsThenCausesThenEffects(t *testing.T) {
	d := DigestOf(append(downIn("shop", "has 1 of 3 servers up", "refused", "a", "b"), downIn("blog", "has 4 of 5 servers up", "timeout", "c")...))
	room := maxDigestLine
	for _, want := range []string{
		"shop has 1 of 3 servers up: 2 servers down: refused (a, b). blog has 4 of 5 servers up: 1 server down: timeout (c)",
		"shop has 1 of 3 servers up: 2 servers down: refused. blog has 4 of 5 servers up: 1 server down: timeout",
		"shop has 1 of 3 servers up. blog has 4 of 5 servers up. Main cause: refused",
		"shop has 1 of 3 servers up. Others: blog. Main cause: refused",
		"shop has 1 of 3 servers up. blog has 4 of 5 servers up",
		"shop has 1 of 3 servers up. Others: blog",
	} {
		if got := d.Line(room); got != want {
			t.Errorf("in %d bytes:\ngot  %s\nwant %s", room, got, want)
		}
		room = len(want) - 1
	}
}

func TestOnlyACauseOfMostServersIsTheMainOne(t *testing.T) {
	d := DigestOf(append(downIn("shop", "has 1 of 2 servers up", "refused", "a"), downIn("blog", "has 4 of 5 servers up", "timeout", "c")...))
	want := "shop has 1 of 2 servers up. blog has 4 of 5 servers up. One of several causes: refused"

	if got := d.Line(len(want)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestALargeIncidentNamesEveryVirtualServer(t *testing.T) {
	var all []Statement
	for i := range 100 {
		name := fmt.Sprintf("site%03d", i)
		all = append(all, downIn(name, "has 1 of 2 servers up", fmt.Sprint("status ", 500+i), fmt.Sprint("a-long-host-name-", i))...)
	}

	lines := DigestOf(all).Lines("")

	if len(lines) != maxDigestLines+1 {
		t.Errorf("got %d lines", len(lines))
	}
	for _, s := range all {
		if !strings.Contains(strings.Join(lines, "\n"), s.Subject) {
			t.Errorf("%s is missing", s.Subject)
		}
	}
}

func TestAVerbAgreesWithItsSubjects(t *testing.T) {
	for effect, want := range map[string]string{
		"is on its sorry server":   "are on their sorry server",
		"serves its clients again": "serve their clients again",
		"down: its disk is full":   "down: its disk is full",
	} {
		if one, two := phrase.Agree(effect, 1), phrase.Agree(effect, 2); one != effect || two != want {
			t.Errorf("%s: got %q and %q", effect, one, two)
		}
	}
}

func TestAListFillsItsRoom(t *testing.T) {
	names := []string{"checkout", "search", "accounts", "images"}
	for room, want := range map[int]string{
		34: "checkout, search, accounts, images", 27: "checkout, search and 2 more", 26: "checkout and 3 more", -1: "checkout and 3 more",
	} {
		if got := phrase.ListWithin(names, room); got != want {
			t.Errorf("in %d bytes: got %q, want %q", room, got, want)
		}
	}
}

func lineOf(s status.Status, room int) string {
	v, _ := Look(status.StreamOf(s), nil, Query{Trouble: true, Limit: 100})
	return v.Line(room)
}

func TestTheLineOfAViewDropsHostsBeforeAges(t *testing.T) {
	s := site(".x", "..x")
	full := lineOf(s, maxDigestLine)
	short := lineOf(s, len(full)-1)
	if !strings.Contains(full, "down for 4m: refused (a2)") || !strings.HasSuffix(short, "down for 4m: refused") {
		t.Errorf("got %q and %q", full, short)
	}
}

func TestAFindingNamesAllItsVirtualServers(t *testing.T) {
	const names, room = "a, b, c, d, e, f", 500
	s := site(slices.Repeat([]string{"."}, 6)...)
	s.Findings = []status.Finding{{Name: "forwarding-off", Severity: status.SeverityProblem, Services: strings.Split(names, ", ")}}
	for i := range s.Policies[0].Services {
		s.Policies[0].Services[i].Findings = []status.FindingName{"forwarding-off"}
	}
	alert := OpeningLine(assess.FindingProblems(s.Findings)[0], model.RowSummary{}, nil, room)
	for _, line := range []string{alert, lineOf(s, room)} {
		if !strings.HasPrefix(line, "Clients of "+names+" are affected") {
			t.Errorf("got %q", line)
		}
	}
}

func TestAnOutageGivesEachCauseOnce(t *testing.T) {
	s := service("shop", "xxxx")
	s.Reason = "too few"
	for i, reason := range []string{"status 503", "timeout", "refused", "status 5"} {
		s.Servers[i].Reason = reason
	}
	s.Open = OfService("", &s).Open
	var all []Statement
	for _, p := range s.Open {
		all = append(all, Opening(p, assess.Brief(&s), nil))
	}

	line := DigestOf(all).Line(maxDigestLine)

	for _, cause := range []string{"shop1", "shop2", "shop3", "shop4", s.Reason} {
		if strings.Count(line, cause) != 1 {
			t.Errorf("want %s once in %q", cause, line)
		}
	}
}

func TestTheCauseOfServersIsNotGivenAsThatOfAnotherProblem(t *testing.T) {
	overload := Statement{Subject: "p.lua", Effect: "is overloaded", Evidence: "its Lua needs more than one CPU core"}
	d := DigestOf(append(downIn("shop", "has 1 of 2 servers up", "refused", "a"), overload))
	want := "shop has 1 of 2 servers up. p.lua is overloaded. Main cause for the servers: refused"

	if got := d.Headline(len(want)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
