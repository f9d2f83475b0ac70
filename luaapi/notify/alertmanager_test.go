//go:build !mutate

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

	"luavs/checks/servertest"
	"luavs/engine/status"
	"luavs/luaapi"
)

type postedAlert struct {
	Labels, Annotations map[string]string
	StartsAt, EndsAt    time.Time
}

func TestAlertsAreRefreshedUntilResolved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: func(w http.ResponseWriter, r *http.Request, _ string) {
			if r.URL.String() != "http://two/api/v2/alerts" || r.Header.Get("X-Team") != "web" {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}}
		const notifier = `notify.alertmanager { url = { "http://one", "http://two/" }, labels = { site = "ams" }, headers = { ["X-Team"] = "web" }, ignore = "notifier-failed" }`
		d := newDirector(t, s.world(), shop("web1")+notifier)
		d.fail("web1")
		pass(30 * time.Second)
		first := accepted[[]postedAlert](t, s)[0][0]
		wantIn(t, first.Labels, "server:web1 service:shop severity:warning site:ams")
		expect := func(wait time.Duration, requests int, lifetime time.Duration) {
			t.Helper()
			pass(wait)
			got := slices.Concat(accepted[[]postedAlert](t, s)...)
			if len(got) != requests {
				t.Fatalf("got %v, want %d alerts", got, requests)
			}
			for _, a := range got {
				if fmt.Sprint(a.Labels) != fmt.Sprint(first.Labels) || a.EndsAt.Sub(a.StartsAt) != lifetime {
					t.Errorf("got %v, want the labels %v for %v", a, first.Labels, lifetime)
				}
			}
		}
		expect(10*time.Minute, 10, 5*time.Minute)
		d.reload(shop("web1") + notifier)
		expect(30*time.Second, 1, 5*time.Minute)
		d.restart(shop("web1") + notifier)
		expect(30*time.Second, 1, 5*time.Minute)

		working := s.respond
		s.respondWith(func(w http.ResponseWriter, _ *http.Request, _ string) { w.WriteHeader(http.StatusBadGateway) })
		expect(20*time.Minute, 0, 0)
		if strings.Contains(d.logged.String(), "recovered") {
			t.Errorf("one Alertmanager hides the failure of the other:\n%s", d.logged.String())
		}
		s.respondWith(working)
		expect(time.Minute, 1, 5*time.Minute) // it may have lost its alerts

		d.reload(shop() + notifier)
		expect(5*time.Minute, 1, 0)
		wantIn(t, d.logged.String(), `status 503; will retry" policy=shop.lua in="notify.alertmanager at shop.lua:3"`)
	})
}

func TestFindingsAreAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		d := newDirector(t, s.world(), shop())
		ends := time.Now().Add(90 * time.Second)
		d.options.Diagnosis = func() status.Diagnosis {
			found := status.Diagnosis{Director: "lb1", Complete: true}
			if time.Now().Before(ends) {
				found.Findings = []status.Finding{{Name: "no-route", Severity: status.SeverityProblem}}
			}
			return found
		}
		d.reload(shop() + `notify.alertmanager { url = "http://one" }`)
		pass(5 * time.Minute)
		var firing []bool
		for _, a := range slices.Concat(accepted[[]postedAlert](t, s)...) {
			wantIn(t, a.Labels, "alertname:LuaVSNoRoute director:lb1")
			firing = append(firing, a.EndsAt.After(a.StartsAt))
		}
		wantIn(t, firing, "[true true false]")
	})
}

func TestMistakesInAlertmanager(t *testing.T) {
	for fields, want := range map[string]string{
		``:                                    `field "url": is missing`,
		`url = { 1 }`:                         "want a string or a list",
		`url = "am:9093"`:                     `field "url"`,
		`url = "http://am", refresh = "soon"`: `field "refresh"`,
		`url = "http://am", lables = {}`:      `"lables"`,
		`url = "http://am", body = print`:     "use notify.webhook",
		`url = "http://am", labels = { ["a-b"] = "c" }`: "is not a label name",
		`url = "http://am", labels = { server = "c" }`:  `sets "server" itself`,
	} {
		_, err := luaapi.Load(t.Context(), "shop.lua", []byte("notify.alertmanager { "+fields+" }"), luaapi.Options{})
		wantIn(t, err, "shop.lua:1: ")
		wantIn(t, err, want)
	}
}

func TestRealAlertmanager(t *testing.T) {
	const debian = "prometheus-alertmanager"
	if !servertest.Installed(t, debian) {
		return
	}
	am := servertest.New(t, servertest.Nobody)
	am.Write("am.yml", "route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n")
	am.Start(debian, "/usr/bin/prometheus-alertmanager --config.file=DIR/am.yml --storage.path=DIR --web.listen-address=ADDR --cluster.listen-address=", am.Listening)
	var firing []postedAlert
	expect := func(servers ...string) {
		t.Helper()
		servertest.Await(t, func() error {
			res, err := http.Get("http://" + am.Addr.String() + "/api/v2/alerts")
			if err != nil {
				return err
			}
			defer res.Body.Close()
			firing = nil
			err = json.NewDecoder(res.Body).Decode(&firing)
			var got []string
			for _, a := range firing {
				got = append(got, a.Labels["server"])
			}
			slices.Sort(got)
			return servertest.Want(err == nil && slices.Equal(got, servers),
				"alerts for %q, want %q (error: %v)", got, servers, err)
		})
	}
	// With this refresh, no alert expires while the test waits for it to be resolved.
	notifier := fmt.Sprintf(`notify.alertmanager { url = "http://%v", gather = "1s", refresh = "1h" }`, am.Addr)
	d := newDirector(t, nil, shop("web1", "web2")+notifier)
	d.fail("web1", "web2")
	expect("web1", "web2")
	wantIn(t, firing[0].Labels, "alertname:LuaVSServerDown")
	wantIn(t, firing[0].Annotations, hostile)
	d.mend("web1")
	expect("web2")
	d.restart(shop("web1") + notifier)
	expect()
}
