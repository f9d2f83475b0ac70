package cli

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"luavs/checks/servertest"
)

func TestCheckWarnsOfUnreadableFilesAndOpenSecrets(t *testing.T) {
	servertest.AsRoot(t)
	const setUp = `
cat >p.lua <<END
require "private"
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "$PWD/root.secret" }
for _, name in ipairs { "open", "group", "closed/inner" } do
  notify.webhook { url = "https://127.0.0.1:1", bearer_file = "$PWD/" .. name .. ".secret" }
end
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
END
mkdir -m 700 closed; mkdir -m 711 unlisted; touch private.lua
for name in root open group closed/inner; do printf %032d 0 >$name.secret; done
chmod 755 .; chmod 644 p.lua open.secret closed/inner.secret; chmod 600 private.lua root.secret
chmod 640 group.secret; chgrp daemon group.secret`
	// Only root may enter the parent of t.TempDir.
	dir, err := os.MkdirTemp("/tmp", "luavs")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	t.Chdir(dir)
	if out, err := exec.CommandContext(t.Context(), "sh", "-euc", setUp).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	var out strings.Builder
	words := []string{"check", "--allow-files", dir, "--allow-files", dir + "/unlisted", "p.lua"}
	code := Main(words, Env{Out: &out, Err: &out, DaemonUser: "daemon"})

	if code != ExitOK {
		t.Errorf("exit code %d, want only warnings:\n%s", code, &out)
	}
	for warning, want := range map[string]string{
		"cannot read": "closed/inner.secret private.lua root.secret unlisted",
		"secret in":   "open.secret",
	} {
		var named []string
		for _, match := range regexp.MustCompile(warning+" "+dir+`/(\S+);`).FindAllStringSubmatch(out.String(), -1) {
			named = append(named, match[1])
		}
		if got := strings.Join(named, " "); got != want {
			t.Errorf("%q is said of %q, want %q:\n%s", warning, got, want, &out)
		}
	}
}
