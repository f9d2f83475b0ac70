//go:build !mutate

package notify_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// sitePolicy returns the policy of a small site. It has some web servers behind two virtual servers, a wiki with one
// server, and a database with a standby. A chat gets all messages and a pager the critical ones, both with the default
// timing.
func sitePolicy(webServers int) string {
	return fmt.Sprintf(`
		local alive = check.lua { every = "2s", function(rs) return not store.get(rs.name), "connection refused" end }
		for name, port in pairs { www = 80, api = 8080 } do
		  local fields = { name = name, check = alive }
		  for i = 1, %d do fields[i] = real_server("192.168.0." .. i .. ":" .. port) { name = "web" .. i } end
		  virtual_server("10.0.0.1:" .. port)(fields)
		end
		virtual_server "10.0.0.2:80" { name = "wiki", check = alive, real_server "192.168.1.1:80" { name = "wiki1" } }
		virtual_server "10.0.0.3:5432" {
		  name = "db", policy = policy.primary {},
		  check = check.lua { every = "2s", function(rs) return not store.get(rs.name) or "standby" end },
		  real_server "192.168.2.1:5432" { name = "db1" }, real_server "192.168.2.2:5432" { name = "db2" },
		}
		notify.webhook { url = "http://chat/", services = "*" }
		notify.webhook { url = "http://pager/", services = "*", min_severity = "critical" }`, webServers)
}

// A site is a director that runs sitePolicy, with the receivers of its notifiers.
type site struct {
	*director
	receivers *receiver
}

// demote makes a database server a standby. The check of the database says "standby" where the others would fail.
func (s site) demote(server string) { s.fail(server) }

// promote makes a database server the primary.
func (s site) promote(server string) { s.repair(server) }

// week has what happens on each day, and every message that it causes, in the format of [site.takeTranscript].
var week = []struct {
	day    string
	events func(site)
	want   string
}{
	{
		day: "Monday: a deploy, in which each server is resumed while it is still starting",
		events: func(s site) {
			for _, server := range []string{"web1", "web2", "web3"} {
				s.order(request.Command{Do: request.DoDrain, Server: server, Why: "deploy"}.From("maria"))
				s.fail(server)
				advance(20 * time.Second)
				s.order(request.Command{Do: request.DoResume, Server: server}.From(""))
				advance(40 * time.Second)
				s.repair(server)
				advance(20 * time.Second)
			}
		},
		want: "",
	},
	{
		day: "Tuesday: a scale-out and a scale-in, and planned work on the only server of the wiki",
		events: func(s site) {
			s.fail("web4")
			s.reload(sitePolicy(4))
			advance(45 * time.Second)
			s.repair("web4")
			advance(2 * time.Minute)
			s.reload(sitePolicy(3))
			s.order(request.Command{Do: request.DoMaintenance, Server: "wiki1", Why: "new disk", For: "2m"}.From("maria"))
		},
		want: `
2m55s chat: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME):
      planned work leaves 0 of 1 server up; 1 server in maintenance by maria: new disk (wiki1)
  LuaVS now has 1 open problem in total. Run luavs status for details.
4m58s chat: Resolved: wiki serves its clients again
2m55s pager: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME):
      planned work leaves 0 of 1 server up; 1 server in maintenance by maria: new disk (wiki1)
  LuaVS now has 1 open problem in total. Run luavs status for details.
4m58s pager: Resolved: wiki serves its clients again`,
	},
	{
		day: "Wednesday: a server flaps for eight minutes",
		events: func(s site) {
			for range 12 {
				s.fail("web2")
				advance(20 * time.Second)
				s.repair("web2")
				advance(20 * time.Second)
			}
		},
		want: `
18s chat: www, api have 2 of 3 servers up: 1 server down: connection refused (web2)
  LuaVS now has 2 open problems in total. Run luavs status for details.
1m18s chat: Resolved: api, www: 1 server up again (web2)
2m18s chat: www, api have 2 of 3 servers up: 1 server down: connection refused (web2)
  LuaVS now has 2 open problems in total. Run luavs status for details.
3m18s chat: www, api have 3 of 3 servers up: 1 server flapping: at least 5 outages, at most 5m apart (web2)
    (server-flapping) luavs events shows each failure. Set hold_down to keep a flapping server out for longer.
  LuaVS now has 4 open problems in total. Run luavs status for details.
12m40s chat: Resolved: api, www: 1 server up again (web2); 1 server no longer affected by server-flapping (web2)`,
	},
	{
		day: "Thursday: the database switches over",
		events: func(s site) {
			s.demote("db1")
			advance(3 * time.Second)
			s.promote("db2")
		},
		want: "",
	},
	{
		day: "Friday: a machine fails, and LuaVS is restarted in the meantime",
		events: func(s site) {
			s.fail("web3")
			advance(2 * time.Minute)
			s.restart(sitePolicy(3))
			advance(2 * time.Minute)
			s.repair("web3")
		},
		want: `
18s chat: www, api have 2 of 3 servers up: 1 server down: connection refused (web3)
  LuaVS now has 2 open problems in total. Run luavs status for details.
4m15s chat: Resolved: api, www: 1 server up again (web3)`,
	},
	{
		day: "Saturday: the chat is down, and misses a short outage of the wiki",
		events: func(s site) {
			s.receivers.failHost("chat", http.StatusBadGateway)
			s.fail("wiki1")
			advance(time.Minute)
			s.repair("wiki1")
			advance(4 * time.Minute)
			s.receivers.acceptAll()
		},
		want: `
5m13s chat: Delivered late, and already resolved: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME):
      0 of 1 server up; 1 server down: connection refused (wiki1)
  Resolved: wiki serves its clients again: 1 server up again (wiki1)
13s pager: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME):
      0 of 1 server up; 1 server down: connection refused (wiki1)
  LuaVS now has 1 open problem in total. Run luavs status for details.
1m15s pager: Resolved: wiki serves its clients again`,
	},
	{
		day: "Sunday: a machine fails, and the others collapse under its load",
		events: func(s site) {
			s.fail("web1")
			advance(25 * time.Second)
			s.fail("web2", "web3")
			advance(3 * time.Minute)
			s.repair("web1", "web2", "web3")
		},
		want: `
18s chat: www, api have 2 of 3 servers up: 1 server down: connection refused (web1)
  LuaVS now has 2 open problems in total. Run luavs status for details.
40s chat: www, api have no server in rotation: 3 servers down: connection refused
  www has no server in rotation (tcp 10.0.0.1:80, since TIME):
      0 of 3 servers up; 3 servers down: connection refused (web1, web2, web3)
  api has no server in rotation (tcp 10.0.0.1:8080, since TIME):
      0 of 3 servers up; 3 servers down: connection refused (web1, web2, web3)
  LuaVS now has 8 open problems in total. Run luavs status for details.
3m40s chat: Resolved: api, www serve their clients again: 3 servers up again (web1, web2, web3)
40s pager: www, api have no server in rotation: 3 servers down: connection refused
  www has no server in rotation (tcp 10.0.0.1:80, since TIME):
      0 of 3 servers up; 3 servers down: connection refused (web1, web2, web3)
  api has no server in rotation (tcp 10.0.0.1:8080, since TIME):
      0 of 3 servers up; 3 servers down: connection refused (web1, web2, web3)
  LuaVS now has 2 open problems in total. Run luavs status for details.
3m40s pager: Resolved: api, www serve their clients again`,
	},
}

// takeTranscript returns the messages that were delivered since the last call, first to the chat and then to the pager.
// Each begins on a new line, with the time since the start of the day and its receiver.
func (s site) takeTranscript(dayBegan time.Time) string {
	requests := s.receivers.takeAccepted()
	slices.SortStableFunc(requests, func(a, b receivedRequest) int { return strings.Compare(a.host, b.host) })

	var transcript string
	for _, r := range requests {
		text := withoutTimes(decodeBody[message](s.t, r).Text)
		text = strings.ReplaceAll(text, "\n\n", "\n")
		text = strings.ReplaceAll(text, "\n", "\n  ")
		// The cause of an outage gets a line of its own, so that the expected text fits into this file.
		text = strings.ReplaceAll(text, "TIME): ", "TIME):\n      ")

		elapsed := r.at.Sub(dayBegan).Round(time.Second)
		transcript += fmt.Sprintf("\n%v %s: %s", elapsed, r.host, text)
	}
	return transcript
}

func TestAWeekOfMessages(t *testing.T) {
	servertest.Slow(t)
	// A day ends soon after its last message, because idle hours would only make the test slow.
	const dayLength = 15 * time.Minute

	synctest.Test(t, func(t *testing.T) {
		receivers := &receiver{}
		s := site{director: newDirector(t, receivers.mocks()), receivers: receivers}
		s.savesState = true
		s.demote("db2")
		s.start(sitePolicy(3))
		advance(time.Minute)

		for _, today := range week {
			began := time.Now()

			today.events(s)
			advance(dayLength - time.Since(began))

			got := s.takeTranscript(began)
			if diff := cmp.Diff(today.want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", today.day, diff)
			}
		}

		if open := s.policy.Config().Handle.Problems().Open; len(open) > 0 {
			t.Errorf("got the open problems %v at the end of the week, want none", open)
		}
	})
}
