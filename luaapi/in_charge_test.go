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

// joinPair puts the VIPs 10.0.0.1 and 10.0.0.2 into a vrrp each. The director is master of the one whose last digit is
// stored in the result, and a backup of the other.
func (l *live) joinPair() *atomic.Int32 {
	mastered := &atomic.Int32{}
	l.pass(time.Second)
	l.policy.rt.VIPs = func() (all []vrrp.Status) {
		for id := range uint8(2) {
			addr := netip.AddrFrom4([4]byte{10, 0, 0, id + 1})
			vip := vrrp.Status{Name: addr.String(), ID: id + 1, State: vrrp.Master, Addresses: []vrrp.Address{{Prefix: netip.PrefixFrom(addr, 32)}}}
			if int32(vip.ID) != mastered.Load() {
				vip.State, vip.Master = vrrp.Backup, netip.MustParseAddr("10.0.0.9")
			}
			all = append(all, vip)
		}
		return all
	}
	return mastered
}

func TestAPolicyReadsWhoIsInCharge(t *testing.T) {
	withActivePolicy(t, `a, b, c = virtual_server "10.0.0.1:80" {}, virtual_server "10.0.0.2:80" {}, virtual_server "10.0.0.3:80" {}`, func(l *live) {
		const all = `return tostring(a.in_charge) .. " " .. tostring(b.in_charge) .. " " .. tostring(c.in_charge)`
		l.expect("alone", l.lua(all), "true true true")
		l.joinPair().Store(2)
		l.expect("in a pair", l.lua(all), "false true true")
	})
}

func TestARemedyRunsOnceInAPair(t *testing.T) {
	const second = `virtual_server "10.0.0.2:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	withActivePolicy(t, curedBy(`once = true, max = 1,`, "")+second, func(l *live) {
		mastered := l.joinPair()
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(time.Minute)
		l.expect("as a backup", l.lua(ran), "")
		mastered.Store(2)
		l.pass(time.Minute)
		l.expect("as the master of the server's second VIP", l.lua(ran), "")
		mastered.Store(1)
		l.pass(time.Minute)
		l.expect("after a failover", l.lua(ran), "1@0")
	})
}

func TestARemedyDoesNotFailOfAFailover(t *testing.T) {
	withActivePolicy(t, curedBy(`once = true, only_if = function() sleep "50s" return true end,`, ""), func(l *live) {
		mastered := l.joinPair()
		mastered.Store(1)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(30 * time.Second)
		mastered.Store(2)
		l.pass(time.Minute)
		l.expect("runs", l.lua(ran), "")
		l.expect("failures", l.entries(journal.RemedyFailed)+l.problemsNamed(model.ProblemFunctionFailed), "")
		l.expectIn("history", l.history("192.168.0.1"), "remedy_skipped: this director is not the VRRP master")
	})
}
