package localnode

import (
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"

	"luavs/ipvs"
)

// Rules of ipvsadm, in which VS stands for the virtual server.
const (
	service = "-A VS -s mh -p 300"
	remote  = "-a VS -r 192.168.0.1:80 -g -w 5"
	own     = "-a VS -r 192.168.0.2:80 -g -w 3 -x 100 -y 50"

	pinnedService = "-A VS -s fo"
	pinnedOwn     = "-a VS -r 192.168.0.2:80 -g -w 2100000003"
	pinnedOut     = "-a VS -r 192.168.0.2:80 -g -w 2099999999"
)

type rules = []string

func changesOf(t *testing.T, all ...string) (changes []ipvs.Change) {
	t.Helper()
	for _, rule := range all {
		c, err := ipvs.ParseChange(strings.Replace(rule, "VS", "-t 10.0.0.1:80", 1))
		if err != nil {
			t.Fatal(err)
		}
		changes = append(changes, c)
	}
	return changes
}

// A director has a kernel, and a view of it that hides pins.
type director struct {
	*testing.T
	actual   *ipvs.Memory
	view     *Kernel
	declared ipvs.Service
	applied  []ipvs.Change
}

// Table and Apply pass on what the view asks of the kernel.
func (d *director) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) { return d.actual.Table(keys...) }

func (d *director) Apply(changes []ipvs.Change) []error {
	d.applied = append(d.applied, changes...)
	return d.actual.Apply(changes)
}

func newDirector(t *testing.T, table ...string) *director {
	t.Helper()
	changes := changesOf(t, table...)
	d := &director{T: t, actual: ipvs.NewMemory(), declared: changes[0].Service}
	d.must(d.actual.Apply(changes)...)
	d.view = NewKernel(d, func(ipvs.ServiceKey) ipvs.Service { return d.declared })
	return d
}

func (d *director) must(errs ...error) {
	d.Helper()
	if err := errors.Join(errs...); err != nil {
		d.Fatal(err)
	}
}

func (d *director) read() ipvs.Table {
	d.Helper()
	table, err := d.view.Table(d.declared.ServiceKey)
	d.must(err)
	return table
}

func (d *director) pin() {
	d.Helper()
	d.must(d.view.Pin(&d.read()[0], changesOf(d.T, own)[0].Destination))
}

func (d *director) isPinned() bool { return d.view.PinnedTo(d.declared.ServiceKey).IsValid() }

// expect compares the kernel, and what the engine sees of it, with rules.
func (d *director) expect(inKernel, seen rules) {
	d.Helper()
	if want := newDirector(d.T, inKernel...).actual.String(); d.actual.String() != want {
		d.Errorf("the kernel has\n%swant\n%s", d.actual, want)
	}
	want, err := newDirector(d.T, seen...).actual.Table()
	d.must(err)
	if got := d.read(); got.String() != want.String() {
		d.Errorf("the engine sees\n%vwant\n%v", got, want)
	}
}

func TestAPinIsHiddenFromTheEngine(t *testing.T) {
	const (
		heavier = "-a VS -r 192.168.0.2:80 -g -w 7"
		idle    = "-a VS -r 192.168.0.2:80 -g -w 0"
		huge    = "-a VS -r 192.168.0.2:80 -g -w 2000000000"
	)
	edit := func(rule string) string { return "-e" + rule[2:] }
	for _, c := range []struct {
		name                           string
		before, changes, kernel, after rules
	}{
		{"no change", rules{service, remote, own}, nil, rules{pinnedService, remote, pinnedOwn}, rules{service, remote, own}},
		{"the local server is out", rules{service, remote}, nil, rules{pinnedService, remote, pinnedOut}, rules{service, remote}},
		{"it enters", rules{service, remote}, rules{own}, rules{pinnedService, remote, pinnedOwn}, rules{service, remote, own}},
		{"it leaves", rules{service, own}, rules{"-d VS -r 192.168.0.2:80"}, rules{pinnedService, pinnedOut}, rules{service}},
		{"its weight changes", rules{service, own}, rules{edit(heavier)}, rules{pinnedService, "-a VS -r 192.168.0.2:80 -g -w 2100000007"}, rules{service, heavier}},
		{"it drains", rules{service, idle}, nil, rules{pinnedService, "-a VS -r 192.168.0.2:80 -g -w 2100000000"}, rules{service, idle}},
		{"its weight would overflow", rules{service, huge}, nil, rules{pinnedService, "-a VS -r 192.168.0.2:80 -g -w 2110000000"}, rules{service, huge}},
		{"another server enters", rules{service, own}, rules{remote}, rules{pinnedService, remote, pinnedOwn}, rules{service, remote, own}},
		{"the scheduler changes", rules{service, own}, rules{"-E VS -s wlc"}, rules{pinnedService, pinnedOwn}, rules{"-A VS -s wlc", own}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDirector(t, c.before...)
			d.pin()
			changes := changesOf(t, c.changes...)
			d.must(d.view.Apply(changes)...)
			if !slices.Equal(changes, changesOf(t, c.changes...)) {
				t.Error("Apply has modified its argument")
			}
			d.expect(c.kernel, c.after)
			d.must(d.view.Unpin(d.declared.ServiceKey))
			d.expect(c.after, c.after)
		})
	}
}

func TestSettingsThatAPinKeeps(t *testing.T) {
	for declared, want := range map[string]string{
		"-A -u 10.0.0.1:80 -s sh -b sh-port -o": "-A -u 10.0.0.1:80 -s fo -o",
		"-A -t 10.0.0.1:0 -s rr -p 60":          "-A -t 10.0.0.1:0 -s fo -p 60 -M 128.0.0.0",
		"-A -t [fd00::1]:0 -s rr -p 60":         "-A -t [fd00::1]:0 -s fo -p 60 -M 1",
	} {
		p := pin{spec: changesOf(t, declared)[0].Service}
		if got := p.service(); got != changesOf(t, want)[0].Service {
			t.Errorf("%s: got %+v, want %s", declared, got, want)
		}
	}
}

func TestARestartedDaemonFindsItsPins(t *testing.T) {
	server := func(weight string) string { return "-a VS -r 192.168.0.2:80 -g -w " + weight }
	for name, c := range map[string]struct {
		kernel, want rules
		pinned       bool
	}{
		"in rotation":       {rules{pinnedService, remote, pinnedOwn}, rules{service, remote, server("3")}, true},
		"weight 0":          {rules{pinnedService, server("2100000000")}, rules{service, server("0")}, true},
		"the largest":       {rules{pinnedService, server("2110000000")}, rules{service, server("10000000")}, true},
		"out of rotation":   {rules{pinnedService, remote, pinnedOut}, rules{service, remote}, true},
		"a lower weight":    {rules{pinnedService, server("2099999998")}, rules{pinnedService, server("2099999998")}, false},
		"a higher weight":   {rules{pinnedService, server("2110000001")}, rules{pinnedService, server("2110000001")}, false},
		"another scheduler": {rules{service, pinnedOwn}, rules{service, pinnedOwn}, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDirector(t, c.kernel...)
			d.declared = changesOf(t, service)[0].Service
			d.expect(c.kernel, c.want)
			if d.isPinned() != c.pinned {
				t.Errorf("pinned: %v", d.isPinned())
			}
			raw, err := d.actual.Table()
			d.must(err)
			if got := (ipvs.Table{*Unpinned(&raw[0], d.declared)}); got.String() != d.read().String() {
				t.Errorf("Unpinned returns\n%v", got)
			}
		})
	}
}

func TestADamagedPinIsDrift(t *testing.T) {
	for damage, want := range map[string]rules{
		"-E VS -s rr":                     {"-A VS -s rr", pinnedOwn},
		"-e VS -r 192.168.0.2:80 -g -w 1": {pinnedService, "-a VS -r 192.168.0.2:80 -g -w 1"},
		"-d VS -r 192.168.0.2:80":         {pinnedService},
	} {
		d := newDirector(t, service, own)
		d.pin()
		d.must(d.actual.Apply(changesOf(t, damage))...)
		d.expect(want, want)
		if d.isPinned() {
			t.Errorf("%s: it is still pinned", damage)
		}
	}
}

func TestAPinEndsWithItsService(t *testing.T) {
	d := newDirector(t, service, own)
	d.pin()
	if got := d.view.PinnedTo(d.declared.ServiceKey); got != netip.MustParseAddrPort("192.168.0.2:80") {
		t.Errorf("pinned to %v", got)
	}
	d.must(d.view.Apply(changesOf(t, "-D VS", service, own))...)
	d.expect(rules{service, own}, rules{service, own})
}

func TestAFailedPinIsNone(t *testing.T) {
	d := newDirector(t, service, own)
	e := d.read()[0]
	d.must(d.actual.Flush())
	if err := d.view.Pin(&e, e.Destinations[0].Destination); err == nil || d.isPinned() || len(d.applied) != 1 {
		t.Errorf("got %v after %v; pinned: %v", err, d.applied, d.isPinned())
	}
}

func TestOnlyFoSeesTheWeightOfAPin(t *testing.T) {
	const drain = "-e VS -r 192.168.0.2:80 -g -w 0"
	d := newDirector(t, service, own)
	d.pin()
	d.must(d.view.Apply(changesOf(t, "-e VS -r 192.168.0.2:80 -g -w 7", drain))...)
	d.must(d.view.Unpin(d.declared.ServiceKey))
	var got []string
	for _, c := range d.applied {
		if c.Op == ipvs.SetService {
			got = append(got, c.Service.Scheduler)
		} else {
			got = append(got, strconv.Itoa(c.Destination.Weight))
		}
	}
	// mh divides the clients by the last weight above 0.
	if want := []string{"fo", "2100000003", "2100000007", "2100000000", "7", "0", "mh"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
