package summary

import (
	"slices"
	"strings"
	"testing"

	"luavs/engine/model/history"
	"luavs/engine/status"
)

func recentTexts(t *testing.T, s status.Status, entries []history.Entry) (texts []string) {
	t.Helper()
	v, err := Look(status.StreamOf(s), entries, Query{})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range v.Recent {
		texts = append(texts, e.Text)
	}
	return texts
}

func TestRecentEventsAreShortAndSayEachThingOnce(t *testing.T) {
	pg2 := []history.Subject{{Name: "db", Server: "pg2"}}
	entries := []history.Entry{
		{Kind: history.Standby, Reason: "role replica, want primary", Count: 1, Subjects: pg2},
		{Kind: history.Down, Reason: "refused", Count: 1, Subjects: pg2},
		{Kind: history.Change, Count: 1, Subjects: pg2},
		{Kind: history.Refused, Reason: "p.lua:3: oops", Count: 1, Policy: "p.lua"},
		{Kind: history.Problem, Reason: "policy-rejected: p.lua:3: oops", Count: 1, Policy: "p.lua"},
	}

	got := recentTexts(t, site("."), entries)

	want := []string{"p.lua not applied", "pg2 went down: refused (db)", "pg2 became a standby (db)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyASmallSiteHasAFewRecentEvents(t *testing.T) {
	entries := slices.Repeat([]history.Entry{{Kind: history.Reload, Count: 1, Policy: "p.lua"}}, 2*maxRecent)
	for servers, want := range map[int]int{1: maxRecent, maxSmallSite: 0} {
		if got := recentTexts(t, site(strings.Repeat(".", servers)), entries); len(got) != want {
			t.Errorf("with %d servers: got %q, want %d events", servers, got, want)
		}
	}
}

func TestRecentEventsTellOfALostPeerAndItsReturn(t *testing.T) {
	entries := []history.Entry{
		{Kind: history.Problem, Reason: "peer-unreachable: lb2 cannot be reached", Count: 1, Policy: "the director"},
		{Kind: history.Cleared, Reason: "peer-unreachable", Count: 1, Policy: "the director"},
		{Kind: history.Problem, Reason: "vrrp-peer-gone: lost contact with 10.0.0.3; it is gone", Count: 1, Policy: "p.lua"},
		{Kind: history.Cleared, Reason: "vrrp-peer-gone", Count: 1, Policy: "p.lua"},
	}

	got := recentTexts(t, site("."), entries)

	want := []string{"p.lua no longer shows a problem: vrrp-peer-gone", "lost contact with 10.0.0.3", "lb2 cannot be reached"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyADrainEndsWithDrainedInRecentEvents(t *testing.T) {
	about := func(kind history.Kind, server string) history.Entry {
		return history.Entry{Kind: kind, Count: 1, Subjects: []history.Subject{{Name: "a", Server: server, Addr: server}}}
	}
	entries := []history.Entry{
		about(history.Maintenance, "web2"), about(history.Draining, "web2"), about(history.Maintenance, "web1"),
		about(history.Drained, "web2"), about(history.Drained, "web1"), about(history.Down, "web3"), about(history.Drained, "web3"),
	}

	got := recentTexts(t, site("."), entries)

	if got[1] != "web2 drained (a)" || len(got) != len(entries)-2 {
		t.Errorf("got %q, want all but that web1 and web3 have drained", got)
	}
}
