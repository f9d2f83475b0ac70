package daemon

import (
	"net/netip"
	"testing"

	"luavs/engine"
	"luavs/engine/hint"
)

func TestHintsAboutServersThatAcceptNoConnections(t *testing.T) {
	service := func(hint string, members ...engine.MemberStatus) engine.ServiceStatus {
		return engine.ServiceStatus{Service: "tcp 10.0.0.1:80", Hint: hint, Members: members}
	}
	local, off := engine.MemberStatus{Addr: "127.0.0.1:80", Forward: "local",
		Weight: 1}, engine.MemberStatus{Addr: "127.0.0.1:80", Forward: "local"}
	status := engine.Status{Policies: []engine.PolicyStatus{{Services: []engine.ServiceStatus{
		service("", local), service("another", local), service("", off), service("",
			engine.MemberStatus{Addr: "192.168.0.1:80", Forward: "nat", Weight: 1}),
	}}}}
	for i := range status.Policies[0].Services {
		addListenerHints(&status.Policies[0].Services[i], hint.Listeners{netip.MustParseAddrPort("127.0.0.1:80"): true})
	}
	const want = "no program listens at 10.0.0.1:80, where the packets for 127.0.0.1:80 arrive; make the application listen on all addresses"
	for i, want := range []string{want, "another; " + want, "", ""} {
		if got := status.Policies[0].Services[i].Hint; got != want {
			t.Errorf("%d: got %q, want %q", i, got, want)
		}
	}
}
