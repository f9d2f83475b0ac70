package repo

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// TestExtendedInstallAndUninstall runs make install and make uninstall into a directory of its own, with the programs
// of a fresh Debian and without the network.
func TestExtendedInstallAndUninstall(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "dpkg", "make", "busybox-static", "ipvsadm", "curl")
	dir, path := t.TempDir(), hosttest.FreshDebian(t)
	if out, err := exec.CommandContext(t.Context(), "go", "mod", "download").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	installing := func(target string) []string {
		cmd := exec.CommandContext(t.Context(), "make", "-C", "../../../..", target, "PREFIX=/opt/lb", "DESTDIR="+dir)
		cmd.Env = append(os.Environ(), "PATH="+path, "GOPROXY=off")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return filesBelow(t, dir)
	}
	files := installing("install")
	for _, name := range []string{
		"etc/default/luavs", "opt/lb/bin/luavs", "opt/lb/lib/systemd/system/luavs.service", "opt/lb/share/doc/luavs/docs/how-to/deploy.md",
		"opt/lb/share/doc/luavs/docs/openapi.yaml", "opt/lb/share/doc/luavs/SECURITY.md", "opt/lb/lib/modprobe.d/+luavs.conf",
		"opt/lb/share/man/man5/luavs.5", "opt/lb/share/man/man8/luavs.8", "opt/lb/lib/modules-load.d/luavs.conf", "opt/lb/lib/sysctl.d/00-luavs.conf",
		"opt/lb/share/bash-completion/completions/luavs", "opt/lb/share/zsh/site-functions/_luavs", "opt/lb/share/fish/vendor_completions.d/luavs.fish",
	} {
		if !slices.Contains(files, name) {
			t.Errorf("%s is not installed", name)
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, "opt/lb/lib/systemd/system/luavs.service"))
	if err != nil || !strings.Contains(string(text), "\nExecStart=/opt/lb/bin/luavs run ") {
		t.Errorf("%v\n%s", err, text)
	}
	policy := filepath.Join(dir, "opt/lb/share/doc/luavs/examples/web-nat/policy.lua")
	if out, err := exec.CommandContext(t.Context(), filepath.Join(dir, "opt/lb/bin/luavs"), "check", policy).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}

	checkManual(t, filepath.Join(dir, "opt/lb/share/man/man8/luavs.8"))

	// Flags that an administrator has written stay, at an upgrade and at the end.
	flags := filepath.Join(dir, "etc/default/luavs")
	if err := os.WriteFile(flags, []byte("LUAVS_FLAGS=--log-level=debug\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	installing("install")
	if left := installing("uninstall"); !slices.Equal(left, []string{"etc/default/luavs"}) {
		t.Errorf("left: %q", left)
	}
	if text, err := os.ReadFile(flags); err != nil || !strings.Contains(string(text), "debug") {
		t.Errorf("%v\n%s", err, text)
	}
}

// TestExtendedInstallChangesNothingWithoutATool has a Go that builds LuaVS, but lacks the module for man pages.
func TestExtendedInstallChangesNothingWithoutATool(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make")
	dir, tools := t.TempDir(), t.TempDir()
	const offline = `#!/bin/sh
[ "$1" != tool ] || { echo "module lookup disabled" >&2; exit 1; }
PATH=${PATH#*:}
exec go "$@"
`
	if err := os.WriteFile(filepath.Join(tools, "go"), []byte(offline), 0o700); err != nil {
		t.Fatal(err)
	}
	path := tools + ":" + os.Getenv("PATH")
	out, err := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "install", "PATH="+path, "DESTDIR="+dir).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "module lookup disabled") {
		t.Errorf("%v\n%s", err, out)
	}
	if created, err := os.ReadDir(dir); err != nil || len(created) > 0 {
		t.Errorf("created %v, %v", created, err)
	}
}

// TestInstallWithoutGo checks that make install says what to do where there is no Go.
func TestInstallWithoutGo(t *testing.T) {
	servertest.Installed(t, "make")
	tools := t.TempDir()
	for _, name := range []string{"sh", "sed"} {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(path, filepath.Join(tools, name)); err != nil {
			t.Fatal(err)
		}
	}
	out, err := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "install", "PATH="+tools, "DESTDIR="+t.TempDir()).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "On Debian and Ubuntu, as root: make go.") {
		t.Errorf("%v\n%s", err, out)
	}
}

// checkManual checks that a manual page has every command and every flag of the program.
func checkManual(t *testing.T, page string) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	manual := strings.ReplaceAll(string(text), `\`, "")
	reference, err := os.ReadFile("../../../../docs/reference/commands.md") // generated from the commands
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range regexp.MustCompile(`luavs [a-z]+|--[a-z][a-z-]+`).FindAllString(string(reference), -1) {
		if !strings.Contains(manual, name) {
			t.Errorf("the manual lacks %s", name)
		}
	}
}

// filesBelow returns the files below a directory, relative to it.
func filesBelow(t *testing.T, dir string) (files []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
