package tracker

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

func beginningOf(p problem.Problem) Change { return Change{Kind: model.EventProblem, Problem: p} }
func endOf(p problem.Problem) Change       { return Change{Kind: model.EventResolved, Problem: p} }

func dismissalOf(p problem.Problem) Change {
	return Change{Kind: model.EventResolved, Problem: p, Dismissed: true}
}

func TestTheReasonSaysThatAProblemWasSilenced(t *testing.T) {
	const text = "web1 in shop down: status 503"

	if got := endOf(down).Reason(); got != text {
		t.Errorf("for a resolved problem: got %q, want %q", got, text)
	}
	if got, want := dismissalOf(down).Reason(), "silenced: "+text; got != want {
		t.Errorf("for a silenced problem: got %q, want %q", got, want)
	}
}

// recorded returns the entries that a change adds to an empty event history.
func recorded(c Change) []history.Entry {
	var events history.Log
	c.Record(&events)
	return events.Find(history.Query{}).Entries
}

func TestWhatTheHistoryRecords(t *testing.T) {
	entry := func(policy string, kind history.Kind, reason string) []string {
		return []string{fmt.Sprintf("%s: %v: %s", policy, kind, reason)}
	}
	for _, tt := range []struct {
		name   string
		change Change
		want   []string
	}{
		{"a beginning", beginningOf(degraded), entry(shopPolicy, history.Problem, "server-degraded: status 503")},
		{"an end", endOf(degraded), entry(shopPolicy, history.Cleared, "server-degraded")},
		{"a silence", dismissalOf(degraded), entry(shopPolicy, history.Cleared, "server-degraded was silenced")},
		{"a kind that has its own events", beginningOf(down), nil},
		{"the end of such a kind", endOf(down), nil},
		{"a silence of such a kind", dismissalOf(down), entry(shopPolicy, history.Cleared, "server-down was silenced")},
		{
			"a finding", beginningOf(finding),
			entry("the director", history.Problem, "rp-filter: replies are dropped (rp_filter is 1)"),
		},
	} {
		var got []string
		for _, e := range recorded(tt.change) {
			got = append(got, entry(e.Policy, e.Kind, e.Reason)...)
		}

		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestTheHistoryFilesAProblemUnderItsSubject(t *testing.T) {
	vipFault := problem.Problem{Name: problem.VIPFault, VIP: "vrrp web", VIPName: "web"}
	for _, tt := range []struct {
		problem problem.Problem
		want    history.Subject
	}{
		{degraded, history.Subject{Service: shopKey, Name: "shop", Server: "web1", Addr: "192.168.0.1:80"}},
		{vipFault, history.Subject{Service: "web", Name: "vrrp web"}},
	} {
		var got []history.Subject
		for _, e := range recorded(beginningOf(tt.problem)) {
			got = append(got, e.Subjects...)
		}

		if !slices.Equal(got, []history.Subject{tt.want}) {
			t.Errorf("%s: got %+v, want only %+v", tt.problem.Name, got, tt.want)
		}
	}
}

func TestOnlyChangesThatNoOtherLineExplainsAreLogged(t *testing.T) {
	const subject = " policy=shop.lua service=shop"
	affected := serverProblem(problem.ServiceAffected)
	affected.Effect = "down"
	affected.Server = ""
	missing := problem.New(problem.PrerequisiteMissing, "no token")

	for _, tt := range []struct {
		name   string
		change Change
		want   string
	}{
		{"any other kind", beginningOf(missing), `WARN msg="problem found" name=prerequisite-missing reason="no token"`},
		{"its end", endOf(missing), `INFO msg="problem resolved" name=prerequisite-missing`},
		{
			"clients are affected", beginningOf(affected),
			`WARN msg="clients of virtual server are affected"` + subject + ` problem=down reason="status 503"`,
		},
		{
			"clients are served again", endOf(affected),
			`INFO msg="clients of virtual server are no longer affected"` + subject,
		},
		{
			"a server is degraded", beginningOf(degraded),
			`WARN msg="server degraded"` + subject + ` server=web1 reason="status 503"`,
		},
		{"a server has recovered", endOf(degraded), `INFO msg="server no longer degraded"` + subject + " server=web1"},
		{"a silence is no recovery", dismissalOf(degraded), ""},
		{"a server that is down is logged elsewhere", beginningOf(down), ""},
	} {
		var output strings.Builder

		tt.change.Log(slog.New(slog.NewTextHandler(&output, nil)))

		_, got, _ := strings.Cut(strings.TrimSpace(output.String()), " level=")
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
