//go:build !mutate

package notify_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/status"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// A postedAlert is an alert in Alertmanager's API v2.
type postedAlert struct {
	Labels, Annotations map[string]string
	StartsAt, EndsAt    time.Time
}

// These are the times from the start to the end of a posted alert.
const (
	firingLifetime   = 5 * time.Minute
	resolvedLifetime = 0
)

// takePostedAlerts returns the alerts that a receiver has accepted since the last call.
func takePostedAlerts(t *testing.T, rc *receiver) []postedAlert {
	t.Helper()
	return slices.Concat(takeBodies[[]postedAlert](t, rc)...)
}

// wantLabels checks that an alert has some labels. It may have others too.
func wantLabels(t *testing.T, a postedAlert, want map[string]string) {
	t.Helper()
	for name, value := range want {
		if got := a.Labels[name]; got != value {
			t.Errorf("got the label %s=%q, want %q", name, got, value)
		}
	}
}

// twoAlertmanagers declares a notifier for the hosts "one" and "two". The nil between them must not end the list.
const twoAlertmanagers = `notify.alertmanager {
	url = { "http://one", nil, "http://two/" },
	labels = { site = "ams", rack = 7 },
	headers = { ["X-Team"] = "web" },
	ignore = "notifier-failed",
}`

// onlySecondWorks is the response of those hosts. The second accepts a request with the right path and header.
func onlySecondWorks(r receivedRequest) int {
	isWellFormed := r.path == "/api/v2/alerts" && r.header.Get("X-Team") == "web"
	if r.host == "two" && isWellFormed {
		return http.StatusOK
	}
	return http.StatusServiceUnavailable
}

// An outage is a director whose server web1 is down, and that has just fired the first alert for it.
type outage struct {
	*director
	alertmanagers *receiver
	first         postedAlert
}

// withOutage runs a test in virtual time, with twoAlertmanagers of which only the second works.
func withOutage(t *testing.T, test func(*testing.T, *outage)) {
	synctest.Test(t, func(t *testing.T) {
		alertmanagers := &receiver{statusFor: onlySecondWorks}
		d := startDirector(t, alertmanagers.mocks(), shop("web1")+twoAlertmanagers)
		d.fail("web1")
		advance(30 * time.Second)

		first := takeOnlyBody[[]postedAlert](t, alertmanagers)[0]
		test(t, &outage{director: d, alertmanagers: alertmanagers, first: first})
	})
}

// wantPosted checks how often the alert was posted since the last call. Alertmanager identifies an alert by its labels,
// so they must be those of the first one.
func (o *outage) wantPosted(times int, lifetime time.Duration) {
	o.t.Helper()
	alerts := takePostedAlerts(o.t, o.alertmanagers)
	if len(alerts) != times {
		o.t.Fatalf("got the alerts %v, want %d", alerts, times)
	}
	for _, a := range alerts {
		if !maps.Equal(a.Labels, o.first.Labels) {
			o.t.Errorf("got the labels %v, want %v", a.Labels, o.first.Labels)
		}
		if got := a.EndsAt.Sub(a.StartsAt); got != lifetime {
			o.t.Errorf("got the lifetime %v, want %v", got, lifetime)
		}
	}
}

func TestAnAlertIsRefreshedEveryMinuteUntilItIsResolved(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		wantLabels(t, o.first, map[string]string{
			"server":   "web1",
			"service":  "shop",
			"severity": "warning",
			"site":     "ams", "rack": "7",
		})

		advance(10 * time.Minute)
		o.wantPosted(10, firingLifetime)

		o.reload(shop("web1") + twoAlertmanagers)
		advance(30 * time.Second)
		o.wantPosted(1, firingLifetime)

		o.restart(shop("web1") + twoAlertmanagers)
		advance(30 * time.Second)
		o.wantPosted(1, firingLifetime)

		o.reload(shop() + twoAlertmanagers)
		advance(5 * time.Minute)
		o.wantPosted(1, resolvedLifetime)
	})
}

func TestAnAlertmanagerThatWasDownGetsItsAlertsWithinAMinute(t *testing.T) {
	withOutage(t, func(_ *testing.T, o *outage) {
		o.alertmanagers.respondWith(func(receivedRequest) int { return http.StatusBadGateway })
		advance(20 * time.Minute)

		o.alertmanagers.respondWith(onlySecondWorks)
		advance(time.Minute)

		o.wantPosted(1, firingLifetime)
	})
}

func TestOneAlertmanagerDoesNotHideTheFailureOfTheOther(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		advance(3 * time.Minute)

		logged := o.logged.String()
		line := 1 + strings.Count(shop("web1"), "\n")
		want := fmt.Sprintf(`status 503; will retry" policy=shop.lua in="notify.alertmanager at shop.lua:%d"`, line)
		wantContains(t, logged, want)
		if strings.Contains(logged, "recovered") {
			t.Errorf("got this log, want no recovery in it:\n%s", logged)
		}
	})
}

func TestAFindingFiresAnAlertForAsLongAsItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alertmanager := &receiver{}
		d := newDirector(t, alertmanager.mocks())
		findingEnds := time.Now().Add(90 * time.Second)
		d.name = "lb1"
		d.findings = func() []status.Finding {
			if time.Now().Before(findingEnds) {
				return []status.Finding{{Name: "no-route", Severity: status.SeverityProblem}}
			}
			return nil
		}

		d.start(shop() + `notify.alertmanager { url = "http://one" }`)
		advance(5 * time.Minute)

		var lifetimes []time.Duration
		for _, a := range takePostedAlerts(t, alertmanager) {
			wantLabels(t, a, map[string]string{"alertname": "LuaVSNoRoute", "director": "lb1"})
			lifetimes = append(lifetimes, a.EndsAt.Sub(a.StartsAt))
		}
		want := []time.Duration{firingLifetime, firingLifetime, resolvedLifetime}
		if !slices.Equal(lifetimes, want) {
			t.Errorf("got alerts with the lifetimes %v, want %v", lifetimes, want)
		}
	})
}

func TestConfigurationErrorsOfAnAlertmanagerHaveTheLineOfThePolicy(t *testing.T) {
	tests := []struct{ fields, want string }{
		{``, `field "url": is missing`},
		{`url = { 1 }`, "want a string or a list"},
		{`url = "am:9093"`, `field "url"`},
		{`url = { "http://am", nil, "am:9093" }`, `field "url"`},
		{`url = { "http://am", nil, false }`, "want a string or a list"},
		{`url = "http://am", refresh = "soon"`, `field "refresh"`},
		{`url = "http://am", lables = {}`, `"lables"`},
		{`url = "http://am", body = print`, "use notify.webhook"},
		{`url = "http://am", labels = { ["a-b"] = "c" }`, "is not a label name"},
		{`url = "http://am", labels = { server = "c" }`, `sets "server" itself`},
	}
	for _, tt := range tests {
		t.Run(tt.fields, func(t *testing.T) {
			source := "notify.alertmanager { " + tt.fields + " }"

			_, err := policy.Load(t.Context(), "shop.lua", []byte(source), policy.Options{})

			wantError(t, err, "shop.lua:1: ")
			wantError(t, err, tt.want)
		})
	}
}

func TestANilAmongTheURLsOfAnAlertmanagerIsSkipped(t *testing.T) {
	const source = `notify.alertmanager { url = { "http://one", nil, "http://two" } }`

	p := policytest.Load(t, "shop.lua", source, policy.Options{})

	if got := len(p.Notifiers()); got != 2 {
		t.Errorf("got %d notifiers, want 2", got)
	}
}

func TestOnlyTheNotifiersOfAnAlertmanagerHaveItsName(t *testing.T) {
	const source = `notify.alertmanager { url = { "http://one", "http://two" } }
		pcall(notify.alertmanager, setmetatable({}, { __index = function() error "interrupted" end }))
		notify.webhook { url = "http://chat/" }`
	p, err := policy.Load(t.Context(), "shop.lua", []byte(source), policy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close(t.Context())

	var got []string
	for _, n := range p.Notifiers() {
		got = append(got, n.String())
	}

	want := []string{
		"notify.alertmanager at shop.lua:1",
		"notify.alertmanager #2 at shop.lua:1",
		"notify.webhook at shop.lua:3",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the notifiers %q, want %q", got, want)
	}
}

// fetchFiringAlerts returns the alerts that fire in a real Alertmanager.
func fetchFiringAlerts(url string) ([]postedAlert, error) {
	response, err := http.Get(url + "/api/v2/alerts")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	var alerts []postedAlert
	err = json.NewDecoder(response.Body).Decode(&alerts)
	return alerts, err
}

// awaitFiring waits until a real Alertmanager has alerts for exactly the given servers, and returns those alerts.
func awaitFiring(t *testing.T, url string, want ...string) (firing []postedAlert) {
	t.Helper()
	servertest.Await(t, func() (err error) {
		firing, err = fetchFiringAlerts(url)
		if err != nil {
			return err
		}
		var got []string
		for _, a := range firing {
			got = append(got, a.Labels["server"])
		}
		slices.Sort(got)
		return servertest.Want(slices.Equal(got, want), "got alerts for %q, want %q", got, want)
	})
	return firing
}

func TestExtendedARealAlertmanagerFiresAndResolvesAlerts(t *testing.T) {
	servertest.Extended(t)
	const (
		debianPackage = "prometheus-alertmanager"
		config        = "route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n"
		command       = "/usr/bin/prometheus-alertmanager --config.file=DIR/am.yml --storage.path=DIR " +
			"--web.listen-address=ADDR --cluster.listen-address="
	)
	servertest.Installed(t, debianPackage)
	server := servertest.New(t, servertest.Nobody)
	server.Write("am.yml", config)
	server.Start(debianPackage, command, server.Listening)
	url := "http://" + server.Addr.String()

	// With this refresh, no alert expires while the test waits for it to be resolved.
	notifier := fmt.Sprintf(`notify.alertmanager { url = %q, gather = "1s", refresh = "1h" }`, url)
	d := startDirector(t, realNetwork, shop("web1", "web2")+notifier)

	d.fail("web1", "web2")
	firing := awaitFiring(t, url, "web1", "web2")
	wantLabels(t, firing[0], map[string]string{"alertname": "LuaVSServerDown"})
	wantContains(t, firing[0].Annotations["summary"], hostileReason)

	d.repair("web1")
	awaitFiring(t, url, "web2")

	d.restart(shop("web1") + notifier)
	awaitFiring(t, url)
}
