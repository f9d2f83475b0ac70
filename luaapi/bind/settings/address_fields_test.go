package settings

import (
	"testing"

	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
)

// ofAddr returns a reader of the field addr.
func ofAddr[T any](read func(*args.Fields, string) T) func(*args.Fields) T {
	return func(f *args.Fields) T { return read(f, "addr") }
}

func TestThePortMayBeInEitherField(t *testing.T) {
	fieldtest.WantValues(t, ReadAddr, map[string]string{
		`addr = "10.0.0.1:80"`:               "10.0.0.1:80",
		`addr = "10.0.0.1:80", port = 80`:    "10.0.0.1:80",
		`addr = "::ffff:10.0.0.1", port = 0`: "10.0.0.1:0",
	})
}

func TestAWrongAddressIsExplained(t *testing.T) {
	fieldtest.WantMistakes(t, ReadAddr, map[string]string{
		``:                                `"addr": is missing`,
		`addr = "10.0.0.1"`:               `"port": is missing`,
		`addr = "10.0.0.1:80", port = 81`: "already has port 80",
		`addr = "10.0.0.1 80"`:            "colon before the port",
		`addr = "web"`:                    "not resolved",
		`addr = "WEB:80"`:                 `"WEB": names are not resolved`,
		`addr = "10.0.0.1:http"`:          "port from 0",
		`addr = "10.0.0.1:-1"`:            "port from 0",
		`addr = "10.0.0.1:65536"`:         "port from 0",
		`addr = "10.0.0.256:80"`:          `want an address such as "10.0.0.1"`,
		`addr = "fe80::1%eth0"`:           "[2001:db8::1]:80",
	})
}

func TestANameServerHasPort53ByDefault(t *testing.T) {
	read := ofAddr(ReadNameServer)
	fieldtest.WantValues(t, read, map[string]string{
		`addr = "[fd00::1]"`:     "[fd00::1]:53",
		`addr = "10.0.0.1:5353"`: "10.0.0.1:5353",
	})
	fieldtest.WantMistakes(t, read, map[string]string{
		``:                    "",
		`addr = ""`:           "name server",
		`addr = "10.0.0.1:0"`: "name server",
	})
}

func TestAFilterMayBeASingleIP(t *testing.T) {
	fieldtest.WantValues(t, ofAddr(ReadEndpoint), map[string]string{`addr = "10.0.0.1"`: "10.0.0.1:0"})
	fieldtest.WantValues(t, ofAddr(ReadNetwork), map[string]string{`addr = "10.0.0.1"`: "10.0.0.1/32"})
}

func TestARouteHasItsPortInAFieldOfItsOwn(t *testing.T) {
	fieldtest.WantMistakes(t, ReadRoute, map[string]string{
		`addr = "10.0.0.1", port = 80`: "",
		`addr = "10.0.0.1:80"`:         "field of its own",
	})
}

func TestTheAddressOfAProxyNeedsAPort(t *testing.T) {
	fieldtest.WantMistakes(t, ReadProxyAddr, map[string]string{
		`through = "10.0.0.5:3128"`: "",
		`through = "10.0.0.5"`:      "with a port",
	})
}

func TestAWrongURLIsExplained(t *testing.T) {
	fieldtest.WantMistakes(t, ReadProxy, map[string]string{
		``:                                    "",
		`proxy = "SOCKS5://10.0.0.5"`:         "",
		`proxy = "10.0.0.5"`:                  "has no http://",
		`proxy = "ftp://10.0.0.5"`:            "begins with ftp://",
		`proxy = "me:secret@http://10.0.0.5"`: "does not begin with http://",
		`proxy = "http://10.0.0.5:port"`:      "not valid",
		`proxy = "http://:3128"`:              "no host",
	})
}

func TestAPathMustBeAbsolute(t *testing.T) {
	fieldtest.WantMistakes(t, func(f *args.Fields) string { return ReadPath(f, "path") }, map[string]string{
		``:                   "",
		`path = "/run/flag"`: "",
		`path = "flag"`:      "absolute",
		`path = "/run/\0"`:   "absolute",
	})
}
