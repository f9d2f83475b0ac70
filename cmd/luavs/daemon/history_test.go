package daemon

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// A standby, such as a database replica, is down without having failed. Its time as a standby is therefore no outage.
func TestTheOutageOfAStandbyBeginsWithItsFailure(t *testing.T) {
	provoke(t, problem.ServerDown, func(r *rig, setBroken func(bool)) {
		r.load(`
			shop { check = check.lua { every = "2s", function(rs)
			  if rs.name == "web2" then return true end
			  if broken() then return false end
			  return "standby"
			end } }`)
		advance(time.Minute)

		failedAt := time.Now()
		setBroken(true)
		advance(time.Minute)

		problems, _ := r.openProblems()
		if len(problems) != 1 {
			r.Fatalf("got the problems %+v, want one", problems)
		}
		if got := problems[0].Since; got.Before(failedAt) {
			r.Errorf("the problem began at %v, want %v or later", got, failedAt)
		}

		setBroken(false)
		advance(time.Minute)

		outages := r.engine.History().Outages(history.Subject{Service: shopKey.String(), Addr: web1Addr})
		if len(outages) != 1 {
			r.Fatalf("got the outages %+v, want one", outages)
		}
		if got := outages[0].Since; got.Before(failedAt) {
			r.Errorf("the outage began at %v, want %v or later", got, failedAt)
		}
		if outages[0].Until.IsZero() {
			r.Error("the outage has no end, want one")
		}
	})
}

// After a promotion, a failing primary counts as a standby for a few checks, because it may be restarting as one.
func TestAFormerPrimaryBecomesAStandbyOnlyWhenItSaysSo(t *testing.T) {
	for name, tt := range map[string]struct {
		refusals string
		want     []history.Kind
	}{
		"dead":                   {"math.huge", []history.Kind{history.Replaced, history.Down}},
		"restarted as a replica": {"1", []history.Kind{history.Replaced, history.Standby}},
		"demoted":                {"0", []history.Kind{history.Standby}},
	} {
		t.Run(name, func(t *testing.T) {
			provoke(t, problem.ServerDown, func(r *rig, setBroken func(bool)) {
				r.load(`
					local refusals = ` + tt.refusals + `
					shop { policy = policy.primary {}, check = check.lua { every = "2s", function(rs)
					  if rs.name == "web2" then return broken() or "standby" end
					  if not broken() then return true end
					  refusals = refusals - 1
					  if refusals >= 0 then return false, "connection refused", "refused" end
					  return "standby"
					end } }`)
				advance(time.Minute)
				before := r.engine.History().Find(history.Query{}).Revision

				setBroken(true)
				advance(time.Minute)

				var got []history.Kind
				for _, e := range r.engine.History().Find(history.Query{After: before, Server: "web1"}).Entries {
					if slices.Contains([]history.Kind{history.Replaced, history.Standby, history.Down}, e.Kind) {
						got = append(got, e.Kind)
					}
				}
				if !slices.Equal(got, tt.want) {
					r.Errorf("got the events %q, want %q", got, tt.want)
				}
			})
		})
	}
}

// An entry of the event history says what it has changed in the kernel. A command that changed nothing must not be
// credited with the effect of the next one.
func TestAChangeOfTheTableIsRecordedOnlyWithTheCommandThatCausedIt(t *testing.T) {
	for name, policyFunction := range map[string]string{
		"without a policy function":   `nil`,
		"with a slow policy function": `function(vs) sleep(0.5) return vs:up() end`,
	} {
		t.Run(name, func(t *testing.T) {
			provoke(t, problem.ServerDown, func(r *rig, _ func(bool)) {
				r.load(`shop { policy = ` + policyFunction + `, check = web1(function() return false end) }`)
				r.command(request.Command{Do: request.DoDrain, Server: "web1"})
				advance(time.Minute)
				before := r.engine.History().Find(history.Query{}).Revision

				// The first command does not change the table, because web1 is drained.
				r.command(request.Command{Do: request.DoWeight, Server: "web1", Weight: new(3)})
				advance(2 * time.Second)
				r.command(request.Command{Do: request.DoWeight, Server: "web2", Weight: new(5), Why: "faster"})
				advance(2 * time.Second)

				var got []string
				for _, e := range r.engine.History().Find(history.Query{After: before}).Entries {
					got = append(got, e.Subjects[0].Server+": "+e.DidText())
				}
				want := []string{"web1: ", "web2: set web2 to weight 5 (shop has 1 in rotation)"}
				if diff := cmp.Diff(want, got); diff != "" {
					r.Errorf("the effects in the history differ (-want +got):\n%s", diff)
				}
			})
		})
	}
}

// With fail_open, a server that responds again can restore the quorum before it has passed enough checks to be up.
func TestTheHistorySaysThatAQuorumRestsOnFailOpen(t *testing.T) {
	const policy = `works = false
	virtual_server "10.0.0.1:80" {
	  check = check.lua { rise = 5, function() return works, "tested" end },
	  fail_open = true, sorry_redirect = "https://status.example.org/",
	  real_server "192.168.0.1:80" { name = "web1" },
	}
	on("quorum_gained", function(ev) tell(ev.reason) end)`

	withEventRig(t, "a rising server", policy, func(r *eventRig) {
		r.eval("works = true")
		advance(time.Minute)

		r.expectNews("0 of 1 up: web1 tested")
		entries := r.admin.History.Find(history.Query{}).Entries
		explains := func(e history.Entry) bool {
			return e.Kind == history.QuorumGained && strings.Contains(e.Reason, "fail_open uses servers")
		}
		if !slices.ContainsFunc(entries, explains) {
			r.Errorf("got the history %+v, want a quorum that fail_open explains", entries)
		}
	})
}
