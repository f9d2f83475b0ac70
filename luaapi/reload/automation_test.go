package reload

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/model"
)

// taggedWeb is sharedWeb without a cluster, with tags, and with further fields.
func taggedWeb(fields string) string {
	return `local web = virtual_server "10.0.0.1:80" { name = "web", ` + fields + `
  check = check.lua { every = "1s", rise = 2, fall = 3, function(rs) return probe(rs.ip:sub(-1)) end },
  real_server "10.1.0.1:80" { tags = { rack = "a", tier = 1, list = {} } }, real_server "10.1.0.2:80" { tags = { rack = "a", id = 1000000 } },
  real_server "10.1.0.3:80" { tags = { rack = "b" } }, real_server "10.1.0.4:80", real_server "10.1.0.5:80", real_server "10.1.0.6:80",
}
`
}

func numbered(servers ...int) *[]string {
	var names []string
	for _, n := range servers {
		names = append(names, fmt.Sprintf("10.1.0.%d", n))
	}
	return &names
}

// give gives an order, and wants an error with some text, or none if that is empty.
func (d *director) give(o engine.Order, wantErr string) []engine.Ordered {
	d.Helper()
	changed, err := d.set.engine.Order(d.Context(), o)
	if (err == nil) != (wantErr == "") || err != nil && !strings.Contains(err.Error(), wantErr) {
		d.Fatalf("%+v: got the error %v, want %q", o, err, wantErr)
	}
	return changed
}

func TestKeepCountsWhatALostQuorumLeaves(t *testing.T) {
	for _, tt := range []struct{ policy, refusal string }{
		{`standard { quorum = 5, sorry_server = "10.1.0.9:80" }`, "would lose its quorum and have 0 of 6 servers in rotation"},
		{`keepalived { quorum = 5, sorry_server = "10.1.0.9:80" }`, "would lose its quorum and have 0 of 6 servers in rotation"},
		{`standard { quorum = 5 }`, ""}, // nothing replaces the servers that are left
	} {
		t.Run(tt.policy, func(t *testing.T) {
			onSite(t, 1, taggedWeb(`keep = 1, policy = policy.`+tt.policy+`,`), func(s *site) {
				d := s.lb[0]
				s.after(10*time.Second, "1 2 3 4 5 6")
				if got := d.give(engine.Order{Do: "drain", Servers: numbered(1)}, ""); got[0].Warning != "" {
					s.Errorf("the quorum stays: %+v", got)
				}
				got := d.give(engine.Order{Do: "drain", Servers: numbered(2)}, tt.refusal)
				if tt.refusal != "" {
					s.after(time.Second, "2 3 4 5 6")
					got = d.give(engine.Order{Do: "drain", Servers: numbered(2), Keep: "0"}, "")
				}
				if !strings.Contains(got[0].Warning, "below its quorum") {
					s.Errorf("no warning: %+v", got)
				}
			})
		})
	}
}

func TestKeepCountsOnlyServersThatGetClients(t *testing.T) {
	onSite(t, 1, taggedWeb(`keep = "30%", policy = policy.standard { sorry_server = "10.1.0.9:80" },`), func(s *site) {
		d := s.lb[0]
		s.answer("*:6", "refused")
		d.order("weight", 5, 0)
		d.order("drain", 4)
		s.after(10*time.Second, "1 2 3")
		d.give(engine.Order{Do: "drain", Servers: numbered(1, 2)}, "(web) would have 1 of 6 servers in rotation, but keep is 30% (2)")
		d.give(engine.Order{Do: "drain", Servers: numbered(1), Keep: "3"}, "refused")
		d.give(engine.Order{Do: "drain", Servers: numbered(1, 7)}, "unknown server")
		d.give(engine.Order{Do: "maintenance", Servers: numbered(4, 5, 6), Keep: "100%"}, "")
		s.after(time.Second, "1 2 3")
		if got := d.give(engine.Order{Do: "drain", Servers: numbered(1, 1)}, ""); len(got) != 1 || got[0].Warning != "" {
			s.Errorf("two servers stay: %+v", got)
		}
		if got := d.give(engine.Order{Do: "drain", Servers: numbered(2, 3), Keep: "0"}, ""); !strings.Contains(got[0].Warning, "last healthy server") {
			s.Errorf("no server stays: %+v", got)
		}
		s.after(time.Second, "9")
	})
}

func TestKeepHoldsForConcurrentCallers(t *testing.T) {
	onSite(t, 1, taggedWeb("keep = 4,"), func(s *site) {
		var callers sync.WaitGroup
		for n := 1; n <= 6; n++ {
			callers.Go(func() {
				_, err := s.lb[0].set.engine.Order(s.Context(), engine.Order{Do: "drain", Servers: numbered(n)})
				if err != nil && !errors.Is(err, model.ErrKeep) {
					s.Error(err)
				}
			})
		}
		callers.Wait()
		if got := s.lb[0].table(); len(strings.Fields(got)) != 4 {
			s.Errorf("in rotation: %s", got)
		}
	})
}

func TestARefusalInOnePolicyChangesNoOther(t *testing.T) {
	onSite(t, 1, taggedWeb(""), func(s *site) {
		d := s.lb[0]
		must(s, os.WriteFile(d.dir+"/api.lua", []byte(`virtual_server "10.0.0.2:80" { name = "api", keep = 1, real_server "10.1.0.1:80" }`), 0o644))
		d.load(taggedWeb(""))
		for range 20 { // the policies come in random order
			d.give(engine.Order{Do: "drain", Server: "10.1.0.1"}, "(api) would have 0")
			s.after(time.Second, "1 "+allSix)
		}

		api := &[]string{"api"}
		d.give(engine.Order{Do: "drain", Tags: &map[string]string{"rack": "a"}, Within: api}, "no server has the tags rack=a")
		for _, o := range []engine.Order{{Do: "drain", Server: "10.1.0.2"}, {Do: "add", Server: "10.1.0.8", Service: "web"}} {
			o.Within = api
			if _, err := d.set.engine.Order(s.Context(), o); err == nil || strings.Contains(err.Error(), "web") || strings.Contains(err.Error(), "10.1.0.3") {
				s.Errorf("%s outside the restriction: %v", o.Do, err)
			}
		}
		d.give(engine.Order{Do: "drain", Server: "10.1.0.1", Within: &[]string{"web"}}, "")
		s.after(time.Second, allSix)
	})
}

func TestKeepOfAPolicyIsItsOwnOption(t *testing.T) {
	onSite(t, 1, taggedWeb("keep = 6,"), func(s *site) {
		s.lb[0].load(taggedWeb("keep = 6,") + `on("reload", function()
			assert(web.servers[1]:drain())
			assert(web.servers[2]:drain { keep = 4 })
			local ok, reason = web.servers[3]:maintenance { keep = "60%" }
			did(tostring(ok) .. " " .. reason)
		end)`)
		if got := fmt.Sprint(s.deedsIn(time.Second)); !strings.Contains(got, "nil refused: tcp 10.0.0.1:80 (web) would have 3 of 6") {
			s.Errorf("got %s", got)
		}
		s.after(0, "3 4 5 6")
	})
}

func TestOrdersSelectByTagsAndOwners(t *testing.T) {
	onSite(t, 1, taggedWeb(""), func(s *site) {
		d, rackA := s.lb[0], &map[string]string{"rack": "a"}
		d.give(engine.Order{Do: "drain", Tags: rackA, Servers: numbered(1, 3)}, "10.1.0.3 does not have the tags rack=a")
		d.give(engine.Order{Do: "maintenance", Tags: &map[string]string{"rack": "a", "id": "1000000"}}, "")
		s.after(time.Second, "1 3 4 5 6")
		d.give(engine.Order{Do: "drain", Tags: rackA, Owner: "deploy"}, "")
		s.after(time.Second, "3 4 5 6")
		d.give(engine.Order{Do: "resume", Tags: rackA, Owner: "deploy"}, "")
		s.after(5*time.Second, "1 3 4 5 6")
		d.give(engine.Order{Do: "resume", Servers: numbered(2), Owner: "deploy"}, "it is kept out by operator")
		d.give(engine.Order{Do: "resume", Tags: rackA}, "")
		s.after(5*time.Second, allSix)
	})
}

func TestInvalidFieldsOfAnOrderChangeNothing(t *testing.T) {
	onSite(t, 1, taggedWeb(""), func(s *site) {
		for want, o := range map[string]engine.Order{
			`keep "-1"`:        {Do: "drain", Keep: "-1"},
			`keep "101%"`:      {Do: "drain", Keep: "101%"},
			`for "0s"`:         {Do: "drain", For: "0s"},
			"owner: want":      {Do: "drain", Owner: "a\nb"},
			"servers: want":    {Do: "drain", Servers: &[]string{}},
			`take "keep"`:      {Do: "resume", Keep: "1"},
			"tags or an owner": {Do: "remove", Owner: "a"},
		} {
			o.Server = "10.1.0.1"
			s.lb[0].give(o, want)
		}
		s.lb[0].give(engine.Order{Do: "drain", Tags: &map[string]string{}}, "unknown server")
		s.only(time.Second, allSix)
	})
}

func TestAMarkExpires(t *testing.T) {
	for directors, policy := range map[int]string{1: taggedWeb(""), 3: sharedWeb} {
		t.Run(fmt.Sprint(directors), func(t *testing.T) {
			onSite(t, directors, policy, func(s *site) {
				first, last := s.lb[0], s.lb[directors-1]
				first.give(engine.Order{Do: "maintenance", Servers: numbered(1, 2, 3), For: "2m"}, "")
				first.give(engine.Order{Do: "drain", Servers: numbered(4), For: "75s"}, "")
				time.Sleep(30 * time.Second)
				last.give(engine.Order{Do: "maintenance", Servers: numbered(2), For: "3m"}, "")
				last.give(engine.Order{Do: "maintenance", Servers: numbered(3)}, "")
				time.Sleep(30 * time.Second)
				for _, d := range s.lb {
					d.end()
				}
				time.Sleep(30 * time.Second)
				for _, d := range s.lb {
					d.start()
				}
				s.after(25*time.Second, "4 5 6")
				s.forgetTables()
				s.only(15*time.Second, "1 4 5 6")
				for _, d := range s.lb {
					d.says("the maintenance has expired")
					d.says("the drain has expired")
				}
				s.only(90*time.Second, "1 2 4 5 6")
				if directors > 1 {
					s.wantNoWrites()
				}
			})
		})
	}
}

func TestMarksOfNamedOwnersWaitForTheirServer(t *testing.T) {
	onSite(t, 1, listedWeb(false, "web6"), func(s *site) {
		d := s.lb[0]
		d.order("maintenance", 6)
		d.give(engine.Order{Do: "drain", Server: "web6", Owner: "deploy"}, "")
		for _, sixth := range []string{"", "web6"} {
			d.load(listedWeb(false, sixth))
			time.Sleep(time.Minute)
		}
		d.give(engine.Order{Do: "resume", Server: "web6", Owner: "deploy"}, "")
		s.after(time.Minute, "1 2 3 4 5")
	})
}
