package datapath_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/config"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

func TestMarksAreReadAsTheyArePrinted(t *testing.T) {
	for text, want := range map[string]string{
		"0x6c760000-0x6c76ffff": "0x6c760000-0x6c76ffff",
		"256-511":               "0x100-0x1ff",
		"7 - 7":                 "0x7-0x7",
		"1-4294967295":          "0x1-0xffffffff",
		"0-9":                   "",
		"9-8":                   "",
		"7":                     "",
		"":                      "",
		"1-4294967296":          "",
		"a-b":                   "",
	} {
		var m datapath.FWMarkRange
		err := m.UnmarshalText([]byte(text))
		if got, _ := m.MarshalText(); err == nil && string(got) != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %s, %v, want %q", text, got, err, want)
		}
	}
}

// via returns a policy whose checks need paths, in the notation of package tabletest. A service number above
// 90 is a firewall mark.
func via(name, notation string) config.Config {
	c := config.Config{Name: name}
	for _, e := range ipvstest.Table(notation) {
		s := model.Service{Spec: e.Service}
		if n := e.Addr.Addr().As4()[3]; n > 90 {
			s.Spec.ServiceKey = ipvs.MarkKey(uint32(n), ipvs.INET)
		}
		for _, d := range e.Destinations {
			s.Servers = append(s.Servers, model.Server{Destination: d.Destination, Checks: []model.Check{{ViaService: true, Limits: model.HealthLimits{Rise: 1, Fall: 1}}}})
		}
		c.Services = append(c.Services, s)
	}
	return c
}

func TestPathsGetTheirMarks(t *testing.T) {
	marks := datapath.FWMarkRange{First: 98, Last: 101}
	for _, tt := range []struct{ name, have, policies, want string }{
		{"one for each server, whatever its weight, shared by services", "",
			"1 rr: 1=1 2=5\n2 wrr: 1=9", "98->1 99->2"},
		{"an existing path is used again", "-A -f 100 -s rr; -a -f 100 -r 192.168.0.2:80 -m",
			"1 rr: 1=1 2=1", "100->2 98->1"},
		{"but not with another forwarding method", "-A -f 98 -s rr; -a -f 98 -r 192.168.0.1:80 -g",
			"1 rr: 1=1", "99->1"},
		{"a service of another program is not used", "-A -f 98 -s wlc; -a -f 98 -r 192.168.0.1:80 -m",
			"1 rr: 1=1", "99->1"},
		{"the marks of policies are not used", "-A -f 99 -s rr; -a -f 99 -r 192.168.0.1:80 -m",
			"99 rr: 1=1\n98 rr: 2=1", "100->1 101->2"},
		{"a path without its server is not used, and its mark is taken", "-A -f 98 -s rr",
			"1 rr: 1=1", "99->1"},
		{"when no mark is left, some servers get none", "-A -f 98 -s sh",
			"1 rr: 1=1 2=1 3=1 4=1 5=1", "100->2 101->3 99->1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			kernel := memoryOf(t, tt.have)
			p := datapath.NewPaths(kernel, slog.New(slog.DiscardHandler), marks)
			p.Declare("web", datapath.RequestsOf(via("web", tt.policies).Services))
			var got []string
			for to, key := range p.Assigned {
				if mark, err := p.Mark(to); err != nil || mark != key.FWMark {
					t.Errorf("%v: mark %d, %v", key, mark, err)
				}
				got = append(got, fmt.Sprintf("%d->%s", key.FWMark, ipvstest.ServerName(to.Dest.Addr)))
			}
			slices.Sort(got)
			if text := strings.Join(got, " "); text != tt.want {
				t.Errorf("got %s, want %s", text, tt.want)
			}
		})
	}
}

func memoryOf(t *testing.T, commands string) *ipvs.Memory {
	t.Helper()
	m := ipvs.NewMemory()
	for _, line := range strings.Split(commands, ";") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		c, err := ipvs.ParseChange(strings.TrimSpace(line))
		if err != nil {
			t.Fatal(err)
		}
		if errs := m.Apply([]ipvs.Change{c}); errs != nil {
			t.Fatal(errs)
		}
	}
	return m
}

func TestAPathWithoutAMarkSaysWhatToDo(t *testing.T) {
	p := datapath.NewPaths(ipvs.NewMemory(), slog.New(slog.DiscardHandler), datapath.FWMarkRange{First: 7, Last: 7})
	p.Declare("web", datapath.RequestsOf(via("web", "1 rr: 1=1 2=1").Services))
	_, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("2=1")))
	if err == nil || !strings.Contains(err.Error(), "--path-marks") {
		t.Errorf("got %v", err)
	}
}

// noDestinations rejects destinations.
type noDestinations struct{ *ipvs.Memory }

func (k noDestinations) Apply(changes []ipvs.Change) []error {
	errs := make([]error, len(changes))
	for i, c := range changes {
		errs[i] = errors.New("no room")
		if c.Op == ipvs.AddService {
			errs[i] = errors.Join(k.Memory.Apply([]ipvs.Change{c})...)
		}
	}
	return errs
}

func TestAPathWithoutItsServerIsNotUsed(t *testing.T) {
	p := datapath.NewPaths(noDestinations{ipvs.NewMemory()}, slog.New(slog.DiscardHandler), datapath.DefaultFWMarks)
	p.Declare("web", datapath.RequestsOf(via("web", "1 rr: 1=1").Services))
	if got := p.Stats(); got != (datapath.PathStats{Changes: 1, Refusals: 1}) {
		t.Errorf("figures %+v", got)
	}
	if mark, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("1=1"))); err == nil || err.Error() != "no room" {
		t.Errorf("got mark %d, %v", mark, err)
	}
}

// The mark is taken by another program after the range was read, and by a policy.
func TestAPathGetsAnotherMarkWhenItsOwnIsTaken(t *testing.T) {
	kernel := memoryOf(t, "")
	p := datapath.NewPaths(kernel, slog.New(slog.DiscardHandler), datapath.DefaultFWMarks)
	p.Declare("web", datapath.RequestsOf(via("web", "1 rr: 1=1").Services))
	first, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("1=1")))
	if err != nil {
		t.Fatal(err)
	}
	next := ipvs.Change{Op: ipvs.AddService, Service: ipvs.Service{ServiceKey: ipvs.MarkKey(first+1, ipvs.INET), Scheduler: "sh"}}
	if errs := kernel.Apply([]ipvs.Change{next}); errs != nil {
		t.Fatal(errs)
	}
	p.Declare("web", datapath.RequestsOf(via("web", "1 rr: 1=1 2=1").Services))
	if _, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("2=1"))); err == nil {
		t.Error("a mark of another program is used")
	}
	p.Resync()
	if mark, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("2=1"))); err != nil || mark != first+2 {
		t.Errorf("got mark %d, %v, want %d", mark, err, first+2)
	}

	own := config.Config{Services: []model.Service{{Spec: ipvs.Service{ServiceKey: ipvs.MarkKey(first, ipvs.INET), Scheduler: "wlc"}}}}
	p.Declare("own", datapath.RequestsOf(own.Services))
	if mark, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("1=1"))); err != nil || mark == first {
		t.Errorf("got mark %d, %v, want another than the policy's", mark, err)
	}
	held, err := kernel.Table(own.Services[0].Spec.ServiceKey)
	if err != nil || len(held) != 1 {
		t.Errorf("the service of the policy was deleted: %v, %v", held, err)
	}
}

func TestDriftOfPathsIsLoggedInOneLine(t *testing.T) {
	var log servertest.LogText
	kernel := memoryOf(t, "")
	p := datapath.NewPaths(kernel, slog.New(slog.NewTextHandler(&log, nil)), datapath.DefaultFWMarks)
	p.Declare("web", datapath.RequestsOf(via("web", "1 rr: 1=1 2=1 3=1").Services))
	p.Resync()
	if text := log.Take(); strings.Contains(text, "outside LuaVS") {
		t.Errorf("drift without a change: %s", text)
	}
	if got := p.Stats(); got != (datapath.PathStats{Changes: 6}) {
		t.Errorf("figures %+v", got)
	}
	if err := kernel.Flush(); err != nil {
		t.Fatal(err)
	}
	p.Resync()
	const want = `"service was changed outside LuaVS; restoring it" service="fwmark 1819672576 inet and 2 more, check path" found="[the service was deleted, it had rr]"`
	if text := log.Take(); strings.Count(text, "outside LuaVS") != 1 || !strings.Contains(text, want) {
		t.Errorf("logged %s", text)
	}
	if _, err := p.Mark(datapath.PathTo(ipvstest.VIP(1), ipvstest.Dest("3=1"))); err != nil {
		t.Error(err)
	}
}

func TestPathsOfAPreview(t *testing.T) {
	var got []string
	have := ipvstest.Table("1 rr: 1=1")
	for _, s := range datapath.PreviewPaths(have, datapath.DefaultFWMarks, via("web", "1 rr: 1=1"), via("more", "2 rr: 1=1 2=1")) {
		got = append(got, s.String())
	}
	want := []string{
		"+ fwmark 1819672576 inet rr, check path",
		"+ fwmark 1819672576 inet -> 192.168.0.1:80 nat weight 1, check path",
		"+ fwmark 1819672577 inet rr, check path",
		"+ fwmark 1819672577 inet -> 192.168.0.2:80 nat weight 1, check path",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}
}
