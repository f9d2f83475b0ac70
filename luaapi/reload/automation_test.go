//go:build !mutate

package reload

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
)

// taggedWeb is unsharedWeb with a name, tags and further fields.
func taggedWeb(fields string) string {
	return `local web = virtual_server "10.0.0.1:80" { name = "web", ` + fields + probeCheck + `
		real_server "10.1.0.1:80" { tags = { rack = "a", tier = 1, list = {} } },
		real_server "10.1.0.2:80" { tags = { rack = "a", id = 1000000 } },
		real_server "10.1.0.3:80" { tags = { rack = "b" } },
		real_server "10.1.0.4:80", real_server "10.1.0.5:80", real_server "10.1.0.6:80",
	} `
}

func drainOf(servers ...int) request.Command {
	return request.Command{Do: request.DoDrain, Servers: numbered(servers...)}
}

// expectRefusal gives a command, and checks that it fails with a text.
func (d *director) expectRefusal(o request.Command, want string) {
	d.Helper()
	_, err := d.set.engine.Command(d.Context(), o.From(""))
	expectError(d, err, want)
}

// within limits a command to some virtual servers, as a key does.
func within(services []string, o request.Command) request.Submission {
	return request.Submission{Command: o, Within: services}
}

func numbered(servers ...int) []string {
	var names []string
	for _, n := range servers {
		names = append(names, fmt.Sprintf("10.1.0.%d", n))
	}
	return names
}

func TestKeepCountsWhatALostQuorumLeaves(t *testing.T) {
	for policy, isRefused := range map[string]bool{
		`standard { quorum = 5, sorry_server = "10.1.0.9:80" }`:   true,
		`keepalived { quorum = 5, sorry_server = "10.1.0.9:80" }`: true,

		// Here nothing replaces the servers that are left.
		`standard { quorum = 5 }`: false,
	} {
		t.Run(policy, func(t *testing.T) {
			onSite(t, 1, taggedWeb(`keep = 1, policy = policy.`+policy+`,`), func(s *site) {
				d := s.lb[0]
				s.expectTables(10*time.Second, allSix)

				changed := d.command(drainOf(1))
				expect(s, "warning while the quorum stays", changed[0].Warning, "")

				second := drainOf(2)
				if isRefused {
					d.expectRefusal(second, "would lose its quorum and have 0 of 6 servers in rotation")
					s.expectTables(time.Second, withoutFirst)

					second.Keep = "0"
				}
				changed = d.command(second)
				expectText(s, "warning", changed[0].Warning, "below its quorum")
			})
		})
	}
}

func TestKeepCountsOnlyServersThatGetClients(t *testing.T) {
	onSite(t, 1, taggedWeb(`keep = "30%", policy = policy.standard { sorry_server = "10.1.0.9:80" },`), func(s *site) {
		d := s.lb[0]
		s.respond("*:6", "refused")
		d.setWeight(5, 0)
		d.drain(4)
		s.expectTables(10*time.Second, "1 2 3")
		d.expectRefusal(drainOf(1, 2), "(web) would have 1 of 6 servers in rotation, but keep is 30% (2)")
		d.expectRefusal(request.Command{Do: request.DoDrain, Servers: numbered(1), Keep: "3"}, "refused")
		d.expectRefusal(drainOf(1, 7), "unknown server")

		d.command(request.Command{Do: request.DoMaintenance, Servers: numbered(4, 5, 6), Keep: "100%"})
		s.expectTables(time.Second, "1 2 3")

		changed := d.command(drainOf(1, 1))
		expect(s, "changed servers", len(changed), 1)
		expect(s, "warning while two servers stay", changed[0].Warning, "")

		changed = d.command(request.Command{Do: request.DoDrain, Servers: numbered(2, 3), Keep: "0"})
		expectText(s, "warning when no server stays", changed[0].Warning, "last healthy server")
		s.expectTables(time.Second, "9")
	})
}

func TestKeepHoldsForConcurrentCallers(t *testing.T) {
	onSite(t, 1, taggedWeb("keep = 4,"), func(s *site) {
		var callers sync.WaitGroup
		for n := 1; n <= 6; n++ {
			callers.Go(func() {
				_, err := s.lb[0].set.engine.Command(s.Context(), drainOf(n).From(""))
				if err != nil && !errors.Is(err, model.ErrKeep) {
					s.Errorf("got %v, want success or ErrKeep", err)
				}
			})
		}
		callers.Wait()

		expect(s, "servers in rotation", len(strings.Fields(s.lb[0].table())), 4)
	})
}

func TestARefusalInOnePolicyChangesNoOther(t *testing.T) {
	onSite(t, 1, taggedWeb(""), func(s *site) {
		d := s.lb[0]
		d.folder.write("api.lua", `virtual_server "10.0.0.2:80" { name = "api", keep = 1, real_server "10.1.0.1:80" }`)
		d.load(taggedWeb(""))

		// The engine visits the policies in random order.
		for range 20 {
			d.expectRefusal(request.Command{Do: request.DoDrain, Server: "10.1.0.1"}, "(api) would have 0")
			s.expectTables(time.Second, "1 "+allSix)
		}

		api := []string{"api"}
		rackA := map[string]string{"rack": "a"}
		_, err := d.set.engine.Command(s.Context(), within(api, request.Command{Do: request.DoDrain, Tags: rackA}))
		expectError(d, err, "no server has the tags rack=a")

		revealsWeb := regexp.MustCompile(`web|10\.1\.0\.3`)
		for _, o := range []request.Command{
			{Do: request.DoDrain, Server: "10.1.0.2"},
			{Do: request.DoAdd, Server: "10.1.0.8", Service: "web"},
		} {
			_, err := d.set.engine.Command(s.Context(), within(api, o))
			if err == nil || revealsWeb.MatchString(err.Error()) {
				s.Errorf("%s: got %v, want an error that reveals nothing outside the restriction", o.Do, err)
			}
		}
		d.submit(within([]string{"web"}, request.Command{Do: request.DoDrain, Server: "10.1.0.1"}))
		s.expectTables(time.Second, allSix)
	})
}

func TestAPolicyCanOverrideTheDeclaredKeep(t *testing.T) {
	onSite(t, 1, taggedWeb("keep = 6,"), func(s *site) {
		s.lb[0].load(taggedWeb("keep = 6,") + `on("reload", function()
			assert(not web.servers[1]:drain())
			assert(web.servers[1]:maintenance())
			assert(web.servers[2]:drain { keep = 4 })
			local ok, reason = web.servers[3]:maintenance { keep = "60%" }
			did(tostring(ok) .. " " .. reason)
		end)`)

		s.expectActions(time.Second, `0 nil refused: tcp 10.0.0.1:80 \(web\) would have 3 of 6.*`)
		s.expectTables(0, "3 4 5 6")
	})
}

func TestOrdersSelectByTagsAndOwners(t *testing.T) {
	onSite(t, 1, taggedWeb(""), func(s *site) {
		d := s.lb[0]
		rackA := map[string]string{"rack": "a"}
		d.expectRefusal(request.Command{Do: request.DoDrain, Tags: rackA, Servers: numbered(1, 3)},
			"10.1.0.3 does not have the tags rack=a")
		d.command(request.Command{Do: request.DoMaintenance, Tags: map[string]string{"rack": "a", "id": "1000000"}})
		s.expectTables(time.Second, "1 3 4 5 6")

		d.command(request.Command{Do: request.DoDrain, Tags: rackA, Owner: "deploy"})
		s.expectTables(time.Second, "3 4 5 6")

		d.command(request.Command{Do: request.DoResume, Tags: rackA, Owner: "deploy"})
		s.expectTables(5*time.Second, "1 3 4 5 6")
		d.expectRefusal(request.Command{Do: request.DoResume, Servers: numbered(2), Owner: "deploy"},
			"it is kept out by operator")
		d.command(request.Command{Do: request.DoResume, Tags: rackA})
		s.expectTables(5*time.Second, allSix)
	})
}

func TestInvalidFieldsOfAnOrderChangeNothing(t *testing.T) {
	onSite(t, 1, taggedWeb(""), func(s *site) {
		for want, o := range map[string]request.Command{
			`keep "-1"`:     {Do: request.DoDrain, Keep: "-1"},
			`keep "101%"`:   {Do: request.DoDrain, Keep: "101%"},
			`for "0s"`:      {Do: request.DoDrain, For: "0s"},
			"owner: want":   {Do: request.DoDrain, Owner: "a\nb"},
			"servers: want": {Do: request.DoDrain, Servers: []string{}},
			`take "keep"`:   {Do: request.DoResume, Keep: "1"},
			"take an owner": {Do: request.DoRemove, Owner: "a"},
		} {
			o.Server = "10.1.0.1"
			s.lb[0].expectRefusal(o, want)
		}
		s.lb[0].expectRefusal(request.Command{Do: request.DoDrain, Tags: map[string]string{}}, "unknown server")
		s.expectOnlyTable(time.Second, allSix)
	})
}

func TestAMarkExpires(t *testing.T) {
	for directors, policy := range map[int]string{1: taggedWeb(""), 3: withLongLease(sharedWeb)} {
		t.Run(fmt.Sprint(directors), func(t *testing.T) {
			onSite(t, directors, policy, func(s *site) {
				first, last := s.lb[0], s.lb[directors-1]
				first.command(request.Command{Do: request.DoMaintenance, Servers: numbered(1, 2, 3), For: "2m"})
				first.command(request.Command{Do: request.DoDrain, Servers: numbered(4), For: "75s"})
				time.Sleep(30 * time.Second)
				last.command(request.Command{Do: request.DoMaintenance, Servers: numbered(2), For: "3m"})
				last.command(request.Command{Do: request.DoMaintenance, Servers: numbered(3)})
				time.Sleep(30 * time.Second)
				for _, d := range s.lb {
					d.stop()
				}
				time.Sleep(30 * time.Second)
				for _, d := range s.lb {
					d.start()
				}
				s.expectTables(25*time.Second, "4 5 6")

				s.forgetTables()
				s.expectOnlyTable(15*time.Second, "1 4 5 6")

				for _, d := range s.lb {
					d.expectReport("the maintenance has expired")
					d.expectReport("the drain has expired")
				}
				s.expectOnlyTable(90*time.Second, "1 2 4 5 6")
				if directors > 1 {
					s.expectNoWrites()
				}
			})
		})
	}
}
