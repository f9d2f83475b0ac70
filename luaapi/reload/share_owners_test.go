package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/share"
)

// onFirstServer has the director's policy call a method of server 1.
func (d *director) onFirstServer(call string) {
	d.load(sharedWeb + `on("reload", function() web.servers[1]:` + call + ` end)`)
	time.Sleep(time.Second)
}

const withoutFirst = "2 3 4 5 6"

func TestShareKeepsAServerOutForEachOwner(t *testing.T) {
	onSite(t, 3, sharedWeb, func(s *site) {
		s.lb[0].order("maintenance", 1)
		s.lb[1].onFirstServer("drain()")
		s.forgetTables()
		s.lb[2].end()
		s.lb[2].start()
		s.lb[2].onFirstServer("resume()")
		s.only(time.Minute, withoutFirst)
		s.lb[1].onFirstServer(`drain { owner = "deploy" }`)
		s.lb[2].order("resume", 1)
		s.after(5*time.Second, allSix)
		s.wantNoWrites()
	})
}

func TestShareKeepsAMaintenanceThatWaitedForEtcd(t *testing.T) {
	onSite(t, 2, sharedWeb, func(s *site) {
		s.etcd.Cut("0", true)
		time.Sleep(time.Minute)
		s.lb[0].order("maintenance", 1)
		s.lb[1].onFirstServer("drain()")
		s.lb[1].onFirstServer("resume()")
		s.etcd.Cut("0", false)
		s.after(time.Minute, withoutFirst)
		s.wantNoWrites()
	})
}

// A 0.2.0 director reads and writes one record for all marks of a server.
func TestShareExchangesMarksWithADirectorThatKnowsNoOwners(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.lb[2].load(`share { etcd = "http://127.0.0.1:1", insecure = true }`)
		old := s.lb[2].group.Orders
		key := share.Key{Topic: "tcp 10.0.0.1:80", Name: "10.1.0.1:80/mark"}
		for _, step := range []struct{ writes, reads, table string }{
			{`{"do":"maintenance","by":"maria on 2"}`, `{"do":"maintenance","by":"maria on 2","summary":true}`, withoutFirst},
			{`{"do":"drain","by":"the policy on 2"}`, `{"do":"drain","by":"the policy on 2","summary":true}`, withoutFirst},
			{`{"do":"","by":"the policy on 2"}`, `{"do":"maintenance","by":"maria on 2","summary":true}`, withoutFirst},
			{`{"do":"","by":"maria on 2"}`, `{"do":"","by":"maria on 2","summary":true}`, allSix},
		} {
			old.Put(key, []byte(step.writes), 0)
			s.after(10*time.Second, step.table, 0, 1)
			if got, _ := old.Get(key); string(got.Value) != step.reads {
				s.Fatalf("after %s it reads %s, want %s", step.writes, got.Value, step.reads)
			}
		}
		s.wantNoWrites()
	})
}

func TestShareReplicatesCommandsForAServerThatItsSourceHasDropped(t *testing.T) {
	listed := strings.Replace(sharedWeb, `real_server "10.1.0.1:80",`,
		`servers_from = source.lua { every = "1s", allow_empty = true, function() return probe("listing") and { "10.1.0.1:80" } or {} end },`, 1)
	onSite(t, 2, listed, func(s *site) {
		order := func(on int, do, owner string) {
			_, err := s.lb[on].set.engine.Order(s.Context(), engine.Order{Do: do, Server: "10.1.0.1:80", Owner: owner})
			must(s.lb[on], err)
		}
		s.after(5*time.Second, allSix)
		order(0, engine.DoDrain, "first")
		s.after(5*time.Second, withoutFirst)
		s.answer("*:listing", "refused")
		time.Sleep(5 * time.Second)
		order(0, engine.DoDrain, "second")
		order(0, engine.DoResume, "first")
		s.forgetTables()
		s.answer("*:listing", "")
		s.only(time.Minute, withoutFirst)
		order(1, engine.DoResume, "second")
		s.after(5*time.Second, allSix)
		s.wantNoWrites()
	})
}
