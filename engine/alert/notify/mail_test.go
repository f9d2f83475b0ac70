package notify

import (
	"context"
	"net"
	"net/netip"
	"testing"

	"luavs/checks/check"
	"luavs/luaapi/bind/host"
)

func TestASimulatedMailGoesToAllRecipients(t *testing.T) {
	var recipients string
	simulate := func(_ context.Context, _ string, mail map[string]string) (check.Reply, error) {
		recipients = mail["to"]
		return check.Reply{}, errUnreachable
	}
	r := newRig(t)
	r.bench.Host.Mocks = &host.Mocks{Call: simulate}
	r.mustDeclare(`notify.mail { to = { "Ops <ops@example.org>", "dev@example.org" }, from = "lb@example.org" }`)

	err := r.notifier.Test(t.Context())

	wantError(t, err, "mail server 127.0.0.1:25: unreachable")
	if want := "ops@example.org, dev@example.org"; recipients != want {
		t.Errorf("got the recipients %q, want %q", recipients, want)
	}
}

func TestMailGreetsWithAFullNameOrAnAddress(t *testing.T) {
	tests := []struct{ hostName, localAddr, want string }{
		{"lb1.example.org", "192.0.2.1:1025", "lb1.example.org"},
		{"lb1", "192.0.2.1:1025", "[192.0.2.1]"},
		{"lb1", "[::ffff:192.0.2.1]:1025", "[192.0.2.1]"},
		{"10.0.0.1", "192.0.2.1:1025", "[192.0.2.1]"},
		{"(none)", "[2001:db8::1]:1025", "[IPv6:2001:db8::1]"},
		{"", "[fe80::1%eth0]:1025", "[IPv6:fe80::1]"},
	}
	for _, tt := range tests {
		local := net.TCPAddrFromAddrPort(netip.MustParseAddrPort(tt.localAddr))

		if got := greetingName(tt.hostName, local); got != tt.want {
			t.Errorf("%q at %s: got %s, want %s", tt.hostName, tt.localAddr, got, tt.want)
		}
	}
}
