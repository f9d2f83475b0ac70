package halib

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

var allowAll = host.Permissions{Routes: true, Networks: []netip.Prefix{everything(false), everything(true)}}

// router has the required fields of a vrrp.
const router = `interface = "eth0", id = 51, `

func readWeb(f *args.Fields) vrrp.Spec { return ReadVRRP("web", f, allowAll) }

func TestVRRPNeedsAnInterfaceAndAnID(t *testing.T) {
	fieldtest.WantMistakes(t, readWeb, map[string]string{
		`id = 1`:                                 `"interface": is missing`,
		`interface = "eth0"`:                     `"id": is missing`,
		`id = 1, interface = "fifteen-letters"`:  "",
		`id = 1, interface = "sixteen--letters"`: "name of an interface",
		`id = 1, interface = ""`:                 "name of an interface",
		`id = 1, interface = "eth 0"`:            "name of an interface",
		`id = 1, interface = "eth/0"`:            "name of an interface",
		`id = 1, interface = "eth0:1"`:           "name of an interface",
	})
}

func TestSettingsMustFitTheVersion(t *testing.T) {
	fieldtest.WantMistakes(t, readWeb, map[string]string{
		router + `every = "110ms"`:                     "",
		router + `every = "115ms"`:                     "multiple of 10ms",
		router + `every = "40s"`:                       "",
		router + `every = "41s"`:                       "up to 40s",
		router + `password = "secret"`:                 "needs version = 2",
		router + `checksum = "rfc9568"`:                "",
		router + `version = 2, every = "1500ms"`:       "multiple of 1s",
		router + `version = 2, password = "12345678"`:  "",
		router + `version = 2, password = "123456789"`: "at most 8 bytes",
		router + `version = 2, checksum = "rfc9568"`:   "needs version 3",
		router + `version = 2, addresses = "fd00::1"`:  "IPv6 needs version 3",
		router + `version = 2, peers = "fd00::2"`:      "IPv6 needs version 3",
		router + `version = 2, multicast = "ff02::13"`: "IPv6 needs version 3",
	})
}

func TestHowOtherDirectorsAreReached(t *testing.T) {
	fieldtest.WantMistakes(t, readWeb, map[string]string{
		router + `multicast = "224.0.0.81"`:                     "",
		router + `multicast = "10.0.0.2"`:                       "multicast group",
		router + `multicast = "ff02::12%eth0"`:                  "multicast group",
		router + `multicast = "::ffff:224.0.0.81"`:              "multicast group",
		router + `multicast = "224.0.0.81", peers = "10.0.0.2"`: "no effect with peers",
		router + `peers = { "10.0.0.2", "10.0.0.3" }`:           "",
		router + `peers = { "10.0.0.2", "fd00::3" }`:            "one family",
		router + `peers = "lb2"`:                                "own addresses",
		router + `peers = "fe80::2%eth0"`:                       "own addresses",
		router + `peers = "224.0.0.18"`:                         "own addresses",
		router + `peers = "10.0.0.1", addresses = "10.0.0.1"`:   "own addresses",
		router + `sync_id = 0, sync = "eth1"`:                   "",
		router + `sync_id = 0`:                                  "without sync",
	})
}

func TestThePreferredDirector(t *testing.T) {
	read := func(f *args.Fields) string {
		p := readWeb(f).Prefer
		return fmt.Sprint(p.This, p.Director, p.After)
	}
	fieldtest.WantValues(t, read, map[string]string{
		router:                   "false invalid IP 0s",
		router + `prefer = true`: "true invalid IP 0s",
		router + `prefer = "10.0.0.2", peers = "10.0.0.2"`: "false 10.0.0.2 0s",
		router + `prefer = { "10.0.0.2", after = "30s" }`:  "false 10.0.0.2 30s",
	})
	fieldtest.WantMistakes(t, read, map[string]string{
		router + `prefer = "lb1"`:                          "director's address",
		router + `prefer = "10.0.0.3", peers = "10.0.0.2"`: "not in peers",
	})
}

func TestTheLifetimeOutlastsFiveAdvertisements(t *testing.T) {
	read := func(f *args.Fields) time.Duration { return readWeb(f).Lifetime }
	fieldtest.WantValues(t, read, map[string]string{
		router:                      "10s",
		router + `every = "3s"`:     "15s",
		router + `lifetime = "5s"`:  "5s",
		router + `lifetime = false`: "0s",
	})
	fieldtest.WantMistakes(t, read, map[string]string{router + `every = "3s", lifetime = "14s"`: "15s or longer"})
}

func TestAnnounceTakesASingleAddress(t *testing.T) {
	for addr, want := range map[string]string{
		"10.0.0.1":    "",
		"10.0.0.0/24": "single address",
		"web":         "want an address",
	} {
		read := func(f *args.Fields) vrrp.Spec { return ReadAnnounce(addr, f, allowAll) }
		fieldtest.WantMistakes(t, read, map[string]string{``: want})
	}
}

func TestAddressesAndRoutesNeedPermission(t *testing.T) {
	read := func(f *args.Fields) vrrp.Spec { return ReadVRRP("web", f, host.Permissions{}) }
	fieldtest.WantMistakes(t, read, map[string]string{
		router:                            "",
		router + `addresses = "10.0.0.1"`: "--allow-address",
		router + `routes = {}`:            "--allow-routes",
		router + `rules = {}`:             "--allow-routes",
	})
}
