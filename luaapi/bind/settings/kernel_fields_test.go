package settings

import (
	"net/netip"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/fieldtest"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

func TestSchedulingMustFitTheKernel(t *testing.T) {
	read := func(f *args.Fields) ipvs.Service {
		s := ipvs.Service{ServiceKey: ipvs.MarkKey(7, ipvs.INET), Scheduler: DefaultScheduler}
		ReadScheduling(f, &s)
		return s
	}
	fieldtest.WantMistakes(t, read, map[string]string{
		`scheduler = ""`:                 "1 to 15 bytes",
		`scheduler = "sixteen--letters"`: "1 to 15 bytes",
		`persistence = 4294967`:          "",
		`persistence = 4294968`:          "at most",
		`persistence = "1500ms"`:         "whole seconds",
		`persistence_netmask = "ffff::"`: "want a mask",
	})
}

func TestTheMaskOfASingleAddressIsNoMask(t *testing.T) {
	read := func(f *args.Fields) lua.LValue { return NetmaskValue(readNetmask(f, ipvs.INET)) }
	fieldtest.WantValues(t, read, map[string]string{
		`persistence_netmask = 24`:                "255.255.255.0",
		`persistence_netmask = 32`:                "nil",
		`persistence_netmask = "255.255.255.255"`: "nil",
	})
}

func TestOnlySourceAndMaglevHashingNeedAFallback(t *testing.T) {
	for scheduler, want := range map[string]ipvs.SchedFlags{"sh": ipvs.SchedFlag1, "mh": ipvs.SchedFlag1, "rr": 0} {
		if got := FallbackFlags(scheduler); got != want {
			t.Errorf("%s: got the flags %v, want %v", scheduler, got, want)
		}
	}
}

func TestATunnelReadsBackAsItWasWritten(t *testing.T) {
	read := func(f *args.Fields) []lua.LValue {
		var d ipvs.Destination
		ReadDestination(f, &d)
		tunnel := TunnelValue(f.State(), d.Encapsulation).(*lua.LTable)
		return []lua.LValue{tunnel.RawGetString("type"), tunnel.RawGetString("port"), tunnel.RawGetString("checksum")}
	}
	fieldtest.WantValues(t, read, map[string]string{
		`forward = "tunnel", tunnel = "gre"`:                                            "[gre nil none]",
		`forward = "tunnel", tunnel = { type = "gue", port = 5555, checksum = "csum" }`: "[gue 5555 csum]",
	})
	fieldtest.WantMistakes(t, read, map[string]string{
		`tunnel = "gre"`:                     "needs forward",
		`forward = "tunnel", tunnel = "gue"`: "needs a port",
	})
}

func TestHowAServerOnTheDirectorIsReached(t *testing.T) {
	tests := []struct {
		service, server, wantAddr string
		wantForward               ipvs.ForwardMethod
	}{
		{"10.0.0.1:80", "127.0.0.1:80", "127.0.0.1:80", ipvs.Local},
		{"10.0.0.1:80", "127.0.0.1:8080", "10.0.0.1:8080", ipvs.NAT},
		{"fwmark 7", "127.0.0.1:8080", "127.0.0.1:8080", ipvs.Local},
		{"10.0.0.1:80", "192.168.0.1:80", "192.168.0.1:80", ipvs.NAT},
		{"127.0.0.2:80", "127.0.0.1:80", "127.0.0.1:80", ipvs.NAT},
	}
	for _, test := range tests {
		key, err := ParseKey(test.service)
		if err != nil {
			t.Fatal(err)
		}

		got := ForwardToDirector(ipvs.Destination{Addr: netip.MustParseAddrPort(test.server), Forward: ipvs.NAT}, key)

		if got.Addr.String() != test.wantAddr || got.Forward != test.wantForward {
			t.Errorf("%+v: got %v by %v", test, got.Addr, got.Forward)
		}
	}
}
