package drain

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

func TestHowADestinationIsRemoved(t *testing.T) {
	tcp := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))}
	udp := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.UDP, netip.MustParseAddrPort("10.0.0.1:53"))}
	sctp := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.SCTP, netip.MustParseAddrPort("10.0.0.1:80"))}
	takenOut := ipvs.Service{ServiceKey: ipvs.MarkKey(7, ipvs.INET)}
	onePacket := ipvs.Service{ServiceKey: takenOut.ServiceKey, OnePacket: true}
	now := time.Unix(1000, 0)
	until := func(seconds int64) model.AdminState {
		return model.AdminState{Kind: model.AdminDrain, Until: time.Unix(seconds, 0)}
	}
	const never, atOnce = 0, 1000
	for _, c := range []struct {
		name string
		Removal
		want int64 // seconds
	}{
		{"no drain time", Removal{Spec: tcp, InKernel: true, Health: model.StateUp}, atOnce},
		{"a drain time", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, Drain: time.Minute}, 1060},
		{"unknown health", Removal{Spec: tcp, InKernel: true, Drain: time.Minute}, 1060},
		{"down", Removal{Spec: tcp, InKernel: true, Health: model.StateDown, Drain: time.Minute}, atOnce},
		{"not in the kernel", Removal{Spec: tcp, Health: model.StateUp, Drain: time.Minute}, atOnce},
		{"UDP", Removal{Spec: udp, InKernel: true, Health: model.StateUp, Drain: time.Minute}, atOnce},
		{"SCTP", Removal{Spec: sctp, InKernel: true, Health: model.StateUp, Drain: time.Minute}, atOnce},
		{"a firewall mark", Removal{Spec: takenOut, InKernel: true, Health: model.StateUp, Drain: time.Minute}, 1060},
		{"a firewall mark, one-packet", Removal{Spec: onePacket, InKernel: true, Health: model.StateUp, Drain: time.Minute}, atOnce},
		{"drained by an operator", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, AdminState: model.AdminState{Kind: model.AdminDrain}}, never},
		{"drained by an operator, UDP", Removal{Spec: udp, InKernel: true, Health: model.StateUp, AdminState: model.AdminState{Kind: model.AdminDrain}}, atOnce},
		{"drained by an operator, with a drain time", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, AdminState: model.AdminState{Kind: model.AdminDrain}, Drain: time.Minute}, 1060},
		{"drained by an operator, with a deadline", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, AdminState: until(2000), Drain: time.Minute}, 2000},
		{"the deadline is over", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, AdminState: until(999), Drain: time.Minute}, atOnce},
		{"maintenance", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, AdminState: model.AdminState{Kind: model.AdminMaintenance}}, atOnce},
		{"maintenance, with a drain time", Removal{Spec: tcp, InKernel: true, Health: model.StateUp, AdminState: model.AdminState{Kind: model.AdminMaintenance}, Drain: time.Minute}, 1060},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, why := c.Deadline(now)
			if (why != "") != (c.want == atOnce) {
				t.Errorf("at once: %q", why)
			}
			if want := time.Unix(c.want, 0); c.want != never && !got.Equal(want) || c.want == never && !got.IsZero() {
				t.Errorf("until %v, want %v", got, want)
			}
		})
	}
}
