package roll

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// The delay of these rolls is longer than a lease lasts without renewal.
const withDelayedJob = declared + "\n" + `rolls("update", { service = pool, delay = "50s" })`

var delayedRolls = map[string]func(*director) error{
	"command": func(d *director) error { return d.runCommand(Options{Service: "pool", Delay: 50 * time.Second}) },
	"job":     func(d *director) error { return d.runJob("update") },
}

func TestACommandIsRefusedBetweenTwoServersOfAnotherRoll(t *testing.T) {
	const duringRecovery, lateInDelay = 15 * time.Second, 65 * time.Second
	for _, tt := range []struct{ first, second string }{{"command", "command"}, {"job", "command"}} {
		t.Run(tt.second+" beside "+tt.first, func(t *testing.T) {
			inWorld(t, 1, withDelayedJob, func(w *world) {
				d := w.directors[0]
				w.release = func(n int) { w.restart(n, 20*time.Second) }
				refusals := make(chan error, 2)
				w.after(duringRecovery, func() { refusals <- delayedRolls[tt.second](d) })
				w.after(lateInDelay, func() { refusals <- delayedRolls[tt.second](d) })

				w.expectRoll(delayedRolls[tt.first](d), "1 2 3 4", "")

				w.expectRoll(<-refusals, "", "another roll is running")
				w.expectRoll(<-refusals, "", "another roll is running")
			})
		})
	}
}

func TestARollMayBeginAsSoonAsAJobIsCancelled(t *testing.T) {
	const job = `
cron("0 3 1 12 *", { name = "update", timeout = "20s" }, roll { service = pool, delay = "1h", function() end })`
	inWorld(t, 1, declared+job, func(w *world) {
		d := w.directors[0]
		w.expectRoll(d.runJob("update"), "", "20s")

		w.expectRoll(d.runCommand(Options{Service: "pool"}), "1 2 3 4", "")
	})
}

func TestLeasesThatTheEngineRefuses(t *testing.T) {
	inWorld(t, 1, withReads, func(w *world) {
		for name, cmd := range map[string]request.Submission{
			"not of a roll":               {Command: request.Command{Service: "pool", Owner: "backup"}},
			"with too long a name":        {Command: request.Command{Service: "pool", Owner: "roll-" + strings.Repeat("x", 60)}},
			"without a virtual server":    {Command: request.Command{Owner: "roll-1"}},
			"for an unknown one":          {Command: request.Command{Service: "mail", Owner: "roll-1"}},
			"outside the limits of a key": {Command: request.Command{Service: "pool", Owner: "roll-1"}, Within: []string{"reads"}},
		} {
			cmd.Do = "claim"
			e, _ := w.directors[0].parts()

			_, err := e.Command(w.Context(), cmd)

			if err == nil {
				w.Errorf("a lease %s was accepted, want an error", name)
			}
		}
	})
}

const withSharedService = `
local www = virtual_server "10.0.0.1:80" { name = "www", check = answers(), server(1), server(2) }
local api = virtual_server "10.0.0.2:80" { name = "api", check = answers(), server(3), server(4) }
local tls = virtual_server "10.0.0.1:443" { name = "tls", check = answers(), server(1, 443), server(2, 443) }
local all = virtual_server "10.0.0.3:80" { name = "all", check = answers(), server(1), server(2), server(3), server(4) }
rolls("www", { service = www, also = { all }, delay = "20s" })
rolls("api", { service = api, also = { all }, delay = "20s" })
rolls("tls", { service = tls, also = { all }, delay = "20s" })
rolls("all", { service = all, also = { www, api }, delay = "20s" })`

// runNamed runs a roll such as "job www" or "command api".
func (d *director) runNamed(name string) error {
	kind, service, _ := strings.Cut(name, " ")
	if kind == "job" {
		return d.runJob(service)
	}
	return d.runCommand(Options{Service: service, Delay: 20 * time.Second})
}

func TestRollsThatShareAVirtualServer(t *testing.T) {
	servertest.Slow(t)
	const duringUpdate, duringDelay = 5 * time.Second, 20 * time.Second
	for _, tt := range []struct{ first, second, updated, refusal string }{
		{"command www", "command api", "1 3 2 4", ""},
		{"command www", "job api", "1 3 2 4", ""},
		{"job www", "job api", "1 3 2 4", ""},
		{"command www", "command all", "1 2", "another roll"},
		{"command www", "job all", "1 2 1 2 3 4", ""},
		{"command all", "command api", "1 2 3 4", "another roll"},
		{"job www", "job all", "1 2 1 2 3 4", ""},
		{"job www", "job tls", "1 2 1 2", ""},
	} {
		for _, begins := range []time.Duration{duringUpdate, duringDelay} {
			t.Run(tt.second+" "+begins.String()+" after "+tt.first, func(t *testing.T) {
				inWorld(t, 1, withSharedService, func(w *world) {
					d := w.directors[0]
					second := make(chan error, 1)
					w.after(begins, func() { second <- d.runNamed(tt.second) })

					err := d.runNamed(tt.first)

					w.expectRoll(<-second, tt.updated, tt.refusal)
					w.expectRoll(err, "", "")
				})
			})
		}
	}
}

func TestARollRenewsItsLeaseAfterARestartOfTheDaemon(t *testing.T) {
	// The restart falls between two readings of the roll. One at the same instant could come before or after it.
	const duringDelay = 26510 * time.Millisecond
	inWorld(t, 1, declared, func(w *world) {
		d := w.directors[0]
		refusal := make(chan error, 1)
		w.after(duringDelay, func() {
			d.stop()
			d.start()
			time.Sleep(time.Second)
			refusal <- d.runNamed("command pool")
		})

		w.expectRoll(d.runNamed("command pool"), "1 2 3 4", "")

		w.expectRoll(<-refusal, "", "another roll is running")
	})
}

func TestARollSkipsTheMachineAtWhichThatOfAnotherVirtualServerHasStopped(t *testing.T) {
	inWorld(t, 1, withSharedService, func(w *world) {
		d := w.directors[0]
		fail := func(context.Context, Server) error { return errors.New("half deployed") }
		w.expectRoll(d.runCommand(Options{Service: "www", Update: fail}), "", "half deployed")

		w.expectRoll(d.runCommand(Options{Service: "all", Keep: "0"}), "3 4 2", "")
		w.expectRoll(d.runCommand(Options{Service: "www"}), "1 2", "")
		w.expectNoAdminStates()
	})
}
