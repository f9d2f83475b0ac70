//go:build kernel

package e2e

import (
	"strings"
	"syscall"
	"testing"
)

func TestKernelAStoppedMasterKeepsItsVIPFromAnIneligibleBackup(t *testing.T) {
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
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, addresses = "`+vip+`", `+fields+` }`)
	master, backup := p.bootInTurn()
	p.roles()
	backup.says("exit 0", "yield", "web")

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
