package emit

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/ipvs"
)

func TestAnAddressIsParsedOrResolved(t *testing.T) {
	var machine Machine
	if err := errors.Join(machine.AddHost("web=fd00::1"), machine.AddHost("WEB.=10.0.0.1")); err != nil {
		t.Fatal(err)
	}
	resolve := Resolver(func(name string) ([]netip.Addr, error) { return machine.Host(name), nil })
	for text, want := range map[string]string{
		"10.0.0.2":       "10.0.0.2:80",
		"10.0.0.2:":      "10.0.0.2:80",
		"[fd00::2]":      "[fd00::2]:80",
		"web:443":        "10.0.0.1:443",
		"web:+443":       "neither a port",
		"db":             "--resolve db=IP",
		"10.0.0.256":     "not an IP",
		"[fe80::1%eth0]": "not an IP",
	} {
		got := fmt.Sprint(resolve.Address(text, ipvs.INET, 80, Position{}, new(Remarks)))
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestAMachineKeepsOnlyValidFacts(t *testing.T) {
	var m Machine
	tests := []struct {
		add     func(string) error
		text    string
		isValid bool
	}{
		{m.AddAddress, "10.0.0.1", true},
		{m.AddAddress, "[::ffff:10.0.0.1]", true},
		{m.AddAddress, "10.0.0.1:80", false},
		{m.AddAddress, "0.0.0.0", false},
		{m.AddAddress, "fe80::1%eth0", false},
		{m.AddHost, "=10.0.0.1", false},
		{m.AddHost, "web", false},
		{m.AddEnv, "PORT=80", true},
		{m.AddEnv, "PORT", false},
		{m.AddEnv, "=80", false},
	}
	for _, test := range tests {
		err := test.add(test.text)
		if (err == nil) != test.isValid {
			t.Errorf("%s: got %v, want valid: %v", test.text, err, test.isValid)
		}
	}
	if got, want := fmt.Sprint(m.Addresses, m.Env), "[10.0.0.1] map[PORT:80]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
