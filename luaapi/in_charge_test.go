package luaapi

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/vrrp"
)

// Both directors (load balancers) of a VRRP pair run the same policy. A director is in charge of a virtual server
// unless it is a VRRP backup for that server's virtual IP (VIP). A remedy, which is a function that repairs a failed
// server, runs only on the director in charge if it has once = true. In these tests, remedyPolicy declares
// the virtual server 10.0.0.1:80 with a remedy that records its runs.

// A fakeVRRP reports two VRRP instances, for the VIPs 10.0.0.1 and 10.0.0.2.
type fakeVRRP struct {
	// masterOf holds the VIP, as a string, for which this director is the master. It is a backup for any other.
	masterOf atomic.Value
}

// joinFakeVRRP makes the director a backup for both VIPs.
func (l *live) joinFakeVRRP() *fakeVRRP {
	l.advance(time.Second)
	fake := &fakeVRRP{}
	l.policy.rt.VIPs = fake.statuses
	return fake
}

// becomeMasterOf makes the director the master for one VIP, and a backup for the other.
func (f *fakeVRRP) becomeMasterOf(vip string) {
	f.masterOf.Store(vip)
}

func (f *fakeVRRP) statuses() []vrrp.Status {
	var instances []vrrp.Status
	for i, vip := range []string{"10.0.0.1", "10.0.0.2"} {
		instance := vrrp.Status{
			Name:      vip,
			ID:        uint8(i + 1),
			State:     vrrp.Master,
			Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix(vip + "/32")}},
		}
		if f.masterOf.Load() != vip {
			instance.State = vrrp.Backup
			instance.Master = netip.MustParseAddr("10.0.0.9")
		}
		instances = append(instances, instance)
	}
	return instances
}

func TestInChargeIsFalseOnlyForTheVIPOfABackup(t *testing.T) {
	const policy = `
a = virtual_server "10.0.0.1:80" {}
b = virtual_server "10.0.0.2:80" {}
c = virtual_server "10.0.0.3:80" {}`
	const inCharge = `return a.in_charge, b.in_charge, c.in_charge`
	withActivePolicy(t, policy, func(l *live) {
		l.expectLua("without VRRP", inCharge, "true true true")

		instances := l.joinFakeVRRP()
		instances.becomeMasterOf("10.0.0.2")

		l.expectLua("as a backup for 10.0.0.1", inCharge, "false true true")
	})
}

// The failed server belongs to two virtual servers whose VIPs can have different masters. Only the first VIP counts,
// or both directors would repair the server.
func TestARemedyRunsOnlyOnTheMasterOfTheServersFirstVIP(t *testing.T) {
	policy := remedyPolicy(`once = true, max = 1,`, "") + `
virtual_server "10.0.0.2:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	withActivePolicy(t, policy, func(l *live) {
		instances := l.joinFakeVRRP()
		l.failChecks("192.168.0.1:80")
		l.advance(time.Minute)
		l.expectRepairs("as a backup", "")

		instances.becomeMasterOf("10.0.0.2")
		l.advance(time.Minute)
		l.expectRepairs("as the master of the second VIP", "")

		instances.becomeMasterOf("10.0.0.1")
		l.advance(time.Minute)
		l.expectRepairs("as the master of the first VIP", "server 1 at 0s")
	})
}

func TestAFailoverDuringOnlyIfSkipsTheRemedyWithoutAFailure(t *testing.T) {
	policy := remedyPolicy(`once = true, only_if = function() sleep "50s" return true end,`, "")
	withActivePolicy(t, policy, func(l *live) {
		instances := l.joinFakeVRRP()
		instances.becomeMasterOf("10.0.0.1")
		l.failChecks("192.168.0.1:80")
		l.advance(30 * time.Second)

		instances.becomeMasterOf("10.0.0.2")
		l.advance(time.Minute)

		l.expectRepairs("after the failover", "")
		l.expect("failures in the history", l.entries(journal.RemedyFailed), "")
		l.expect("problems", l.problemsNamed(model.ProblemFunctionFailed), "")
		l.expectIn("history", l.remedyHistory("192.168.0.1"), "remedy_skipped: this director is not the VRRP master")
	})
}
