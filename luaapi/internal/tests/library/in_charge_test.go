package library_test

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/vrrp"
	"luavs/luaapi/internal/policytest"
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
func joinFakeVRRP(l *policytest.Live) *fakeVRRP {
	l.Advance(time.Second)
	fake := &fakeVRRP{}
	l.Env().VIPs = fake.statuses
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
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.ExpectLua("without VRRP", inCharge, "true true true")

		instances := joinFakeVRRP(l)
		instances.becomeMasterOf("10.0.0.2")

		l.ExpectLua("as a backup for 10.0.0.1", inCharge, "false true true")
	})
}

// The failed server belongs to two virtual servers whose VIPs can have different masters. Only the first VIP counts,
// or both directors would repair the server.
func TestARemedyRunsOnlyOnTheMasterOfTheServersFirstVIP(t *testing.T) {
	policy := remedyPolicy(`once = true, max = 1,`, "") + `
virtual_server "10.0.0.2:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		instances := joinFakeVRRP(l)
		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		expectRepairs(l, "as a backup", "")

		instances.becomeMasterOf("10.0.0.2")
		l.Advance(time.Minute)
		expectRepairs(l, "as the master of the second VIP", "")

		instances.becomeMasterOf("10.0.0.1")
		l.Advance(time.Minute)
		expectRepairs(l, "as the master of the first VIP", "server 1 at 0s")
	})
}

func TestAFailoverDuringOnlyIfSkipsTheRemedyWithoutAFailure(t *testing.T) {
	policy := remedyPolicy(`once = true, only_if = function() sleep "50s" return true end,`, "")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		instances := joinFakeVRRP(l)
		instances.becomeMasterOf("10.0.0.1")
		l.FailChecks("192.168.0.1:80")
		l.Advance(30 * time.Second)

		instances.becomeMasterOf("10.0.0.2")
		l.Advance(time.Minute)

		expectRepairs(l, "after the failover", "")
		l.Expect("failures in the history", l.DescribeEntries(journal.RemedyFailed), "")
		l.Expect("problems", l.ProblemsNamed(model.ProblemFunctionFailed), "")
		l.ExpectIn("history", remedyHistory(l, "192.168.0.1"), "remedy_skipped: this director is not the VRRP master")
	})
}

func TestEachVIPHasItsOwnRemedy(t *testing.T) {
	const policy = `
repairs = {}
on("unfit", remedy { function(ev) repairs[#repairs + 1] = ev.vip.name sleep "10s" end })`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Second)

		for _, vip := range []string{"web", "db"} {
			l.Policy.Config().Observer.Observe(model.Event{Kind: vrrp.Unfit, At: time.Now(), VIP: vip})
		}
		l.Advance(5 * time.Minute)

		l.RunLua(`table.sort(repairs)`)
		expectRepairs(l, "of two VIPs", "db, web")
	})
}
