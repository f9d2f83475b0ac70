package daemon

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/model"
)

func TestTheOutageOfAStandbyBeginsWithItsFailure(t *testing.T) {
	provoke(t, model.ProblemServerDown, func(r *rig, set func(bool)) {
		r.load(`shop { check = check.lua { every = "2s", function(rs) return rs.name == "web2" or not broken() and "standby" end } }`)
		pass(time.Minute)
		failed := time.Now()
		set(true)
		pass(time.Minute)
		if all, _ := r.open(); len(all) != 1 || all[0].Since.Before(failed) {
			r.Errorf("it failed at %v, and the problems are %+v", failed, all)
		}
		set(false)
		pass(time.Minute)
		outages := r.engine.Journal().Outages(journal.Subject{Service: shopKey.String(), Addr: "192.168.0.1:80"})
		if len(outages) != 1 {
			r.Fatalf("got the outages %+v, want one", outages)
		}
		if outages[0].Since.Before(failed) {
			r.Errorf("the outage began at %v, want %v or later", outages[0].Since, failed)
		}
		if outages[0].Until.IsZero() {
			r.Error("the outage has no end, want one")
		}
	})
}

func TestAChangeIsRecordedOnlyWithItsCause(t *testing.T) {
	for name, policy := range map[string]string{"no function": "nil", "a slow function": "function(vs) sleep(0.5) return vs:up() end"} {
		t.Run(name, func(t *testing.T) {
			provoke(t, model.ProblemServerDown, func(r *rig, _ func(bool)) {
				r.load(`shop { policy = ` + policy + `, check = web1(function() return false end) }`)
				r.command(engine.Order{Do: engine.DoDrain, Server: "web1"})
				pass(time.Minute)
				seen := r.engine.Journal().Find(journal.Query{}).Revision
				r.command(engine.Order{Do: engine.DoWeight, Server: "web1",
					Weight: new(3)}) // it is out, so nothing changes
				pass(2 * time.Second)
				r.command(engine.Order{Do: engine.DoWeight, Server: "web2", Weight: new(5), Why: "faster"})
				pass(2 * time.Second)
				var got []string
				for _, e := range r.engine.Journal().Find(journal.Query{After: seen}).Entries {
					got = append(got, e.Subjects[0].Server+": "+e.DidText())
				}
				if diff := cmp.Diff([]string{"web1: ", "web2: set web2 to weight 5 (shop has 1 in rotation)"}, got); diff != "" {
					r.Error(diff)
				}
			})
		})
	}
}
