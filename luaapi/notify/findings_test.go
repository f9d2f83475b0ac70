package notify

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/state"
	"luavs/engine/status"
	"luavs/luaapi/host"
)

// listed is a running policy whose director has some problems.
type listed struct {
	model.Controller
	model.SurveyingController
	list *model.ProblemList
}

func (l listed) Problems() *model.ProblemList { return l.list }

func (l listed) Subjects(context.Context, map[string]bool) ([]journal.Subject, error) {
	return []journal.Subject{{Name: "shop", Service: "tcp 10.0.0.1:80"}}, nil
}

func TestFindingsAreReportedOncePerDirector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := state.Volatile()
		// expect runs a new notifier, as after a reload or a restart.
		expect := func(d status.Diagnosis, want ...string) {
			t.Helper()
			var got []string
			n := &Notifier{gatherPeriod: time.Second, sendsResolved: true,
				coverage: coverage{names: map[string]bool{"shop": true, "blog": true}}}
			n.host = &host.Host{Name: "web.lua", Store: store, Handle: &model.Handle{}}
			n.host.Handle.Connect(listed{list: &model.ProblemList{Version: 1, Director: d.Director,
				Complete: d.Complete, Open: outlook.FindingProblems(d.Findings)}})
			n.sendToReceiver = func(_ context.Context, m notification) error {
				got = append(got, m.Subject)
				return nil
			}
			for range 10 {
				if err := n.Run(t.Context()); err != nil {
					t.Fatal(err)
				}
				time.Sleep(n.Interval())
			}
			if !slices.Equal(got, want) {
				t.Errorf("sent %q, want %q", got, want)
			}
		}
		found := func(director string, severity status.Severity, services ...string) status.Diagnosis {
			f := status.Finding{Name: "no-route", Severity: severity, Services: services}
			return status.Diagnosis{Director: director, Complete: true, Findings: []status.Finding{f}}
		}
		expect(found("lb1", status.SeverityHint, "shop"))
		expect(found("lb1", status.SeverityProblem, "unwatched"))
		expect(found("lb1", status.SeverityProblem, "shop"), "Clients of shop are affected: no-route (tcp 10.0.0.1:80)")
		expect(status.Diagnosis{Director: "lb1"})
		expect(found("lb1", status.SeverityProblem, "shop"))
		expect(found("lb2", status.SeverityProblem), "Clients are affected: no-route")
		expect(found("lb1", status.SeverityProblem, "blog", "shop"),
			"Clients of blog, shop are affected: no-route (tcp 10.0.0.1:80)")
		expect(status.Diagnosis{Director: "lb1", Complete: true}, "Resolved: no-route no longer found")
		expect(status.Diagnosis{Director: "lb1", Complete: true})

		store.Values("web.lua").Set(" findings of lb3", []byte(`{"no-route":1}`), time.Time{}) // as 0.3.0 saved it
		expect(found("lb3", status.SeverityProblem, "shop"))
		expect(status.Diagnosis{Director: "lb3", Complete: true}, "Resolved: no-route no longer found")
		expect(status.Diagnosis{Director: "lb3", Complete: true})
	})
}
