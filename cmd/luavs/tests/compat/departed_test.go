package compat

import (
	"context"
	"errors"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// departedSite notes in its store what its handler and its notifier get.
const departedSite = `
web = virtual_server "10.0.0.1:80" {
  drain = "1h",
  real_server "192.168.0.1:80" { name = "broken", check = check.tcp {} },
  real_server "192.168.0.1:81" { name = "closed", check = check.tcp {} },
  real_server "192.168.0.2:80" { name = "flaky", check = check.lua { function() return not store.get "is failing" end } },
}
on("drained", function(ev) store.set("rack of " .. ev.server.name, ev.server.tags.rack) end)
notify.call { services = "*", function(message)
  if store.get "is failing" then return false, "no response" end
  store.set("messages", (store.get "messages" or "") .. message.text)
end }
`

// deletedService is deleted before the state is recorded, and is declared again when that is opened.
const deletedService = `deleted = virtual_server "10.0.0.2:80" { real_server "192.168.0.8:80" }`

// Since 0.12.0, the state has the identities of removed servers, the flags of forces, the marks of deleted virtual
// servers, and the alerts whose delivery is unconfirmed. Some of these last only minutes, so time is virtual.
func TestDepartedServersAndUnconfirmedAlertsAreUsed(t *testing.T) {
	eachRelease(t, "departed", func(t *testing.T, release string) {
		dir := filepath.Join(release, "departed")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordDeparted(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()

			for expression, want := range map[string]string{
				`store.get "rack of spare"`:     "east",
				`web:find("broken").state`:      "up",
				`web:find("closed").state`:      "down",
				`deleted:find("resting").state`: "maintenance",
				`store.get "messages"`:          "Resolved: flaky",
			} {
				got := d.eval("print(" + expression + ")")
				if !strings.Contains(got, want) {
					t.Errorf("%s is %q, want %q in it", expression, got, want)
				}
			}
		})
	})
}

func recordDeparted(t *testing.T, dir string) {
	folder, policy := t.TempDir(), filepath.Join(dir, "site.lua")
	write(t, policy, departedSite+deletedService)
	d := startInVirtualTime(t, dir, folder)
	defer d.stop()

	d.eval(`assert(web:add("192.168.0.3:80", { name = "spare", tags = { rack = "east" } }))
		assert(deleted:add("192.168.0.9:80", { name = "resting", state = "maintenance" }))`)
	_, forceErr := d.admin.Command(t.Context(), request.Command{Do: request.DoForce, Server: "192.168.0.1", For: "1h"}.From(""))
	time.Sleep(time.Minute)

	write(t, policy, departedSite)
	reloadErr := d.admin.Reload(t.Context())
	web, parseErr := ipvs.ParseServiceKey("tcp 10.0.0.1:80")
	connectErr := d.kernel.SetConnections(web, netip.MustParseAddrPort("192.168.0.3:80"), 1, 0)
	d.eval(`assert(web:remove "spare") store.set("is failing", true, { ttl = "2m" })`)
	time.Sleep(time.Minute)
	d.stop()
	if err := errors.Join(forceErr, reloadErr, parseErr, connectErr); err != nil {
		t.Fatal(err)
	}

	write(t, policy, departedSite+deletedService)
	recordState(t, folder, dir)
}

// eval runs Lua in the policy, and returns what that prints.
func (d *virtualDaemon) eval(code string) (printed string) {
	d.t.Helper()
	result, err := d.admin.Eval(d.t.Context(), request.Eval{Code: code}, func(line string) { printed += line })
	if err != nil || result.Error != "" {
		d.t.Fatalf("%s: %v %s", code, err, result.Error)
	}
	return printed
}

// A brokenMachine responds wrongly on port 80, and refuses connections to its other ports.
type brokenMachine struct{}

func (brokenMachine) Check(_ context.Context, t check.Target) check.Result {
	if t.Addr.Port() == 80 {
		return check.Result{Outcome: check.Fail, Cause: check.Protocol, Reason: "wrong response"}
	}
	return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "connection refused"}
}

// withBrokenMachine replaces the checks that would use the network.
func withBrokenMachine(c config.Config) config.Config {
	for _, service := range c.Services {
		for _, srv := range service.Servers {
			for i, declared := range srv.Checks {
				_, awaitsReports := declared.Probe.(checks.TTL)
				if !awaitsReports && !policy.IsScript(declared.Probe) {
					srv.Checks[i].Probe = brokenMachine{}
				}
			}
		}
	}
	return c
}
