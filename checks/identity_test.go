package checks

import (
	"fmt"
	"net/netip"
	"regexp"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/secret"
)

func TestIdentity(t *testing.T) {
	route := connect.Route{Addr: netip.MustParseAddr("10.0.0.1"), Port: 6379}
	settings := map[string]string{
		"role":          "master",
		"password":      "pass word",
		"shared_secret": "x",
		"name":          "a b",
		"empty":         "",
	}

	got := Identity("redis", route, settings)

	want := `redis addr=10.0.0.1 port=6379 name="a b" password=sha256:78980e257f412437fbf93437 ` +
		`role=master shared_secret=sha256:2d711642b726b04401627ca9`
	expect(t, "identity", got, secret.Identity(want))
}

func TestWithinIdentity(t *testing.T) {
	c := check.Within(time.Second, TCP{Route: connect.Route{Port: 80}})

	expect(t, "identity", fmt.Sprint(c), "tcp port=80 timeout=1s")
}

func TestIdentitiesOfChecksWithoutAConnection(t *testing.T) {
	for want, c := range map[string]fmt.Stringer{
		"interface eth0":                Interface{Name: "eth0"},
		"process bird":                  Process{Name: "bird", Min: 1, Max: NoMax},
		"process bird count=2+":         Process{Name: "bird", Min: 2, Max: NoMax},
		"process matching ^b count=0-3": Process{Match: regexp.MustCompile("^b"), Max: 3},
		"ttl 1h0m0s name=backup":        TTL{Name: "backup", Limit: time.Hour},
	} {
		expect(t, "identity", c.String(), want)
	}
}
