package daemon

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// The limit on repeats must not leave a worker stopped after real outages, unless a problem says so.
func TestEventsRepeatMasterWithinALimit(t *testing.T) {
	servertest.Slow(t)
	const (
		site = `vrrp "web" { interface = "eth0", id = 5, fit = function() return not store.get "outage" end }
		virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		on({ "problem", "resolved" }, function(ev) if ev.name == "master-not-repeated" then tell(ev.kind) end end)
		on("unfit", function() end) `
		worker = `on("master", function() tell "start" end) `

		useUp  = "outage outage outage 7m "
		giveUp = useUp + "outage 20s "
		three  = "start start problem start resolved"
	)
	for name, tt := range map[string]struct{ steps, want string }{
		"the third waits":             {"outage outage outage 4m50s", "start start problem"},
		"a resume ends the wait":      {"outage outage outage 20s resume 1m", three},
		"flapping prolongs that":      {"outage outage outage 4m outage 4m", "start start problem"},
		"flapping ends":               {"outage outage outage outage " + useUp, three},
		"there is no fourth":          {giveUp + "11m", three + " problem"},
		"nine quiet minutes":          {useUp + "7m outage 20s", three + " problem"},
		"ten quiet minutes":           {useUp + "8m outage outage", three + " start start"},
		"a long outage is not quiet":  {useUp + "fail 11m outage 20s", three + " problem"},
		"a later outage":              {giveUp + "10m outage 1m", three + " problem start resolved"},
		"a reload":                    {giveUp + "edit 1m", three + " problem"},
		"a restart":                   {giveUp + "restart 3m", three + " problem start resolved"},
		"a resume":                    {giveUp + "resume 1m outage", three + " problem start resolved start"},
		"yields do not count":         {strings.Repeat("yield 3s resume 3s ", 4), "start start start start"},
		"without a handler of master": {"unhandle " + giveUp, ""},
		"that handler is deleted":     {giveUp + "unhandle 2m", three + " problem resolved"},
	} {
		withEventRig(t, name, site+worker, func(r *eventRig) {
			r.expectNews("start")

			for step := range strings.FieldsSeq(tt.steps) {
				switch step {
				case "fail":
					r.eval(`store.set("outage", true)`)
				case "outage":
					r.eval(`store.set("outage", true, { ttl = "3s" })`)
					advance(6 * time.Second)
				case "edit":
					r.write(sitePolicy, site+worker+"-- edited")
					r.reload()
				case "unhandle":
					r.write(sitePolicy, site)
					r.reload()
				case "restart":
					r.restart()
				case request.DoYield, request.DoResume:
					_, err := r.admin.Command(r.Context(), request.Command{Do: step, Server: "web"}.From(""))
					must(r.T, err)
				default:
					pause, err := time.ParseDuration(step)
					must(r.T, err)
					advance(pause)
				}
			}

			if got := strings.Join(r.news(), " "); got != tt.want {
				r.Errorf("got %q, want %q\n%s", got, tt.want, &r.logged)
			}
		})
	}
}

// A handler that watches over its worker never leaves ten quiet minutes, so an hour without a new call counts instead.
func TestRareOutagesDoNotAddUpWhileAMasterHandlerKeepsRunning(t *testing.T) {
	servertest.Slow(t)
	const site = `vrrp "web" { interface = "eth0", id = 5, fit = function() return not store.get "outage" end }
	on("unfit", function() end)
	on("master", function(ev)
	  tell "start"
	  while ev.vip.fit do sleep "5s" end
	end)`
	const outages = 4
	for between, wantStarts := range map[time.Duration]int{58 * time.Minute: outages - 1, 62 * time.Minute: outages} {
		withEventRig(t, between.String(), site, func(r *eventRig) {
			r.expectNews("start")

			for range outages {
				r.eval(`store.set("outage", true, { ttl = "10s" })`)
				advance(between)
			}

			if got := len(r.news()); got != wantStarts {
				r.Errorf("got %d starts, want %d\n%s", got, wantStarts, &r.logged)
			}
		})
	}
}

// A master handler may restart a service, so a resume that can mean something else must not run it.
func TestResumeRepeatsMasterOnlyIfItHasNoOtherMeaning(t *testing.T) {
	servertest.Slow(t)
	const site = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "web" } }
	vrrp "web" {
	  interface = "lan", id = 5, peers = { "10.0.0.2", "10.0.0.3" },
	  fit = function() return not store.get "outage" end,
	  on = { master = function() tell "start" end, unfit = function() end },
	}`
	synctest.Test(t, func(t *testing.T) {
		firstKernel, secondKernel := hosttest.NewLAN()
		r := bootOn(t, firstKernel, site)
		defer r.stop()
		advance(10 * time.Second)
		peer := bootOn(t, secondKernel, site)
		advance(10 * time.Second)
		peer.stop()
		for _, pause := range []time.Duration{time.Minute, time.Minute, 6 * time.Minute, time.Minute} {
			r.eval(`store.set("outage", true, { ttl = "3s" })`)
			advance(pause)
		}
		r.expectNews("start", "start", "start", "start")

		for _, step := range []struct {
			name, service string
			isRefused     bool
			starts        int
		}{
			{name: "retiring the peer"},
			{name: "resuming a server that is not drained", service: "10.0.0.1:80", isRefused: true},
			{name: "repeating master", starts: 1},
		} {
			_, err := r.admin.Command(t.Context(), request.Command{Do: request.DoResume, Server: "web", Service: step.service}.From(""))
			advance(10 * time.Second)
			starts := len(r.news())
			if starts != step.starts || (err != nil) != step.isRefused {
				t.Errorf("got %d starts and the error %v, want %+v", starts, err, step)
			}
		}
	})
}
