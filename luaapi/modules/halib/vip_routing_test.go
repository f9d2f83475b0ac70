package halib

import (
	"fmt"
	"net/netip"
	"testing"

	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
)

func TestTheDestinationOfARoute(t *testing.T) {
	fieldtest.WantValues(t, func(f *args.Fields) netip.Prefix { return readRoute(f).To }, map[string]string{
		`"10.2.0.7/24", blackhole = true`:                   "10.2.0.0/24",
		`"default", via = "10.0.0.254"`:                     "0.0.0.0/0",
		`"default", via = "fd00::1"`:                        "::/0",
		`"default", interface = "eth0", source = "fd00::2"`: "::/0",
	})
}

func TestWhichRoutesAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readRoute, map[string]string{
		`via = "fd00::1"`: "one destination",
		`"default"`:       "via or interface",
		`"default", via = "10.0.0.254", blackhole = true`:                  "via or interface",
		`"default", via = "10.0.0.0/24"`:                                   "single address",
		`"10.2.0.0/24", via = "fd00::1"`:                                   "family",
		`"default", via = "10.0.0.254", onlink = true`:                     "via and interface",
		`"default", via = "10.0.0.254", onlink = true, interface = "eth0"`: "",
	})
}

func TestARuleWithoutAnIPv6NetworkAppliesToIPv4(t *testing.T) {
	read := func(f *args.Fields) string {
		r := readRule(f)
		return fmt.Sprint(r.From, r.To, r.Priority)
	}
	fieldtest.WantValues(t, read, map[string]string{
		`table = 100`:                                 "0.0.0.0/0 0.0.0.0/0 16384",
		`table = 100, from = "fd00::1"`:               "fd00::1/128 ::/0 16384",
		`table = 100, to = "fd00::/64", priority = 7`: "::/0 fd00::/64 7",
	})
}

func TestWhichRulesAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readWeb, map[string]string{
		router + `rules = { { table = 100 } }`:                                    "",
		router + `rules = { "table 100" }`:                                        "want a table",
		router + `rules = { {} }`:                                                 "is missing",
		router + `rules = { { table = 100, from = "10.0.0.1", to = "fd00::1" } }`: "family",
	})
}
