//go:build !race || extended

package luaapi

import (
	"strings"
	"testing"
	"time"
)

// rolled is a policy that rolls three servers every hour. Its function records each server, with how many
// are up in both virtual servers, and breaks it if the variable broken is set.
func rolled(fields string) string {
	return `
web = virtual_server "10.0.0.1:80" { check = asked,
  real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80" }
secure = virtual_server "10.0.0.1:443" { check = asked, real_server "192.168.0.1:443", real_server "192.168.0.2:443" }
updated, broken, fails, takes = "", false, false, 0
cron("0 * * * *", roll { service = web, ` + fields + `
  function(rs)
    updated = updated .. rs.ip:sub(-1) .. "/" .. #web:up() .. "/" .. #secure:up() .. " "
    health[rs.addr] = not broken
    sleep(takes)
    assert(not fails, "no such package")
  end })`
}

func TestRollDrainsAMachineInAllGivenVirtualServers(t *testing.T) {
	withActivePolicy(t, rolled("also = { secure },"), func(l *live) {
		l.pass(90 * time.Minute)
		l.expect("one at a time", l.lua(`return updated, #web:up(), #secure:up()`), "1/2/1 2/2/1 3/2/2  3 2")
	})
}

func TestRollSkipsTheServersOfOthersAndObeysKeep(t *testing.T) {
	for keep, want := range map[string]string{"": " 2", "keep = 1,": "2/1/2 3/1/2  2"} {
		withActivePolicy(t, rolled(keep), func(l *live) {
			l.pass(time.Minute)
			l.lua(`web.servers[1]:maintenance "bad disk"`)
			l.pass(90 * time.Minute)
			l.expect(keep, l.lua(`return updated, #web:up()`), want)
		})
	}
}

func TestRollRetriesTheServerAtWhichItStopped(t *testing.T) {
	for fault, state := range map[string]string{"broken": "down", "fails": "up"} {
		withActivePolicy(t, rolled(""), func(l *live) {
			l.lua(fault + ` = true`)
			l.pass(150 * time.Minute)
			l.expect("twice the first", l.lua(`return updated, web.servers[1].state`), "1/2/2 1/2/2  "+state)
			l.lua(fault + `, updated = false, ""`)
			l.pass(time.Hour)
			l.expect("repaired", l.lua(`return updated, #web:up()`), "1/2/2 2/2/2 3/2/2  3")
		})
	}
}

func TestRollBeginsWithAnUnhealthyServerAfterAReload(t *testing.T) {
	withActivePolicy(t, rolled(""), func(l *live) {
		l.lua(`takes = 600`)
		l.pass(65 * time.Minute)
		l.lua(`broken = true`)
		l.pass(10 * time.Minute)
		l.expect("interrupted", l.lua(`return updated`), "1/2/2 2/2/2 ")
		l.load(rolled(""))
		l.lua(`broken = true; health["192.168.0.2:80"] = false`)
		l.pass(time.Minute)
		l.expect("resumed", l.lua(`return web.servers[2].state`), "down")
		l.pass(time.Hour)
		l.expect("no other", l.lua(`return updated, #web:up()`), "2/2/2  2")
	})
}

func TestRollStopsWhenAnUpdatedServerGoesDown(t *testing.T) {
	for _, c := range []struct{ fields, crashes, want string }{
		{"", "192.168.0.1:80", "1/2/2 2/2/2 "},
		{"also = { secure },", "192.168.0.1:443", "1/2/1 2/2/1 "},
		{`delay = "10m",`, "192.168.0.1:80", "1/2/2 "},
	} {
		withActivePolicy(t, rolled("keep = 0,"+c.fields), func(l *live) {
			l.lua(`takes = 600`)
			l.pass(75 * time.Minute)
			l.lua(`health["` + c.crashes + `"] = false`)
			l.pass(40 * time.Minute)
			l.expect(c.fields, l.lua(`return updated`), c.want)
		})
	}
}

func TestRollRefusesServersWithoutChecks(t *testing.T) {
	for field, want := range map[string]string{"": "", "unchecked = true,": "1/2/2 2/2/2 3/2/2 "} {
		withActivePolicy(t, strings.Replace(rolled(field), "check = asked,", "", 1), func(l *live) {
			l.pass(90 * time.Minute)
			l.expect(field, l.lua(`return updated`), want)
		})
	}
}

func TestRollReportsWrongFieldsWhileLoading(t *testing.T) {
	_, err := Load(t.Context(), "policy.lua", []byte(`roll { service = "www", also = { 1 }, keep = "half", function() end }`), Options{Log: quiet})
	for _, field := range []string{`"service"`, `"also"`, `"keep"`} {
		if err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("got %v, want an error in %s", err, field)
		}
	}
}

func TestPoliciesMayStillUseTheNameRoll(t *testing.T) {
	withActivePolicy(t, `roll = roll or 6`, func(l *live) { l.expect("roll", l.lua(`return roll`), "6") })
}
