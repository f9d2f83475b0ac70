package language_test

import (
	"testing"

	"luavs/engine/ha/vrrp"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestSyncIsAnErrorOnlyIfTheProxyHoldsVIPs(t *testing.T) {
	const source = `vrrp "web" { interface = "eth0", id = 51, sync = "eth1" }`
	with := func(f vrrp.Forwarder) policy.Options {
		return policy.Options{VIPs: &vrrp.Set{Options: vrrp.Options{Forwarder: f}}}
	}
	policytest.Load(t, "web.lua", source, with(vrrp.KernelForwards))
	policytest.ExpectLoadError(t, source, with(vrrp.DaemonForwards), "sync", "needs IPVS")
}
