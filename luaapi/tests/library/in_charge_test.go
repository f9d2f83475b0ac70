package library_test

import (
	"fmt"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
)

// Both directors (load balancers) of a VRRP pair run the same policy. A director is in charge of a virtual server
// unless it is a VRRP backup for that server's virtual IP (VIP). A remedy, which is a function that repairs a failed
// server, holds back while another director is in charge. In these tests, remedyPolicy declares
// the virtual server 10.0.0.1:80 with a remedy that records its runs.

// A fakeVRRP reports two VRRP instances, for the VIPs 10.0.0.1 and 10.0.0.2.
type fakeVRRP struct {
	// masterOf holds the VIP, as a string, for which this director is the master. It is a backup for any other.
	masterOf atomic.Value

	// hearsNoMaster is true if no other director holds the VIPs for which this one is a backup.
	hearsNoMaster atomic.Bool
}

// joinFakeVRRP makes the director a backup for both VIPs.
func joinFakeVRRP(l *policytest.Live) *fakeVRRP {
	l.Advance(time.Second)
	fake := &fakeVRRP{}
	l.Env().VIPs = fake.statuses
	// A request to the loop orders that write before the loop's own reads, which follow a timer.
	if _, err := l.Engine.Status(l.T.Context()); err != nil {
		l.T.Fatal(err)
	}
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
		}
		if instance.State == vrrp.Backup && !f.hearsNoMaster.Load() {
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
	policy := remedyPolicy(`max = 1,`, "") + `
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

func TestWhereARemedyRuns(t *testing.T) {
	const (
		policy = `
repairs = {}
on("down", remedy { max = 1, %s function(ev, ...) repairs[#repairs + 1] = select("#", ...) end })
virtual_server "10.0.0.1:80" { check = asked, real_server "%s" }`
		withToken, withoutToken, never = "1", "0", ""
	)
	machine := map[netip.Addr]bool{netip.MustParseAddr("10.0.0.7"): true, netip.MustParseAddr("10.0.0.2"): true}
	for name, tt := range map[string]struct{ once, server, onMaster, onBackup, withoutMaster string }{
		"by default":       {"", "192.168.0.1:80", withoutToken, never, withoutToken},
		"on loopback":      {"", "127.0.0.2:80", withoutToken, withoutToken, withoutToken},
		"on its address":   {"", "10.0.0.7:80", withoutToken, withoutToken, withoutToken},
		"on a VIP":         {"", "10.0.0.2:80", withoutToken, never, withoutToken},
		"once":             {"once = true,", "192.168.0.1:80", withToken, never, never},
		"once on loopback": {"once = true,", "127.0.0.2:80", withToken, never, never},
		"on each":          {"once = false,", "192.168.0.1:80", withoutToken, withoutToken, withoutToken},
	} {
		expect := func(role, want string, assume func(*fakeVRRP)) {
			policytest.WithActivePolicy(t, fmt.Sprintf(policy, tt.once, tt.server), func(l *policytest.Live) {
				assume(joinFakeVRRP(l))
				l.Env().Addrs = func() map[netip.Addr]bool { return machine }
				l.FailChecks(tt.server)
				l.Advance(time.Minute)
				expectRepairs(l, name+", "+role, want)
			})
		}
		expect("as the master", tt.onMaster, func(f *fakeVRRP) { f.becomeMasterOf("10.0.0.1") })
		expect("as a backup", tt.onBackup, func(*fakeVRRP) {})
		expect("without a master", tt.withoutMaster, func(f *fakeVRRP) { f.hearsNoMaster.Store(true) })
	}
}

// The event quorum_lost does not recur, so the director must not give it away while it listens.
func TestARemedyListensForAMasterBeforeItDoesWithout(t *testing.T) {
	const policy = `
repairs = {}
on("quorum_lost", remedy { function() repairs[#repairs + 1] = "ran" end })
virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", policy = policy.standard {} }`
	for findsMaster, want := range map[bool]string{true: "", false: "ran"} {
		policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
			instances := joinFakeVRRP(l)
			instances.hearsNoMaster.Store(true)
			l.Advance(3 * time.Second)
			l.FailChecks("192.168.0.1:80")
			l.Advance(9 * time.Second)
			expectRepairs(l, "while it listens", "")

			instances.hearsNoMaster.Store(!findsMaster)
			l.Advance(time.Minute)

			expectRepairs(l, "afterwards", want)
		})
	}
}

func TestABackupRepairsItself(t *testing.T) {
	for _, kind := range []model.EventKind{vrrp.Unfit, vrrp.Backup} {
		policy := fmt.Sprintf(`repairs = {} on(%q, remedy { function(ev) repairs[#repairs + 1] = ev.vip.name end })`, kind)
		policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
			joinFakeVRRP(l)

			l.Policy.Config().Observer.Observe(model.Event{Kind: kind, At: time.Now(), VIP: "web"})
			l.Advance(time.Minute)

			expectRepairs(l, "for "+string(kind), "web")
			l.Expect("shared records", strings.Join(l.Env().Store.Values(l.Env().Name).Names("remedy once/"), " "), "")
		})
	}
}

func TestABackupRepairsItsOwnNetworkTableAndProblems(t *testing.T) {
	const policy = `
repairs = {}
on(%q, remedy { function(ev) repairs[#repairs + 1] = ev.kind end })
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
	web := &model.ServiceView{}
	web.Spec.Protocol = ipvs.TCP
	web.Spec.Addr = netip.MustParseAddrPort("10.0.0.1:80")
	problem := &problem.Problem{Name: problem.JobFailed}
	for _, tt := range []struct {
		event model.Event
		want  string
	}{
		{model.Event{Kind: model.EventIsolated}, "isolated"},
		{model.Event{Kind: model.EventConnected}, "connected"},
		{model.Event{Kind: model.EventProblem, Problem: problem}, "problem"},
		{model.Event{Kind: model.EventDrift, Service: web}, "drift"},
		{model.Event{Kind: model.EventProblem, Problem: problem, Service: web}, ""},
	} {
		policytest.WithActivePolicy(t, fmt.Sprintf(policy, tt.event.Kind), func(l *policytest.Live) {
			joinFakeVRRP(l)

			tt.event.At = time.Now()
			l.Policy.Config().Observer.Observe(tt.event)
			l.Advance(time.Minute)

			expectRepairs(l, "for "+string(tt.event.Kind), tt.want)
		})
	}
}

// A remedy with once = false saves what one without the field has saved in 0.18.0. The edit gives it a key that its
// place in the file does not reveal.
func TestARemedyKeepsTheAttemptsAndThePauseOfItsDirector(t *testing.T) {
	const other = `on("up", remedy { once = false, function() end })`
	policy := func(fields string) string {
		return remedyPolicy(fields+` max = 3, backoff = "2m",`, `repairs[#repairs] = ev.attempt`)
	}
	policytest.WithActivePolicy(t, policy("once = false,"), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		expectRepairs(l, "before the upgrade", "1")
		pause := &model.Pause{Until: time.Now().Add(10 * time.Minute)}
		if err := l.Policy.Config().Remedies[0].Pause.Set(pause); err != nil {
			t.Fatal(err)
		}

		l.Load(other + policy(""))
		l.FailChecks("192.168.0.1:80")
		l.Advance(9 * time.Minute)
		expectRepairs(l, "during the pause", "")

		l.Advance(2 * time.Minute)
		expectRepairs(l, "after the pause", "2")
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
		l.Expect("failures in the history", l.DescribeEntries(history.RemedyFailed), "")
		l.Expect("problems", l.ProblemsNamed(problem.FunctionFailed), "")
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
