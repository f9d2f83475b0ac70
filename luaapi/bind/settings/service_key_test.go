package settings_test

import (
	"testing"

	"luavs/luaapi/bind/settings"
)

func TestParseKey(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.1:80":             "tcp 10.0.0.1:80",
		"tcp 10.0.0.1:80":         "tcp 10.0.0.1:80",
		"sctp [2001:db8::1]:5060": "sctp [2001:db8::1]:5060",
		"[::ffff:10.0.0.1]:80":    "tcp 10.0.0.1:80",
		" fwmark  007":            "fwmark 7 inet",
		"fwmark 7":                "fwmark 7 inet",
		"fwmark 4294967295 inet6": "fwmark 4294967295 inet6",
	} {
		if key, err := settings.ParseKey(text); err != nil || key.String() != want {
			t.Errorf("parseKey(%q) = %v, %v; want %s", text, key, err, want)
		}
	}
	for _, text := range []string{"", "10.0.0.1", "icmp 10.0.0.1:80", "tcp", "tcp 10.0.0.1:80 inet", "fwmark", "fwmark 0", "fwmark -1", "fwmark 4294967296", "fwmark 7 ipx", "monitor 7", "[fe80::1%eth0]:80"} {
		if key, err := settings.ParseKey(text); err == nil {
			t.Errorf("parseKey(%q) = %v, want an error", text, key)
		}
	}
}

// The text of a parsed key parses to the same key.
func FuzzParseKey(f *testing.F) {
	for _, s := range []string{"10.0.0.1:80", "udp [2001:db8::1]:53", "fwmark 7 inet6", "fwmark 7"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		key, err := settings.ParseKey(text)
		if err != nil {
			return
		}
		if again, err := settings.ParseKey(key.String()); err != nil || again != key {
			t.Errorf("parseKey(%q) = %v, which reads as %v, %v", text, key, again, err)
		}
	})
}
