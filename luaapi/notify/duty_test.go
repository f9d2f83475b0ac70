//go:build !mutate

package notify_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/state"
	"luavs/engine/vrrp"
	"luavs/ipvs"
	"luavs/luaapi"
)

const (
	pagerHook = `notify.webhook { url = "http://pager/", batch = 1 }`
	idle      = `on("start", function() end)` // the policy of a director that a test has yet to set up
)

// A pair is two directors with the same policy, and the pager that both use.
type pair struct {
	*testing.T
	policy   string
	lb1, lb2 *director
	master   atomic.Pointer[director] // nil: neither hears a master
	pager    receiver
	keys     []string // in the order in which the pager first saw them
}

// inPair runs f with lb1 as the master.
func inPair(t *testing.T, policy string, f func(*pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{T: t, policy: policy + pagerHook}
		p.lb1, p.lb2 = p.boot("lb1"), p.boot("lb2")
		p.master.Store(p.lb1)
		pass(time.Minute)
		f(p)
	})
}

func (p *pair) boot(name string) *director {
	d := newDirector(p.T, p.pager.world(), idle)
	d.stop()
	d.name, d.vips = name, func() []vrrp.Status {
		vip := vrrp.Status{Name: "web", ID: 51, State: vrrp.Backup,
			Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/24")}}}
		if master := p.master.Load(); master == d {
			vip.State = vrrp.Master
		} else if master != nil {
			vip.Master = netip.MustParseAddr("10.0.0.2")
		}
		return []vrrp.Status{vip}
	}
	d.start(p.policy)
	return d
}

func (p *pair) failBoth(server string) { p.lb1.fail(server); p.lb2.fail(server) }
func (p *pair) mendBoth(server string) { p.lb1.mend(server); p.lb2.mend(server) }

// loseMaster cuts the power of lb1.
func (p *pair) loseMaster() {
	p.lb1.stop()
	p.master.Store(p.lb2)
}

// expect waits, and compares the alerts since the last call. Each has its kind, the number of its key and its director.
func (p *pair) expect(when string, want ...string) {
	p.Helper()
	pass(3 * time.Minute)
	var got []string
	for _, m := range accepted[map[string]any](p.T, &p.pager) {
		key, first := m["key"].(string), m["alerts"].([]any)[0].(map[string]any)
		if !slices.Contains(p.keys, key) {
			p.keys = append(p.keys, key)
		}
		got = append(got,
			strings.TrimSpace(fmt.Sprint(m["kind"], " #", slices.Index(p.keys, key)+1, " ", first["director"])))
	}
	if !slices.Equal(got, want) {
		p.Errorf("%s: the pager got %q, want %q", when, got, want)
	}
}

func TestOneOutageAcrossAFailoverIsOneIncident(t *testing.T) {
	inPair(t, shop("web1"), func(p *pair) {
		p.failBoth("web1")
		p.expect("the outage", "problem #1")
		p.loseMaster()
		p.expect("the failover", "problem #1")
		p.mendBoth("web1")
		p.expect("the repair", "resolved #1")
	})
}

func TestAnOutageThatEndsAroundAFailoverIsResolved(t *testing.T) {
	for _, earlier := range []time.Duration{0, 8 * time.Second} {
		inPair(t, shop("web1"), func(p *pair) {
			p.failBoth("web1")
			p.expect("the outage", "problem #1")
			p.mendBoth("web1")
			pass(earlier)
			p.loseMaster()
			p.expect(fmt.Sprint("a repair ", earlier, " before the failover"), "resolved #1")
		})
	}
}

func TestABackupLeavesServersToTheMaster(t *testing.T) {
	inPair(t, shop("web1"), func(p *pair) {
		p.lb2.fail("web1")
		p.expect("only the backup sees an outage")
		p.lb2.mend("web1")
		p.expect("it ends")
		p.loseMaster()
		p.expect("a later failover")
	})
}

func TestAFormerMasterResolvesWhatOnlyItSaw(t *testing.T) {
	inPair(t, shop("web1"), func(p *pair) {
		p.lb1.fail("web1")
		p.expect("the outage", "problem #1")
		p.master.Store(p.lb2)
		p.lb1.restart(p.policy)
		p.expect("the failover")
		p.lb1.mend("web1")
		p.expect("the repair", "resolved #1")
	})
}

func TestWithoutAMasterBothReportWithOneKey(t *testing.T) {
	inPair(t, shop("web1"), func(p *pair) {
		p.master.Store(nil)
		p.failBoth("web1")
		p.expect("the outage", "problem #1", "problem #1")
	})
}

func TestABackupReportsWhatTheMasterCannotSee(t *testing.T) {
	for name, policy := range map[string]string{
		"its own fault":        shop() + `every("1s", function() assert(not store.get "web1") end) `,
		"a server on loopback": strings.Replace(shop("web1"), "192.168.0.1:", "127.0.0.1:", 1),
		"an address of no VIP": strings.Replace(shop("web1"), "10.0.0.1:", "10.0.0.9:", 1),
	} {
		inPair(t, policy, func(p *pair) {
			p.lb2.fail("web1")
			p.expect(name, "problem #1 lb2")
		})
	}
}

// Before 0.5.0, each director of a pair reported an outage as a lone director does.
func TestAnAlertThatIsOpenAcrossTheUpgradeIsResolved(t *testing.T) {
	inPair(t, shop("web1"), func(p *pair) {
		vips := p.lb2.vips
		p.lb2.vips = nil
		p.lb2.restart(p.policy)
		p.lb2.fail("web1")
		p.expect("before the upgrade", "problem #1 lb2")
		p.lb2.vips = vips
		p.lb2.restart(p.policy)
		p.expect("the upgrade")
		p.lb2.mend("web1")
		p.expect("the repair", "resolved #1 lb2")
	})
}

func TestANotifierForAllFilesHearsOfFailovers(t *testing.T) {
	for fields, want := range map[string]string{`services = "*"`: "[note note]", ``: "[]"} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{}
			d := newDirector(t, s.world(), idle)
			vips := vrrp.NewSet(vrrp.Options{
				Log: d.options.Log, Journal: d.engine.Journal(), Keeper: state.Volatile().Records("yield"), Kernel: ipvs.NewMemory(), Health: d.engine.Health,
			})
			var running sync.WaitGroup
			running.Go(func() { vips.Run(t.Context()) })
			t.Cleanup(running.Wait)
			d.options.VIPs = vips
			policy := `notify.webhook { url = "http://chat/", ` + fields + ` }`
			d.reload(policy)
			inactive, err := luaapi.Load(t.Context(), "other.lua", []byte(policy), d.options)
			if err != nil {
				t.Fatal(err)
			}
			defer inactive.Close(t.Context())

			vips.Declare([]vrrp.Spec{{Name: "web", Policy: "web.lua", ID: 51,
				Interface: "eth0", Every: time.Second, Version: 3}})
			pass(time.Minute)
			if got := alerts(t, s); got != want {
				t.Errorf("%s: got %s, want %s", fields, got, want)
			}
			if saved := d.options.Store.Values("other.lua").Names(""); len(saved) > 0 {
				t.Errorf("a policy that is not active has saved %q", saved)
			}
		})
	}
}
