//go:build kernel

package e2e

import (
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// alertsOf returns the kind and the key of each alert with a name that a director has printed.
func (d *director) alertsOf(name string) (all []string) {
	for _, match := range regexp.MustCompile(`ALERT `+name+` (\w+ [\w-]+)`).FindAllStringSubmatch(d.luavs.logged(), -1) {
		all = append(all, match[1])
	}
	return all
}

func TestExtendedKernelOneOutageAcrossAFailoverIsOneIncident(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	p.policy("web.lua", vrrpPolicy("")+`
		virtual_server "10.0.0.1:80" { check = check.tcp { every = 2 }, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
		on("down", remedy { once = true, max = 1, function() print "REPAIR" end })`)
	p.policy("alerts.lua", `notify.call { services = "*", gather = 2, pause = 0, batch = 1,
		function(m) print(("ALERT %s %s %s"):format(m.alerts[1].name, m.kind, m.key)) end }`)
	p.bootBoth()
	master, backup := p.awaitMaster()
	awaitAlerts := func(d *director, name string, count int) []string {
		eventually(t, d.name+" reports "+name, func() bool { return len(d.alertsOf(name)) >= count })
		d.luavs.awaitChecks(5) // no more may follow
		return d.alertsOf(name)
	}

	p.stop("web1")
	opened := awaitAlerts(master, "server-down", 1)
	if repairs := strings.Count(master.luavs.logged()+backup.luavs.logged(), "REPAIR"); repairs != 1 || len(backup.alertsOf("server-down")) > 0 {
		t.Errorf("%d repairs, and the backup has sent %q", repairs, backup.alertsOf("server-down"))
	}

	master.cut("outer")
	master.signal(syscall.SIGKILL)
	awaitAlerts(backup, "note", 1)
	awaitAlerts(backup, "server-down", 1)
	p.start("web1")
	want := []string{opened[0], strings.Replace(opened[0], "problem", "resolved", 1)}
	if got := awaitAlerts(backup, "server-down", 2); !slices.Equal(got, want) {
		t.Errorf("the new master has sent %q, want %q", got, want)
	}

	backup.says("lost contact with", "status")
	master.mend("outer")
	master.boot()
	backup.says("; peer 10.0.0.", "status")
	p.roles()
	master.signal(syscall.SIGTERM)
	backup.says("no peer seen", "status")
	if out := backup.command("status"); strings.Contains(out, "lost contact with") {
		t.Errorf("a clean stop is a problem: %s", out)
	}
}

func TestExtendedKernelAPairWithoutLinksHasNoMaster(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	p.policy("web.lua", vrrpPolicy("")+p.withSecret(`
		share { peers = { "192.168.0.251", "192.168.0.252" }, secret_file = "/etc/luavs/pair.secret" }`))
	p.bootBoth()
	master, backup := p.awaitMaster()
	backup.says("is in sync", "status")

	p.ip("", "link set %s-outer down", backup.name)
	backup.says("this director is ineligible", "status")
	if out := backup.command("status"); strings.Contains(out, "no master") {
		t.Errorf("the loss of the backup's link is an outage: %s", out)
	}

	p.ip("", "link set %s-outer down", master.name)
	master.says("has no master", "status")
	backup.says("has no master", "status")
}
