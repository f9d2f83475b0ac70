package halib

import (
	"fmt"
	"strings"
	"testing"

	"luavs/internal/testkit/fieldtest"
)

func withAddresses(items string) string { return router + "addresses = {" + items + "}, " }

func TestWhichAddressesAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readWeb, map[string]string{
		withAddresses(`"10.0.0.1/24", "fe80::1"`):                       "",
		withAddresses(`"127.0.0.1"`):                                    "want an address",
		withAddresses(`"10.0.0.1", "10.0.0.1"`):                         "listed twice",
		withAddresses(`"10.0.0.1", { "10.0.0.1", interface = "eth1" }`): "",
		withAddresses(`{ "10.0.0.1", label = "eth0:web" }`):             "",
		withAddresses(`{ "10.0.0.1", label = "eth0 web" }`):             "up to 15",
		withAddresses(`{ "10.0.0.1", label = "sixteen--letters" }`):     "up to 15",
		withAddresses(`{ "fd00::1", label = "eth0:web" }`):              "only an IPv4",
	})
}

func TestAddressesMustFitTheOtherFields(t *testing.T) {
	advertised := withAddresses(`"10.0.0.1"`)
	elsewhere := withAddresses(`{ "10.0.0.1", interface = "eth1", advertise = false }`)
	fieldtest.WantMistakes(t, readWeb, map[string]string{
		advertised + `peers = "10.0.0.2"`:     "",
		advertised + `peers = "fd00::2"`:      "peers of the family",
		advertised + `multicast = "ff02::13"`: "group of the family",
		advertised + `virtual_mac = true`:     "",
		elsewhere + `peers = "fd00::2"`:       "",
		elsewhere + `virtual_mac = true`:      "there is none",
	})
}

func TestTheNumberOfAddressesIsLimited(t *testing.T) {
	for count, want := range map[int]string{255: "", 256: "holds 255", 1025: "at most 1024"} {
		var items strings.Builder
		for i := range count {
			fmt.Fprintf(&items, `"fd00::%x", `, i+1)
		}
		fieldtest.WantMistakes(t, readWeb, map[string]string{withAddresses(items.String()): want})
	}
}
