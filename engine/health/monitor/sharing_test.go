package monitor

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

var (
	webServer    = netip.MustParseAddrPort("192.168.0.1:80")
	secureServer = netip.MustParseAddrPort("192.168.0.1:443")
)

// sharesMonitor reports whether a server would share the monitor that webServer has for webCheck.
func sharesMonitor(webCheck, check model.Check, server netip.AddrPort) bool {
	m := &Monitor{check: &webCheck}
	index := newSharingIndex()
	index.add(m, webServer)
	return index.find(&check, server) == m
}

func TestServersShareACheckThatTestsTheSameAddress(t *testing.T) {
	tests := []struct {
		name   string
		probe  check.Check
		server netip.AddrPort
		want   bool
	}{
		{"the same server", checks.TCP{}, webServer, true},
		{"another port", checks.TCP{}, secureServer, false},
		{"another port, but the check has its own", checks.TCP{Route: connect.Route{Port: 8080}}, secureServer, true},
		{"another port, but the check uses none", checks.ICMP{}, secureServer, true},
	}
	for _, tt := range tests {
		check := sharedCheck(tt.probe)
		if got := sharesMonitor(check, check, tt.server); got != tt.want {
			t.Errorf("%s: shared = %v, want %v", tt.name, got, tt.want)
		}
	}
}

// notInSharingKey says why a field of a check need not be part of the key.
var notInSharingKey = map[string]string{
	"Label":           "It is another form of the ID.",
	"Probe":           "ID and Rules describe it.",
	"Evaluator":       "Only a tracked check is shared with one, and its ID names the declaration.",
	"Fingerprint":     "The ID has digests of the same secrets.",
	"BuiltIn":         "It follows from the ID.",
	"ReadsNoResponse": "It follows from the ID.",
	"ViaService":      "It follows from the ID.",
	"Role":            "It follows from the ID.",
	"Port":            "It follows from the ID.",
	"ConnectTimeout":  "It follows from the ID.",
	"IsHealthPage":    "It is read from the declaration of each server.",
	"IsLogin":         "It is read from the declaration of each server.",
	"RunsLua":         "It follows from the ID.",
	"OnDemand":        "It follows from the ID and the schedule.",
}

func TestChecksWithDifferentSettingsAreNotShared(t *testing.T) {
	changes := map[string]func(*model.Check){
		"ID":               func(c *model.Check) { c.ID = "other" },
		"Rules":            func(c *model.Check) { c.Rules = "haproxy" },
		"Shared":           func(c *model.Check) { c.Shared = false },
		"Private":          func(c *model.Check) { c.Private = true },
		"Tracked":          func(c *model.Check) { c.Tracked = true },
		"Schedule":         func(c *model.Check) { c.Schedule = schedule.Every(time.Minute) },
		"Gate":             func(c *model.Check) { c.Gate.During = &model.Window{} },
		"Fast":             func(c *model.Check) { c.Fast++ },
		"Slow":             func(c *model.Check) { c.Slow++ },
		"Jitter":           func(c *model.Check) { c.Jitter++ },
		"Timeout":          func(c *model.Check) { c.Timeout++ },
		"Limits":           func(c *model.Check) { c.Limits.Fall++ },
		"Limits.Rise":      func(c *model.Check) { c.Limits.Rise++ },
		"Limits.Causes":    func(c *model.Check) { c.Limits.Causes = map[check.Cause]int{check.TLS: 2} },
		"RisesOnPromotion": func(c *model.Check) { c.RisesOnPromotion = true },
		"FallsOnDemotion":  func(c *model.Check) { c.FallsOnDemotion = true },
		"IsPatient":        func(c *model.Check) { c.IsPatient = true },
		"Initial":          func(c *model.Check) { c.Initial = model.InitialUp },
		"Degraded":         func(c *model.Check) { c.Degraded = check.Advice{Kind: check.SetWeight} },
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[model.Check]()) {
		if changes[field.Name] == nil && notInSharingKey[field.Name] == "" {
			t.Errorf("add %s to the sharing key and to this test, or to notInSharingKey", field.Name)
		}
	}
	for setting, change := range changes {
		changed := tcpCheck()
		change(&changed)
		if sharesMonitor(tcpCheck(), changed, webServer) {
			t.Errorf("checks with a different %s are shared, want separate monitors", setting)
		}
	}
}

func TestOnlyAnUnsharedCheckSeesItsVirtualServer(t *testing.T) {
	tests := []struct {
		shared      bool
		wantService string
	}{
		{shared: true, wantService: ""},
		{shared: false, wantService: "tcp 10.0.0.1:80"},
	}
	for _, tt := range tests {
		check := tcpCheck()
		check.Shared = tt.shared
		server := newServer("192.168.0.1", check)
		newLoop().load(config.Config{}, server)

		target := server.monitors[0].target()

		if target.Service != tt.wantService {
			t.Errorf("shared = %v: got the service %q, want %q", tt.shared, target.Service, tt.wantService)
		}
		if target.Addr != webServer {
			t.Errorf("shared = %v: got the address %v, want %v", tt.shared, target.Addr, webServer)
		}
	}
}
