package daemon

import (
	"net/netip"
	"strings"
	"testing"
)

func TestWhichSettingsOfTheAPIAreValid(t *testing.T) {
	loopback, network := netip.MustParseAddrPort("127.0.0.1:9756"), netip.MustParseAddrPort("192.0.2.1:9756")
	for config, wantValid := range map[APIConfig]bool{
		{}:                                  true,
		{Addr: loopback}:                    true,
		{Addr: loopback, Key: "key"}:        false,
		{Addr: network}:                     false,
		{Addr: network, Certificate: "pem"}: true,
		{Addr: network, Certificate: "pem", Key: "key"}: true,
		{Certificate: "pem"}:                            false,
	} {
		err := config.Validate()

		if isValid := err == nil; isValid != wantValid {
			t.Errorf("%+v: got the error %v, want it to be valid: %v", config, err, wantValid)
		}
	}
}

func TestEachDataPlaneHasItsOwnDefaultStateDirectory(t *testing.T) {
	for _, tt := range []struct {
		config Config
		want   string
	}{
		{Config{Dataplane: Kernel}, DefaultStateDir},
		{Config{Dataplane: Proxy}, "/var/lib/luavs/proxy"},
		{Config{Dataplane: Proxy, ProxyVIPs: true}, "/var/lib/luavs/proxy"},
		{Config{Dataplane: Proxy, StateDir: DefaultStateDir}, DefaultStateDir},
		{Config{Dataplane: Memory}, ""},
		{Config{Dataplane: Kernel, StateDir: "none"}, ""},
		{Config{Dataplane: Kernel, StateDir: "saved"}, "saved"},
		{Config{Dataplane: Memory, StateDir: "saved"}, "saved"},
	} {
		c := tt.config
		if got := c.stateDir(); got != tt.want {
			t.Errorf("--state %q with %v and --proxy-vips=%t: got %q, want %q", c.StateDir, c.Dataplane, c.ProxyVIPs, got, tt.want)
		}
	}
}

func TestAnExitSaysWhatBecomesOfTraffic(t *testing.T) {
	for want, got := range map[string]string{
		"no longer forwarded": exitSummary(Proxy, Keep),
		"deleted":             exitSummary(Kernel, Flush),
		"unchanged":           exitSummary(Kernel, Keep),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
