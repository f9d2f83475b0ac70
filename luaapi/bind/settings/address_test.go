package settings

import (
	"testing"
)

func FuzzAddress(f *testing.F) {
	for _, s := range []string{"10.0.0.1:80", "[2001:db8::1]:80", "web1:80", "10.0.0.1", "::1", "[::ffff:10.0.0.1]:80", "fe80::1%eth0", ":80", "10.0.0.1:"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		addr, err := ParseServer(text)
		switch {
		case err == nil && (!addr.IsValid() || addr.Addr().Is4In6() || addr.Addr().Zone() != ""):
			t.Errorf("ParseServer(%q) = %v", text, addr)
		case err == nil:
			if again, err := ParseServer(addr.String()); err != nil || again != addr {
				t.Errorf("%v reads back as %v, %v", addr, again, err)
			}
		}
	})
}
