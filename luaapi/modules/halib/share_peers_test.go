package halib

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadPeers(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("x", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	for flags, want := range map[string]string{
		"peers=10.0.0.2,10.0.0.3:9000":                     "[10.0.0.2:8849 10.0.0.3:9000]",
		"peers=fd00::2 peers=[fd00::3]:9000":               "[[fd00::2]:8849 [fd00::3]:9000]",
		"peers=10.0.0.3":                                   "including this one",
		"peers=10.0.0.2,lb2":                               `got "lb2"`,
		"peers=10.0.0.2,0.0.0.0":                           `got "0.0.0.0"`,
		"peers=10.0.0.2,10.0.0.3:0":                        `got "10.0.0.3:0"`,
		"peers=10.0.0.2,10.0.0.2:8849":                     "listed twice",
		"peers=10.0.0.2,fd00::3":                           "one family",
		"peers=10.0.0.2,10.0.0.3 observers=2":              "has no effect with peers",
		"peers=10.0.0.2,10.0.0.3 etcd=https://10.0.0.5":    "has no effect with peers",
		"peers=10.0.0.2,10.0.0.3 secret_file=secret":       "want the absolute path",
		"peers=10.0.0.2,10.0.0.3 secret_file=/nonexistent": "/nonexistent",
	} {
		spec, err := ReadShareFlags(append([]string{"secret_file=" + secret}, strings.Fields(flags)...))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(spec.Peers)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", flags, got, want)
		}
	}
}
