package language_test

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestOnlyIPVSRejectsAServerOfTheOtherFamily(t *testing.T) {
	for _, source := range []string{
		`virtual_server "[2001:db8::1]:80" { real_server "192.168.0.1:80" }`,
		`virtual_server "[2001:db8::1]:80" { real_server "127.0.0.1:80" }`,
		`virtual_server "10.0.0.1:53" { protocol = "udp", real_server "[2001:db8::2]:53" }`,
		`virtual_server "10.0.0.1:80" { check = check.tcp { via = "service" }, real_server "[2001:db8::2]:80" }`,
		`virtual_server "10.0.0.1:80" { policy = policy.standard { sorry_server = "[2001:db8::9]:80" }, real_server "192.168.0.1:80" }`,
	} {
		policytest.Load(t, "web.lua", source, policy.Options{})
		policytest.ExpectLoadError(t, source, policy.Options{ForIPVS: true}, "cannot forward", "only tunnel can")
	}
}

func TestTheOtherFamilyIsAnErrorInAVirtualServerThatNeedsIPVS(t *testing.T) {
	for _, source := range []string{
		`virtual_server "10.0.0.1:80" { forward = "dr", real_server "[2001:db8::2]:80" }`,
		`virtual_server "10.0.0.1:80" { protocol = "sctp", real_server "[2001:db8::2]:80" }`,
		`virtual_server { fwmark = 7, real_server "[2001:db8::2]:80" }`,
	} {
		policytest.ExpectLoadError(t, source, policy.Options{}, "only tunnel can")
	}
}

// A handler that adds both addresses of a machine must not put it in rotation twice.
func TestAServerOfTheOtherFamilyJoinsOnlyBesideADeclaredOne(t *testing.T) {
	member := model.DynamicServer{Addr: netip.MustParseAddrPort("[2001:db8::7]:80"), Weight: 1}
	for servers, want := range map[string]bool{
		`real_server "192.168.0.1:80"`:                          false,
		`real_server "[2001:db8::2]:80" { forward = "tunnel" }`: false,
		`real_server "[2001:db8::2]:80"`:                        true,
	} {
		policy := policytest.Load(t, "web.lua", `virtual_server "10.0.0.1:80" { `+servers+` }`, policy.Options{})

		_, err := policy.Config().Services[0].Joining(member)

		if joins := err == nil; joins != want {
			t.Errorf("beside %s: got the error %v, want it to join: %v", servers, err, want)
		}
		if err != nil && strings.Contains(err.Error(), "tunnel") {
			t.Errorf("beside %s: the error %q advises a tunnel, which the proxy rejects", servers, err)
		}
	}
}

func TestLogConnectionsIsIgnoredWithAHintUnderIPVS(t *testing.T) {
	const text = `virtual_server "10.0.0.1:22" { log_connections = true, real_server "192.168.0.1:22" }`
	for forIPVS, wantHint := range map[bool]string{false: "", true: "log_connections has no effect"} {
		policy := policytest.Load(t, "ssh.lua", text, policy.Options{ForIPVS: forIPVS})

		policytest.ExpectHint(t, policy, wantHint)
		if inStatus := policy.Config().Hints; (len(inStatus) > 0) != forIPVS {
			t.Errorf("for IPVS: %v, but the status has the hints %q", forIPVS, inStatus)
		}
		if logs := policy.Config().Services[0].Spec.LogConnections; logs == forIPVS {
			t.Errorf("for IPVS: %v, but LogConnections is %v", forIPVS, logs)
		}
	}
}
