package reload

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestShareOrdersHoldEverywhere(t *testing.T) {
	onSite(t, 5, sharedWeb, func(s *site) {
		s.lb[0].order("drain", 1)
		s.lb[1].order("maintenance", 2)
		s.lb[2].order("weight", 3, 5)
		s.lb[3].order("add", 7, 2)
		s.after(2*time.Second, "3=5 4 5 6 7=2")
		for _, text := range []string{"draining, by maria on 0", "maintenance, by maria on 1", "weight changed, by maria on 2", "added, by maria on 3"} {
			s.lb[4].says(text)
		}
		s.lb[4].order("resume", 1)
		s.lb[4].order("weight", 3, 1)
		s.lb[4].order("remove", 7)
		s.after(time.Second, "1 3 4 5 6")
		s.lb[0].says("resumed, by maria on 4")
		s.forgetTables()
		s.etcd.Empty()
		s.only(time.Minute, "1 3 4 5 6")
		s.lb[0].end()
		must(s, errors.Join(os.RemoveAll(s.lb[0].dir+"/state"), s.lb[0].Flush()))
		s.lb[0].start()
		s.after(time.Second, "1 3 4 5 6")
		s.wantNoWrites()
	})
}

func (s *site) wantNoWrites() {
	s.Helper()
	time.Sleep(5 * time.Second)
	s.etcd.Traffic()
	time.Sleep(time.Minute)
	if t, _ := s.etcd.Traffic(); t.Calls > 0 {
		s.Fatalf("%+v at rest", t)
	}
}

func TestShareADirectorCatchesUpBeforeItActs(t *testing.T) {
	policy := uncheckedWeb + `on("start", function() did(store.get("colour")) end)`
	onSite(t, 3, policy, func(s *site) {
		s.lb[0].order("drain", 1)
		s.lb[0].order("add", 7)
		s.deedsIn(time.Second)
		s.lb[0].end()
		s.lb[1].order("resume", 1)
		s.lb[1].order("remove", 7)
		s.lb[1].order("add", 8)
		s.lb[1].order("drain", 8)
		s.lb[1].load(policy + `on("reload", function() store.set("colour", "blue"); web.servers[2]:drain() end)`)
		s.after(time.Minute, "1 3 4 5 6")
		s.forgetTables()
		must(s, s.lb[0].Flush())
		s.lb[0].start()
		s.only(time.Second, "1 3 4 5 6")
		s.lb[0].says("by the policy on 1")
		s.wantDeeds(0, "0 blue")
	})
}

func TestShareOrdersWithoutEtcdWaitAndYield(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.etcd.Cut("0", true)
		s.lb[0].order("drain", 1)
		s.lb[0].order("weight", 2, 5)
		s.lb[1].order("weight", 2, 7)
		s.after(time.Minute, "1 2=7 3 4 5 6", 1, 2)
		s.lb[0].end()
		s.lb[0].start()
		s.after(time.Minute, "2=5 3 4 5 6", 0)
		s.etcd.Cut("0", false)
		s.after(5*time.Second, "2=7 3 4 5 6")
	})
}

func TestShareTakesOverEarlierOrdersAndEndsThemWithTheLastServer(t *testing.T) {
	onSite(t, 3, "--"+uncheckedWeb, func(s *site) {
		s.lb[1].order("drain", 1)
		s.lb[2].order("weight", 2, 5)
		rollOut := func(policy string, each func(i int)) {
			for i, d := range s.lb {
				d.load(policy)
				s.wantNoWrites()
				each(i)
			}
		}
		rollOut(uncheckedWeb, func(int) {})
		s.after(0, "2=5 3 4 5 6")
		rollOut(strings.Replace(uncheckedWeb, `"10.1.0.1:80", real_server "10.1.0.2:80"`, `"10.1.0.2:80" { weight = 3 }`, 1), func(i int) {
			s.after(0, "2=3 3 4 5 6", i)
			s.after(0, "2=5 3 4 5 6", i+1)
		})
		rollOut(uncheckedWeb, func(i int) { s.after(0, allSix, i) })
	})
}

func TestShareTellsOfOrdersThatDoNotFit(t *testing.T) {
	onSite(t, 2, slowlyCheckedWeb, func(s *site) {
		s.lb[1].load(strings.NewReplacer("  check", `forward = "dr", check`, `"10.1.0.2:80"`, `"10.1.0.2:80" { weight = 3 }`).Replace(slowlyCheckedWeb))
		s.lb[0].load(strings.Replace(slowlyCheckedWeb, "  check", `forward = "nat", check`, 1) + `on("reload", function() web:add "10.1.0.7:81" end)`)
		s.lb[0].order("weight", 2, 5)
		s.after(time.Minute, "1 2=3 3 4 5 6", 1)
		s.lb[1].says("weight 5 replaces a declared weight of 1, which is 3 here")
		s.lb[1].says("10.1.0.7:81")
		s.wantNoWrites()
		s.lb[1].load(strings.Replace(slowlyCheckedWeb, "  check", `forward = "nat", check`, 1))
		s.after(time.Minute, "1 2=5 3 4 5 6 7")
	})
}

// wantDeeds returns the director of the first deed.
func (s *site) wantDeeds(within time.Duration, pattern string) *director {
	s.Helper()
	got := strings.Join(s.deedsIn(within), ", ")
	if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		s.Fatalf("the policies did %q, want %q", got, pattern)
	}
	return s.lb[(got + "0")[0]-'0']
}

func TestShareValues(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		run := func(on int, code string) {
			s.lb[on].load(uncheckedWeb + `on("reload", function() ` + code + ` end)`)
			time.Sleep(time.Second)
		}
		const show = `did(table.concat(store.keys()) .. store.set_by("c"))`
		run(0, `store.set("a", 1); store.set("c", "<")`)
		s.lb[1].end()
		run(0, `store.delete("a"); store.set("b", 2, { ttl = "1m" })`)
		time.Sleep(50 * time.Second)
		s.lb[1].start()
		run(1, show)
		s.wantDeeds(10*time.Second, "1 bc0")
		run(1, show)
		s.wantDeeds(0, "1 c0")
	})
}

func TestShareHasOneLeaderAtATime(t *testing.T) {
	policy := uncheckedWeb + `leader.run("dns", function(token) while true do did(token); sleep "100ms" end end)`
	onSite(t, 3, policy, func(s *site) {
		last := 0
		leader := func(changes int) (d *director) {
			s.Helper()
			for _, deed := range s.deedsIn(20 * time.Second) {
				var on, token int
				fmt.Sscan(deed, &on, &token)
				if token < last || token == last && d != nil && d != s.lb[on] {
					s.Fatalf("%s after token %d", deed, last)
				}
				d, last, changes = s.lb[on], token, changes-min(1, token-last)
			}
			if changes != 0 {
				s.Fatalf("%d changes are missing", changes)
			}
			return d
		}
		leader(1).load(policy)
		first := leader(0)
		s.etcd.Cut(first.name, true)
		leader(1).load(uncheckedWeb)
		leader(1).kill() // which must not make a leader of the one whose lease is gone
		leader(0)
		s.wantDeeds(time.Minute, "")
		s.etcd.Cut(first.name, false)
		leader(1)
	})
}

func TestShareRunsAHandlerOnce(t *testing.T) {
	onSite(t, 2, slowlyCheckedWeb+`on("down", function() did(select(2, leader.run("dns", function() sleep(1); return "ran" end))) end)`, func(s *site) {
		s.answer("*:1", "refused")
		s.wantDeeds(time.Minute, "(0 1 leads dns, 1|1 0 leads dns, 0) ran")
		s.etcd.Stop(true)
		s.answer("*:2", "refused")
		s.wantDeeds(time.Minute, ". no leader is known without etcd, . no leader .*")
	})
}

func TestShareRunsARemedyOnceAndCountsItsRunsForAll(t *testing.T) {
	onSite(t, 3, firstCheckedWeb+`on("down", remedy { once = true, max = 3, function(ev, token) did(token > 0) end })
		on("down", remedy { max = 1, function() sleep(1); did("each") end })`, func(s *site) {
		s.answer("*:1", "refused")
		s.wantDeeds(10*time.Second, ". true(, . each){3}").kill()
		s.wantDeeds(45*time.Second, "")
		s.wantDeeds(20*time.Second, ". true").kill()
		s.wantDeeds(8*time.Minute, ". true") // a fourth run would come seven minutes after the first
	})
}

func TestShareSendsAMessageOnce(t *testing.T) {
	onSite(t, 3, slowlyCheckedWeb+`local tell = notify.call { function(m) did(m.subject) end }
		on("drained", function() tell "drained" end)`, func(s *site) {
		s.lb[0].order("drain", 6)
		s.wantDeeds(2*time.Minute, ". drained")
		s.answer("*:1", "refused")
		s.wantDeeds(2*time.Minute, "[^,]* down: refused").kill()
		s.wantDeeds(2*time.Minute, "")
		s.answer("*:1", "")
		s.wantDeeds(2*time.Minute, ". Resolved[^,]*")
		s.etcd.Stop(true)
		s.answer("*:2", "refused")
		s.wantDeeds(2*time.Minute, "[^,]* down: refused,[^,]* down: refused")
		s.etcd.Stop(false)
		s.wantDeeds(2*time.Minute, "")
	})
}

func TestALoneDirectorLeadsUntilItShares(t *testing.T) {
	policy := uncheckedWeb + `leader.run("dns", did)`
	onSite(t, 2, "--"+policy, func(s *site) {
		s.wantDeeds(time.Minute, ". 0, . 0")
		s.lb[0].load(policy)
		s.lb[1].load(policy)
		s.wantDeeds(time.Minute, ". [1-9][0-9]*")
	})
}
