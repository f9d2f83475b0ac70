//go:build !mutate

package notify_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine"
	"luavs/luaapi/host"
)

// A message has the fields of a webhook's request that tests read.
type message struct {
	Kind, Subject, Text, Host, Policy, Key, Severity, Service, Server string
	Alerts                                                            []map[string]string
}

// pool declares a virtual server with some real servers. Each is down while the store has its name.
func pool(name string, number int, servers ...string) string {
	text := fmt.Sprintf(`virtual_server "10.0.%d.1:80" { name = %q, check = check.lua { every = "1s", timeout = "1m", rise = 1, fall = 1,
		function(rs) return not store.get(rs.name), "connection refused" end },`, number, name)
	for i, server := range servers {
		text += fmt.Sprintf(` real_server "192.168.%d.%d:80" { name = %q },`, number, i+1, server)
	}
	return text + "}\n"
}

func respondWithStatus(status int) func(http.ResponseWriter, *http.Request, string) {
	return func(w http.ResponseWriter, _ *http.Request, _ string) { w.WriteHeader(status) }
}

func (d *director) order(o engine.Order) {
	d.Helper()
	if _, err := d.engine.Order(d.Context(), o); err != nil {
		d.Fatal(err)
	}
}

func TestNothingHoldsBackACriticalProblem(t *testing.T) {
	var many []string
	for i := range 30 {
		many = append(many, fmt.Sprint("www", i))
	}
	for name, c := range map[string]struct {
		fields string
		before func(*director, *receiver)
	}{
		"the pause after a warning": {before: func(d *director, _ *receiver) {
			d.fail("web1")
			pass(15 * time.Second)
		}},
		"other servers that keep failing": {before: func(d *director, _ *receiver) {
			for i, server := range many[:10] {
				time.AfterFunc(time.Duration(i)*time.Second*3/2, func() { d.fail(server) })
			}
		}},
		"the backoff of a receiver that was down": {before: func(d *director, s *receiver) {
			s.respondWith(respondWithStatus(http.StatusBadGateway))
			d.fail("web1")
			pass(3 * time.Minute)
			s.respondWith(nil)
		}},
		"a rejected message": {fields: "batch = 1", before: func(d *director, s *receiver) {
			s.respondWith(respondWithStatus(http.StatusBadRequest))
			d.fail("www1")
			pass(50 * time.Second)
			s.respondWith(nil)
		}},
		"many warnings for a slow receiver": {fields: "batch = 1", before: func(d *director, s *receiver) {
			s.delay.Store(int64(time.Second))
			d.fail(many[1:]...)
			pass(16 * time.Second)
		}},
	} {
		test := func(t *testing.T) {
			s := &receiver{}
			d := newDirector(t, s.world(), pool("shop", 1, "web1", "web2")+pool("www", 2,
				many...)+`notify.webhook { url = "http://chat/", `+c.fields+` }`)
			pass(15 * time.Second)
			c.before(d, s)
			s.take()
			d.fail("web1", "web2")
			pass(15 * time.Second)
			if got := alerts(t, s); strings.Count(got, "problem service-affected") != 1 {
				t.Errorf("the receiver got %s", got)
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

func TestAShortSwitchoverIsNotUrgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		d := newDirector(t, s.world(), pool("shop", 1, "web1")+`notify.webhook { url = "http://chat/" }`)
		for range 4 {
			pass(31 * time.Second)
			d.fail("web1")
			pass(6 * time.Second)
			d.mend("web1")
		}
		pass(time.Minute)
		wantIn(t, alerts(t, s), "[]")
	})
}

func TestAnOutageThatWasDueIsReportedAfterItsEnd(t *testing.T) {
	wait := func(w http.ResponseWriter, _ *http.Request, _ string) {
		w.Header().Set("Retry-After", "100")
		w.WriteHeader(http.StatusTooManyRequests)
	}
	for _, c := range []struct {
		fields  string
		respond func(http.ResponseWriter, *http.Request, string)
		restart bool
		want    string
	}{
		{``, respondWithStatus(http.StatusBadGateway), false, "[[problem resolved]]"},
		{``, respondWithStatus(http.StatusBadGateway), true, "[[problem resolved]]"},
		{``, wait, false, "[[problem resolved]]"},
		{`batch = 1`, respondWithStatus(http.StatusBadGateway), false, "[[problem] [resolved]]"},
		{`resolved = false`, respondWithStatus(http.StatusBadGateway), false, "[[problem]]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{respond: c.respond}
			source := pool("shop", 1, "web1", "web2") + `notify.webhook { url = "http://chat/", ` + c.fields + ` }`
			d := newDirector(t, s.world(), source)
			d.fail("web1")
			pass(20 * time.Second)
			d.fail("web2")
			pass(20 * time.Second)
			d.mend("web1")
			d.mend("web2")
			pass(40 * time.Second)
			if c.restart {
				d.restart(source)
			}
			s.respondWith(nil)
			pass(3 * time.Minute)
			got := accepted[message](t, s)
			var kinds [][]string
			for i, m := range got {
				kinds = append(kinds, nil)
				for _, a := range m.Alerts {
					kinds[i] = append(kinds[i], a["kind"])
					wantIn(t, a["key"], got[0].Key)
				}
			}
			if fmt.Sprint(kinds) != c.want {
				t.Fatalf("%q: got %v, want %s", c.fields, got, c.want)
			}
			wantIn(t, got[0].Subject,
				"Delivered late, and already resolved: shop has no server in rotation (tcp 10.0.1.1:80, since ")
		})
	}
}

func TestFrequentReloadsDoNotHoldBackACriticalProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		source := pool("shop", 1, "web1") + `notify.webhook { url = "http://chat/" }`
		d := newDirector(t, s.world(), source)
		pass(15 * time.Second)
		d.fail("web1")
		for range 7 {
			pass(2 * time.Second)
			d.reload(source)
		}
		if got := alerts(t, s); strings.Count(got, "problem service-affected") != 1 {
			t.Errorf("the receiver got %s", got)
		}
	})
}

func TestAnUnansweredWarningDoesNotHideAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		subjects := make(chan string, 10)
		hangOnWarnings := func(ctx context.Context, _ string, mail map[string]string) (check.Reply, error) {
			subjects <- mail["subject"]
			if strings.HasPrefix(mail["subject"], "web1") {
				<-ctx.Done()
			}
			return check.Reply{}, ctx.Err()
		}
		d := newDirector(t, &host.World{Call: hangOnWarnings},
			pool("shop", 1, "web1", "web2")+`notify.mail { to = "ops@example.org" }`)
		d.fail("web1")
		wantIn(t, <-subjects, "web1 in shop down")
		d.fail("web2")
		began := time.Now()
		wantIn(t, <-subjects, "shop has no server in rotation")
		if delay := time.Since(began); delay > 15*time.Second {
			t.Errorf("the outage was reported after %v", delay)
		}
	})
}
