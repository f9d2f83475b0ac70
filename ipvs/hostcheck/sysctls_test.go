package hostcheck

import (
	"strings"
	"testing"
	"time"

	"luavs/ipvs"
)

func TestHints(t *testing.T) {
	const flows = "expire_nodest_conn=1"
	for _, tt := range []struct {
		name    string
		service ipvs.Service
		sysctls Sysctls
		want    string // parts of the hints, in order
	}{
		{"TCP gets no hint in advance", ipvs.Service{Scheduler: "wlc"}, Sysctls{}, ""},
		{"persistence", ipvs.Service{Scheduler: "wlc", Persistence: time.Minute}, Sysctls{}, ""},
		{"persistence that respects weight 0", ipvs.Service{Scheduler: "wlc", Persistence: time.Minute}, Sysctls{ExpireTemplates: true}, ""},
		{"sh falls back", ipvs.Service{Scheduler: "sh", SchedFlags: ipvs.SchedFlag1}, Sysctls{}, ""},
		{"sh does not", ipvs.Service{Scheduler: "sh", SchedFlags: ipvs.SchedFlag2}, Sysctls{}, `"sh-fallback"`},
		{"mh does not, and persistence", ipvs.Service{Scheduler: "mh", Persistence: time.Minute}, Sysctls{}, `"mh-fallback"`},
		{"dh cannot", ipvs.Service{ServiceKey: ipvs.ServiceKey{FWMark: 1}, Scheduler: "dh"}, Sysctls{}, "lblc"},
		{"lblc would hash the one VIP too", ipvs.Service{Scheduler: "dh"}, Sysctls{}, "mh"},
		{"the flag is another one elsewhere", ipvs.Service{Scheduler: "wlc", SchedFlags: ipvs.SchedFlag2}, Sysctls{}, ""},
		{"UDP", udp(false), Sysctls{}, flows},
		{"UDP whose flows end", udp(false), Sysctls{ExpireFlows: true}, ""},
		{"UDP without flows", udp(true), Sysctls{}, ""},
	} {
		got := strings.Join(tt.sysctls.Of(tt.service), "; ")
		at := got
		for want := range strings.FieldsSeq(tt.want) {
			_, after, found := strings.Cut(at, want)
			if !found {
				t.Errorf("%s: %q lacks %s", tt.name, got, want)
			}
			at = after
		}
		if tt.want == "" && got != "" {
			t.Errorf("%s: got %q, want none", tt.name, got)
		}
	}
}

func TestHintForConnections(t *testing.T) {
	tcp := ipvs.Service{ServiceKey: ipvs.ServiceKey{Protocol: ipvs.TCP}}
	off, on := Sysctls{}, Sysctls{ExpireFlows: true}
	if got := off.OfConnections(tcp); !strings.Contains(got, "expire_nodest_conn=1") {
		t.Errorf("TCP: got %q", got)
	}
	if got := on.OfConnections(tcp) + off.OfConnections(udp(false)) + off.OfConnections(udp(true)); got != "" {
		t.Errorf("got %q, want none", got)
	}
}

func udp(onePacket bool) ipvs.Service {
	return ipvs.Service{ServiceKey: ipvs.ServiceKey{Protocol: ipvs.UDP}, Scheduler: "rr", OnePacket: onePacket}
}

func TestSysctlsAreRead(t *testing.T) {
	k := ipvs.NewMemory()
	if got := ReadSysctls(k); got != (Sysctls{}) {
		t.Errorf("at first: %+v", got)
	}
	k.SetSysctl("expire_quiescent_template", "1")
	k.SetSysctl("expire_nodest_conn", "1")
	if got := ReadSysctls(k); got != (Sysctls{ExpireTemplates: true, ExpireFlows: true}) {
		t.Errorf("set: %+v", got)
	}
	if got := ReadSysctls(files("/nonexistent/")); got != (Sysctls{}) {
		t.Errorf("without IPVS: %+v", got)
	}
}
