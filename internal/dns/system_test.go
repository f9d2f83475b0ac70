package dns

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
)

func TestResolvConf(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"servers", "# comment\nnameserver 192.0.2.53\nnameserver fe80::1%eth0\nnameserver nonsense\nnameserver\n; nameserver 192.0.2.54\nsearch .\n",
			"[192.0.2.53:53 [fe80::1%eth0]:53] [] 1"},
		{"the last of domain and search", "domain a.example\nsearch b.example c.example\n", "[] [b.example c.example] 1"},
		{"dots around a domain", "search .a.example b.example. ..\n", "[] [a.example b.example] 1"},
		{"a leading dot in domain", "domain .a.example\n", "[] [a.example] 1"},
		{"lines without a domain", "search a.example\nsearch \ndomain\r\noptions ndots:2\n", "[] [a.example] 2"},
		{"options", "search .\noptions rotate ndots:3\n", "[] [] 3"},
		{"invalid options", "search .\noptions ndots:x\noptions ndots:99\n", "[] [] 15"},
	} {
		r, err := parseResolvConf(tt.text)
		if got := fmt.Sprint(r.Servers, r.Search, r.Dots); got != tt.want || err != nil {
			t.Errorf("%s: got %s, %v, want %s", tt.name, got, err, tt.want)
		}
	}
}

func TestHosts(t *testing.T) {
	const text = "127.0.0.1 localhost lo # loopback\n::1 localhost\n192.0.2.1\nnonsense www\n#192.0.2.3 www\n192.0.2.2\tWWW.example www\n"
	for name, want := range map[string]string{
		"localhost": "[127.0.0.1 ::1]", "LO.": "[127.0.0.1]", "www.example.": "[192.0.2.2]", "www": "[192.0.2.2]", "loopback": "[]", "": "[]",
	} {
		if got := fmt.Sprint(addressesIn(text, name)); got != want {
			t.Errorf("%q: got %s, want %s", name, got, want)
		}
	}
	if got := namesIn(text, netip.MustParseAddr("::ffff:192.0.2.2")); !slices.Equal(got, []string{"WWW.example", "www"}) {
		t.Errorf("got %q", got)
	}
}

func TestHostsOfThisMachine(t *testing.T) {
	all, err := Hosts("localhost")
	if err != nil || !slices.Contains(all, netip.MustParseAddr("127.0.0.1")) {
		t.Errorf("localhost is %v, %v", all, err)
	}
	names, err := HostNames(netip.MustParseAddr("127.0.0.1"))
	if err != nil || !slices.Contains(names, "localhost") {
		t.Errorf("127.0.0.1 is %q, %v", names, err)
	}
}

// FuzzSystemFiles checks that every text can be parsed.
func FuzzSystemFiles(f *testing.F) {
	f.Add("nameserver 192.0.2.53\noptions ndots:2\n")
	f.Add("127.0.0.1 localhost\n")
	f.Fuzz(func(t *testing.T, text string) {
		if r, _ := parseResolvConf(text); r.Dots < 0 || r.Dots > 15 {
			t.Errorf("%d dots", r.Dots)
		}
		for _, ip := range addressesIn(text, "localhost") {
			if len(namesIn(text, ip)) == 0 {
				t.Errorf("%v has no name", ip)
			}
		}
	})
}
