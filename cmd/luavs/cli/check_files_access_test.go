package cli

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/internal/testkit/servertest"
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
	dir := publicDir(t)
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

func TestAFileIsSecretIfAnyOfItsUsesIs(t *testing.T) {
	flags := &cluster.Spec{}
	flags.TLS.Files.RootCAs = "/roots.pem"
	flags.TLS.Files.Certificate = "/with-key.pem"

	got := neededFiles([]string{"/site.lua"}, nil, flags)

	want := fileSet{"/site.lua": false, "/roots.pem": false, "/with-key.pem": true}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOnlyASecretThatOthersCanReachGetsAWarning(t *testing.T) {
	dir := publicDir(t)
	path := filepath.Join(dir, "file")
	for _, tt := range []struct {
		dirMode, fileMode os.FileMode
		isSecret, want    bool
	}{
		{dirMode: 0o711, fileMode: 0o604, isSecret: true, want: true},
		{dirMode: 0o711, fileMode: 0o602, isSecret: true, want: true},
		{dirMode: 0o711, fileMode: 0o660, isSecret: true},
		{dirMode: 0o770, fileMode: 0o666, isSecret: true},
		{dirMode: 0o711, fileMode: 0o666},
	} {
		err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chmod(path, tt.fileMode), os.Chmod(dir, tt.dirMode))
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder

		warnOfAccess(&out, nil, fileSet{path: tt.isSecret})

		if got := strings.Contains(out.String(), "chmod o-rw"); got != tt.want {
			t.Errorf("%v in %v: got %q, want a warning: %v", tt.fileMode, tt.dirMode, &out, tt.want)
		}
	}
}

// publicDir returns a temporary directory whose parent every user may enter, unlike that of t.TempDir.
func publicDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "luavs")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}
