package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"log/slog"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

var (
	vip       = netip.MustParseAddrPort("10.0.0.1:80")
	server    = netip.MustParseAddrPort("192.168.0.1:80")
	outsider  = netip.MustParseAddrPort("10.0.0.9:40000")
	neighbour = netip.MustParseAddrPort("192.168.0.9:40000")
	ownAddr   = netip.MustParseAddrPort("192.168.0.254:40000")

	forwardingOff = doctor.Finding{Name: doctor.ForwardingOff, Severity: doctor.Problem, Services: []string{"shop"}}
)

// A director simulates all that a watcher reads, in virtual time.
type director struct {
	t       *testing.T
	watcher *Watcher
	now     time.Time
	logged  servertest.LogText
	records map[string][]byte

	ofHost      []doctor.Finding
	examined    doctor.Site
	followsUp   bool
	entry       ipvs.Entry
	failing     []netip.AddrPort
	silence     problem.Silence
	connections []ipvs.Connection
	conntrack   string
	sampleCost  time.Duration
	samples     int
}

func newDirector(t *testing.T, forward ipvs.ForwardMethod) *director {
	d := &director{t: t, now: time.Now(), records: map[string][]byte{}}
	d.entry.ServiceKey = ipvs.ServiceKey{Family: ipvs.INET, Protocol: ipvs.TCP, Addr: vip}
	d.entry.Destinations = []ipvs.DestinationEntry{{Destination: ipvs.Destination{Addr: server, Forward: forward, Weight: 1}}}
	d.start()
	return d
}

func (d *director) start(silenced ...doctor.Name) {
	d.watcher = New(Options{
		Silenced: silenced, Services: d.services, VIPs: func() []vrrp.Status { return nil }, Table: d, Host: d,
		Log: slog.New(slog.NewTextHandler(&d.logged, nil)), Saver: d,
	})
	d.watcher.started = d.now
	d.watcher.clock = func() time.Time { return d.now }
}

func (d *director) services(context.Context) ([]control.Forwarding, error) {
	return []control.Forwarding{{Name: "shop", Spec: d.entry.Service, Settled: true, Kernel: &d.entry, ReadAt: d.now, Failing: d.failing, Silence: d.silence}}, nil
}

func (d *director) Examine(_ context.Context, site doctor.Site) []doctor.Finding {
	d.examined = site
	return slices.Clone(d.ofHost)
}

func (d *director) FollowUp(context.Context, time.Time) bool { return d.followsUp }
func (d *director) Observations() []doctor.Observation       { return nil }
func (d *director) Save(key string, value any)               { d.records[key], _ = json.Marshal(value) }
func (d *director) Recall() map[string][]byte                { return d.records }
func (d *director) Sysctl(string) (string, error)            { return d.conntrack, nil }

func (d *director) Timeouts() (ipvs.Timeouts, error) {
	return ipvs.Timeouts{TCP: time.Minute, TCPFIN: time.Minute}, nil
}

func (d *director) Addresses() ([]netip.Prefix, error) {
	return []netip.Prefix{netip.PrefixFrom(ownAddr.Addr(), 24)}, nil
}

func (d *director) Connections(ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error] {
	d.samples++
	return func(yield func(ipvs.Connection, error) bool) {
		for _, c := range d.connections {
			if c.Expires > 0 && !yield(c, nil) {
				return
			}
		}
	}
}

// pass runs rounds for some time.
func (d *director) pass(span time.Duration) {
	for end := d.now.Add(span); d.now.Before(end); {
		d.watcher.host.pace, d.watcher.sampling.cost = pace{}, d.sampleCost // they depend on real CPU time
		wait := d.watcher.round(d.t.Context())
		d.now = d.now.Add(wait)
		for i := range d.connections {
			d.connections[i].Expires -= wait
		}
	}
}

func (d *director) expect(want ...doctor.Name) {
	d.t.Helper()
	var got []doctor.Name
	for _, f := range d.watcher.Diagnosis().Findings {
		got = append(got, f.Name)
	}
	if !slices.Equal(got, want) {
		d.t.Fatalf("the findings are %v, want %v", got, want)
	}
}

// expectLogged compares how often the beginning and the end of a problem were logged.
func (d *director) expectLogged(began, ended int) {
	d.t.Helper()
	text := d.logged.String()
	if strings.Count(text, "clients are affected") != began || strings.Count(text, "no longer found") != ended {
		d.t.Fatalf("want %d beginnings and %d ends in:\n%s", began, ended, text)
	}
}

func TestProblemIsRecordedOnceAcrossRestarts(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.ofHost = []doctor.Finding{forwardingOff}
	for range 2 {
		d.start()
		d.pass(2 * time.Second)
		d.expect(doctor.ForwardingOff)
		d.pass(time.Minute)
	}
	d.expectLogged(1, 0)
	d.ofHost = nil
	d.pass(interval)
	d.expect()
	d.expectLogged(1, 1)
}

func TestSilencedProblemIsNotLoggedAsFixed(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.ofHost = []doctor.Finding{forwardingOff}
	d.pass(time.Minute)
	d.ofHost, d.silence = nil, problem.Silence{"forwarding-off"}
	d.pass(interval)
	d.expectLogged(1, 0)
	if text := d.logged.String(); !strings.Contains(text, "problem was silenced") {
		t.Errorf("the log has only:\n%s", text)
	}
}

func TestMomentaryProblemIsIgnored(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.ofHost = []doctor.Finding{forwardingOff}
	d.pass(shortInterval)
	d.ofHost = nil
	d.pass(time.Minute)
	d.expectLogged(0, 0)
}

func TestOnlyHintsAreSilenced(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.ofHost = []doctor.Finding{
		forwardingOff, {Name: "quiet", Severity: doctor.Hint}, {Name: "loud", Severity: doctor.Hint}, {Name: "unread", Severity: doctor.Unexamined},
	}
	d.start(doctor.ForwardingOff, "quiet")
	d.pass(interval)
	d.expect(doctor.ForwardingOff, "loud")
}

func TestManyFindingsAreBoundedAndLoseNoService(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	for i := range 100 {
		f := forwardingOff
		f.Evidence, f.Services = fmt.Sprint(i), []string{fmt.Sprint(i)}
		d.ofHost = append(d.ofHost, f)
	}
	d.pass(interval)
	d.expect(slices.Repeat([]doctor.Name{doctor.ForwardingOff}, maxAlike+1)...)
	for i := range 100 {
		if got := d.watcher.Diagnosis().ProblemsOf(fmt.Sprint(i), ""); len(got) != 1 {
			t.Errorf("service %d has the problems %v", i, got)
		}
	}
}

func TestARestartResolvesNoProblemThatIsBeingConfirmed(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.ofHost = []doctor.Finding{forwardingOff}
	d.pass(time.Minute)
	d.start()
	d.ofHost, d.followsUp = nil, true
	d.pass(2 * minStartup)
	d.expectLogged(1, 0)
}

func TestTheLoadIsMeasuredAcrossRounds(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	only := &d.entry.Destinations[0]
	only.UpperThreshold = 100
	for _, connections := range []uint32{100, 99} {
		only.Active = connections
		d.pass(interval)
		if !d.examined.Services[0].Load.Full {
			t.Errorf("it is not full with %d connections", connections)
		}
	}
}

func TestSavedPrecedentsReachTheRulesAndTheStatus(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	d.records["precedents"] = []byte(`[{"finding":"mark-not-set","subject":"fwmark 7 inet","vips":["10.0.0.1"]},
		{"finding":"vip-missing","subject":"10.0.0.3","needless":true}]`)
	want := []status.Precedent{
		{Finding: doctor.MarkNotSet, Subject: ipvs.MarkKey(7, ipvs.INET).String(), VIPs: []netip.Addr{vip.Addr()}},
		{Finding: doctor.VIPMissing, Subject: "10.0.0.3", Needless: true},
	}
	d.start()
	d.pass(interval)
	for _, got := range [][]status.Precedent{d.examined.Past.Precedents(), d.watcher.Precedents()} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
