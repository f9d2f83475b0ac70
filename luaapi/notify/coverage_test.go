//go:build !mutate

package notify_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/luaapi"
)

// alerts returns the kind and the name of each alert that was delivered since the last call.
func alerts(t *testing.T, s *receiver) string {
	var all []string
	for _, m := range accepted[map[string]any](t, s) {
		for _, a := range m["alerts"].([]any) {
			all = append(all, fmt.Sprint(a.(map[string]any)["kind"], " ", a.(map[string]any)["name"]))
		}
	}
	slices.Sort(all)
	return fmt.Sprint(all)
}

func TestANotifierChoosesItsProblems(t *testing.T) {
	const troubles = `every("1s", function() error "oops" end) virtual_server "10.0.0.2:80" { name = "empty" } `
	for fields, want := range map[string]string{
		``:                          "[problem job-failed problem server-down problem service-affected]",
		`min_severity = "critical"`: "[problem service-affected]",
		`ignore = { "job-failed" }`: "[problem server-down problem service-affected]",
		`services = "shop"`:         "[problem job-failed problem server-down]",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{}
			d := newDirector(t, s.world(), shop("web1")+troubles+`notify.webhook { url = "http://chat/", `+fields+` }`)
			d.fail("web1")
			pass(3 * time.Minute)
			if got := alerts(t, s); got != want {
				t.Errorf("%s: got %s, want %s", fields, got, want)
			}
		})
	}
}

func TestAProblemThatIsIgnoredLaterIsResolved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		d := newDirector(t, s.world(), shop("web1")+`notify.webhook { url = "http://chat/" }`)
		d.fail("web1")
		pass(2 * time.Minute)
		s.take()
		d.reload(shop("web1") + `notify.webhook { url = "http://chat/", ignore = "server-down" }`)
		pass(2 * time.Minute)
		wantIn(t, accepted[map[string]any](t, s), "Resolved: web1 in shop no longer reported by this notifier")
	})
}

func TestANotifierInAFileOfItsOwn(t *testing.T) {
	for fields, want := range map[string]string{`services = "*"`: "[problem server-down]", ``: "[]"} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{}
			d := newDirector(t, s.world(), shop("web1"))
			p, err := luaapi.Load(t.Context(), "alerts.lua",
				[]byte(`notify.webhook { url = "http://chat/", `+fields+` }`), d.options)
			if err != nil {
				t.Fatal(err)
			}
			defer p.Close(t.Context())
			if err := d.engine.Load(t.Context(), p.Config()); err != nil {
				t.Fatal(err)
			}
			d.fail("web1")
			pass(2 * time.Minute)
			if got, idle := alerts(t, s), len(p.Hints()); got != want || (idle == 1) != (want == "[]") {
				t.Errorf("%s: got %s and %d idle notifiers, want %s", fields, got, idle, want)
			}
		})
	}
}

func TestAStandbyIsNoAlertButItsDeathIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		d := newDirector(t, s.world(), `virtual_server "10.0.0.1:80" { name = "db", policy = policy.primary {},
			real_server "192.168.0.1:80" { name = "db1" }, real_server "192.168.0.2:80" { name = "db2" },
			check = check.lua { function(rs) return rs.name == "db1" or not store.get(rs.name) and "standby" end } }
			notify.webhook { url = "http://chat/" }`)
		expect := func(want string) {
			t.Helper()
			pass(2 * time.Minute)
			if got := alerts(t, s); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		expect("[]")
		d.fail("db2")
		expect("[problem server-down]")
		d.mend("db2")
		expect("[resolved server-down]")
	})
}

func TestAFlappingServerIsReportedOnce(t *testing.T) {
	for outages, want := range map[int]int{1: 0, 60: 1} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{}
			d := newDirector(t, s.world(), `virtual_server "10.0.0.1:80" { name = "shop",
				real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" },
				check = check.lua { every = "1s", fall = 2, rise = 1, function(rs) return not store.get(rs.name) end } }
				notify.webhook { url = "http://chat/" }`)
			pass(time.Minute)
			for range outages {
				d.fail("web1")
				pass(4 * time.Second)
				d.mend("web1")
				pass(3 * time.Second)
			}
			pass(7 * time.Minute)
			got := alerts(t, s)
			if strings.Count(got, "problem server-flapping") != want || strings.Count(got, "resolved server-flapping") != want {
				t.Errorf("after %d outages: %s", outages, got)
			}
		})
	}
}

func TestMistakesInTheChoiceOfProblems(t *testing.T) {
	for fields, want := range map[string]string{
		`ignore = { "job-faild" }`: `no problem has the name "job-faild" (did you mean "job-failed"?)`,
		`min_severity = "high"`:    `want "warning" or "critical"`,
		`services = "blog"`:        `services = "*" covers those of all files`,
	} {
		_, err := luaapi.Load(t.Context(), "shop.lua",
			[]byte(`notify.webhook { url = "http://chat/", `+fields+` }`), luaapi.Options{})
		wantIn(t, err, want)
	}
}
