//go:build !mutate

package notify_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/vrrp"
)

// A pair is two directors that run the same policy, with a simulated VRRP election between them.
type pair struct {
	t        *testing.T
	lb1, lb2 *director

	// master is the director that has the VIP. If it is nil, both are backups that hear no master.
	master atomic.Pointer[director]

	// pager gets the messages of both directors.
	pager receiver

	// incidents has the keys of alerts, in the order in which the pager first saw them.
	incidents []string
}

// withPair runs a test in virtual time, with a healthy pair whose master is lb1.
func withPair(t *testing.T, test func(*pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{t: t}
		p.lb1 = p.startDirector("lb1")
		p.lb2 = p.startDirector("lb2")
		p.master.Store(p.lb1)
		advance(time.Minute)

		test(p)
	})
}

func (p *pair) startDirector(name string) *director {
	d := newDirector(p.t, p.pager.mocks())
	d.name = name
	d.vips = func() []vrrp.Status { return []vrrp.Status{p.vipOf(d)} }
	d.start(shop("web1") + `notify.webhook { url = "http://pager/", batch = 1 }`)
	return d
}

// vipOf returns the state of the VIP as one of the directors sees it.
func (p *pair) vipOf(d *director) vrrp.Status {
	address := vrrp.Address{Prefix: netip.MustParsePrefix("10.0.0.1/24")}
	vip := vrrp.Status{Name: "web", ID: 51, State: vrrp.Backup, Addresses: []vrrp.Address{address}}

	master := p.master.Load()
	if master == d {
		vip.State = vrrp.Master
	} else if master != nil {
		vip.Master = netip.MustParseAddr("10.0.0.2")
	}
	return vip
}

// failServer makes web1 fail for both directors.
func (p *pair) failServer() {
	p.lb1.fail("web1")
	p.lb2.fail("web1")
}

// repairServer makes web1 recover for both directors.
func (p *pair) repairServer() {
	p.lb1.repair("web1")
	p.lb2.repair("web1")
}

// loseMaster stops lb1, and makes lb2 the master.
func (p *pair) loseMaster() {
	p.lb1.stop()
	p.master.Store(p.lb2)
}

// awaitAlerts lets three minutes pass, and checks the alerts since the last call. Each is written as its kind and the
// number of its incident, such as "problem #1". No alert may name a director, because it belongs to the pair.
func (p *pair) awaitAlerts(want ...string) {
	p.t.Helper()
	advance(3 * time.Minute)

	var got []string
	for _, m := range takeBodies[message](p.t, &p.pager) {
		if !slices.Contains(p.incidents, m.Key) {
			p.incidents = append(p.incidents, m.Key)
		}
		number := slices.Index(p.incidents, m.Key) + 1
		got = append(got, fmt.Sprintf("%s #%d", m.Kind, number))

		if director := m.Alerts[0].Director; director != "" {
			p.t.Errorf("got an alert of the director %q, want one without a director", director)
		}
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("got the alerts %q, want %q", got, want)
	}
}

func TestOneOutageAcrossAFailoverIsOneIncident(t *testing.T) {
	withPair(t, func(p *pair) {
		p.failServer()
		p.awaitAlerts("problem #1")

		p.loseMaster()
		p.awaitAlerts("problem #1")

		p.repairServer()
		p.awaitAlerts("resolved #1")
	})
}

func TestAnOutageThatEndsAroundAFailoverIsResolved(t *testing.T) {
	for _, beforeFailover := range []time.Duration{0, 8 * time.Second} {
		t.Run(beforeFailover.String(), func(t *testing.T) {
			withPair(t, func(p *pair) {
				p.failServer()
				p.awaitAlerts("problem #1")

				p.repairServer()
				advance(beforeFailover)
				p.loseMaster()
				p.awaitAlerts("resolved #1")
			})
		})
	}
}

func TestWithoutAMasterBothDirectorsReportOneIncident(t *testing.T) {
	withPair(t, func(p *pair) {
		p.master.Store(nil)

		p.failServer()

		p.awaitAlerts("problem #1", "problem #1")
	})
}

func TestANewMasterRetriesTheResolutionThatItHasInherited(t *testing.T) {
	withPair(t, func(p *pair) {
		p.failServer()
		p.awaitAlerts("problem #1")

		p.pager.failHost("pager", http.StatusServiceUnavailable)
		p.repairServer()
		p.loseMaster()
		advance(30 * time.Second)
		p.pager.acceptAll()

		p.awaitAlerts("resolved #1")
	})
}
