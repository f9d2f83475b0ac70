//go:build kernel

package e2e

import (
	"strings"
	"syscall"
	"testing"
)

func TestExtendedKernelAStoppedMasterKeepsItsVIPFromAnIneligibleBackup(t *testing.T) {
	stopBesideIneligibleBackup(t, "10.0.0.1", "")
}

func TestExtendedKernelAStoppedMasterKeepsItsIPv6VIP(t *testing.T) {
	stopBesideIneligibleBackup(t, "fd00::1", "")
}

func TestExtendedKernelAStoppedMasterKeepsItsVirtualMAC(t *testing.T) {
	stopBesideIneligibleBackup(t, "10.0.0.1", "virtual_mac = true")
}

func stopBesideIneligibleBackup(t *testing.T, vip, fields string) {
	p := newPair(t, vip)
	p.addServers()
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, addresses = "`+vip+`",
		track = check.interface { "eth1" }, `+fields+` }`)
	master, backup := p.bootInTurn()
	p.roles()
	p.ip("-n "+backup.name, "link set eth1 down")
	backup.says("this director is ineligible", "status", "--all")

	p.expect("the master restarts", p.observe(takeOverAdverts, func() {
		master.signal(syscall.SIGTERM)
		eventually(t, "the backup finds the master's host", func() bool {
			return strings.Contains(backup.vrrp().Reason, "still answers for "+vip)
		})
		master.boot()
	}), outcome{})

	backup.says("is master", "status", "--all")
	master.signal(syscall.SIGTERM)
	master.cut("outer")
	backup.awaitServing()
}
