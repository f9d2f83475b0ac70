package cli

import (
	"os"
	"os/user"
	"strings"
	"testing"
	"testing/fstest"
)

// TestExecUser checks that root starts programs as nobody, unless --exec-user names another user. Other
// users start them as themselves.
func TestExecUser(t *testing.T) {
	self, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	byDefault := self.Username
	if os.Geteuid() == 0 {
		byDefault = nobody
	}
	for _, tt := range []struct{ flags, want string }{
		{"--allow-exec", byDefault},
		{"--allow-exec --exec-user " + self.Username, self.Username},
	} {
		var out, failed strings.Builder
		args := append([]string{"exec", "--dataplane", "memory"}, strings.Fields(tt.flags)...)
		code := Main(append(args, "-e", `print(exec.run { "id", "-un" }.stdout)`), Env{Out: &out, Err: &failed})
		if got := strings.TrimSpace(out.String()); code != ExitOK || got != tt.want {
			t.Errorf("%s: programs run as %q, want %q; code %d, %s", tt.flags, got, tt.want, code, failed.String())
		}
	}
}

func TestAllowExecWithASpace(t *testing.T) {
	t.Chdir(t.TempDir())
	err := os.CopyFS(".", fstest.MapFS{
		"scripts/probe":    {},
		"policies/web.lua": {},
		"flags":            {Data: []byte(`LUAVS_FLAGS="--allow-exec scripts"`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	for line, wantRefusal := range map[string]bool{
		"run --allow-exec scripts policies":          true,
		"run policies -allow-exec scripts":           true,
		"run --allow-exec /not/mounted/yet policies": true,
		"check policies":                             true, // because of the daemon's flags
		"run --allow-exec=/scripts policies":         false,
		"run --allow-exec policies other.lua":        false,
		"run --allow-exec /missing.lua policies":     false,
		"run --allow-exec scripts":                   false,
	} {
		words := strings.Fields(line)
		c, _ := findCommand(words[0])
		_, err := c.read(words[1:], "flags")
		if (err != nil) != wantRefusal || wantRefusal && !strings.Contains(err.Error(), "write --allow-exec=") {
			t.Errorf("%s: got %v, want a refusal with advice: %v", line, err, wantRefusal)
		}
	}
}
