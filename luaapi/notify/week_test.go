//go:build (!race || extended) && !mutate

package notify_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine"
	"luavs/ipvs"
)

// weekPolicy returns a site with some web servers, which are behind two virtual servers. Its notifiers have the default timing.
func weekPolicy(webServers int) string {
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

// A week is a site, and the receivers of its notifiers.
type week struct {
	*director
	receivers *receiver
}

const nothing = ""

// days has what happens on each day, and every message that it causes.
var days = []struct {
	name string
	live func(week)
	want string
}{
	{"Monday: a deploy, in which each server is resumed while it still starts", func(w week) {
		for _, server := range []string{"web1", "web2", "web3"} {
			w.order(engine.Order{Do: engine.DoDrain, Server: server, By: "maria", Why: "deploy"})
			w.fail(server)
			pass(20 * time.Second)
			w.order(engine.Order{Do: engine.DoResume, Server: server})
			pass(40 * time.Second)
			w.mend(server)
			pass(20 * time.Second)
		}
	}, nothing},

	{"Tuesday: a scale-out and a scale-in, and planned work on the only server of the wiki", func(w week) {
		w.fail("web4")
		w.reload(weekPolicy(4))
		pass(45 * time.Second)
		w.mend("web4")
		pass(2 * time.Minute)
		w.reload(weekPolicy(3))
		w.order(engine.Order{Do: engine.DoMaintenance, Server: "wiki1", By: "maria", Why: "new disk", For: "2m"})
	}, `
2m55s chat: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME): planned work leaves 0 of 1 server up; wiki1 in maintenance by maria: new disk
  LuaVS now has 1 open problem in total. Run luavs status for details.
4m58s chat: Resolved: wiki serves its clients again
2m55s pager: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME): planned work leaves 0 of 1 server up; wiki1 in maintenance by maria: new disk
  LuaVS now has 1 open problem in total. Run luavs status for details.
4m58s pager: Resolved: wiki serves its clients again`},

	{"Wednesday: a server flaps for eight minutes", func(w week) {
		for range 12 {
			w.fail("web2")
			pass(20 * time.Second)
			w.mend("web2")
			pass(20 * time.Second)
		}
	}, `
18s chat: web2 down in api, www: connection refused
  LuaVS now has 2 open problems in total. Run luavs status for details.
1m18s chat: Resolved: web2 up again in api, www
2m18s chat: web2 down in api, www: connection refused
  LuaVS now has 2 open problems in total. Run luavs status for details.
3m18s chat: web2 flapping in api, www: at least 5 outages, at most 5m apart
    (server-flapping) luavs events shows each failure. Set hold_down to keep a flapping server out for longer.
  LuaVS now has 4 open problems in total. Run luavs status for details.
12m40s chat: Resolved: web2 up again in api, www
  Resolved: web2 no longer affected by server-flapping in api, www`},

	{"Thursday: the database switches over", func(w week) {
		w.fail("db1")
		pass(3 * time.Second)
		w.mend("db2")
	}, nothing},

	{"Friday: a machine fails, and LuaVS is restarted meanwhile", func(w week) {
		w.fail("web3")
		pass(2 * time.Minute)
		w.restart(weekPolicy(3))
		pass(2 * time.Minute)
		w.mend("web3")
	}, `
18s chat: web3 down in api, www: connection refused
  LuaVS now has 2 open problems in total. Run luavs status for details.
4m15s chat: Resolved: web3 up again in api, www`},

	{"Saturday: the chat is down, and misses a short outage of the wiki", func(w week) {
		w.receivers.respondWith(func(response http.ResponseWriter, r *http.Request, _ string) {
			if r.URL.Host == "chat" {
				response.WriteHeader(http.StatusBadGateway)
			}
		})
		w.fail("wiki1")
		pass(time.Minute)
		w.mend("wiki1")
		pass(4 * time.Minute)
		w.receivers.respondWith(nil)
	}, `
5m13s chat: Delivered late, and already resolved: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME): 0 of 1 server up; wiki1 down: connection refused
  Resolved: wiki serves its clients again
13s pager: wiki has no server in rotation (tcp 10.0.0.2:80, since TIME): 0 of 1 server up; wiki1 down: connection refused
  LuaVS now has 1 open problem in total. Run luavs status for details.
1m15s pager: Resolved: wiki serves its clients again`},

	{"Sunday: a machine fails, and the others collapse under its load", func(w week) {
		w.fail("web1")
		pass(25 * time.Second)
		w.fail("web2", "web3")
		pass(3 * time.Minute)
		w.mend("web1")
		w.mend("web2")
		w.mend("web3")
	}, `
18s chat: web1 down in api, www: connection refused
  LuaVS now has 2 open problems in total. Run luavs status for details.
40s chat: www, api have no server in rotation
    www has no server in rotation (tcp 10.0.0.1:80, since TIME): 0 of 3 servers up; web1, web2, web3 down: connection refused
    api has no server in rotation (tcp 10.0.0.1:8080, since TIME): 0 of 3 servers up; web1, web2, web3 down: connection refused
  web2, web3 down in api, www: connection refused
  LuaVS now has 8 open problems in total. Run luavs status for details.
3m40s chat: Resolved: api, www serve their clients again
  Resolved: web1, web2, web3 up again in api, www
40s pager: www, api have no server in rotation
    www has no server in rotation (tcp 10.0.0.1:80, since TIME): 0 of 3 servers up; web1, web2, web3 down: connection refused
    api has no server in rotation (tcp 10.0.0.1:8080, since TIME): 0 of 3 servers up; web1, web2, web3 down: connection refused
  LuaVS now has 2 open problems in total. Run luavs status for details.
3m40s pager: Resolved: api, www serve their clients again`},
}

// transcript returns the delivered messages, each with its receiver and the time since the day began.
func (w week) transcript(began time.Time) (text string) {
	requests := w.receivers.take()
	slices.SortStableFunc(requests, func(a, b request) int { return strings.Compare(a.url, b.url) })
	for _, r := range requests {
		if r.status != http.StatusOK {
			continue
		}
		var m message
		if err := json.Unmarshal([]byte(r.body), &m); err != nil {
			w.Fatal(err)
		}
		name := strings.Trim(strings.TrimPrefix(r.url, "http:"), "/")
		lines := strings.FieldsFunc(withoutTimes(m.Text), func(r rune) bool { return r == '\n' })
		text += fmt.Sprintf("\n%v %s: %s", r.at.Sub(began).Round(time.Second), name, strings.Join(lines, "\n  "))
	}
	return text
}

func TestAWeekOfMessages(t *testing.T) {
	const day = 15 * time.Minute // it ends after its last message, because idle hours would only cost time
	synctest.Test(t, func(t *testing.T) {
		w := week{receivers: &receiver{}}
		w.director = newDirector(t, w.receivers.world(), shop())
		w.stop()
		w.savesState, w.options.Kernel = true, ipvs.NewMemory()
		w.fail("db2") // it is the standby
		w.start(weekPolicy(3))
		pass(time.Minute)
		for _, today := range days {
			began := time.Now()
			today.live(w)
			pass(day - time.Since(began))
			if diff := cmp.Diff(today.want, w.transcript(began)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", today.name, diff)
			}
		}
		if open := w.policy.Config().Handle.Problems().Open; len(open) > 0 {
			t.Errorf("still open: %v", open)
		}
	})
}
