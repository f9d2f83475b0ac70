package source

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
	"luavs/ipvs"
)

func TestFile(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"web.json": `["192.168.0.1:80"]`, "web.yaml": "- 192.168.0.1:80\n", "web.yml": "- 192.168.0.2:80\n", "list": `[]`, "bad.json": "{", "large.json": strings.Repeat(" ", maxSize+1),
	} {
		write(t, filepath.Join(dir, name), text)
	}
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe.json"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"web.json": "192.168.0.1:80*1", "web.yaml": "192.168.0.1:80*1", "web.yml": "192.168.0.2:80*1", "list": "",
		"bad.json": "! not valid JSON", "gone.json": "! no such file or directory",
		"large.json": "! larger than 2097152 bytes", "pipe.json": "! not a regular file", ".": "! not a regular file",
	} {
		t.Run(name, func(t *testing.T) { listed(t, File{filepath.Join(dir, name)}, want) })
	}
}

// TestFileChanges changes a list in all ways in which editors and configuration management replace
// files. The engine must notice each change at once, and not after the interval of an hour.
func TestFileChanges(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "now", "web.json")
	for _, version := range []string{"v1", "v2", "v3"} {
		if err := os.Mkdir(filepath.Join(dir, version), 0o755); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, version, "web.json"), `["192.168.0.`+version[1:]+`:80"]`)
	}
	link := func(version string) {
		if err := errors.Join(os.Symlink(version, filepath.Join(dir, "next")), os.Rename(filepath.Join(dir, "next"), filepath.Join(dir, "now"))); err != nil {
			t.Fatal(err)
		}
	}
	link("v1")
	kernel := ipvs.NewMemory()
	holds := func(what, server string) {
		t.Helper()
		servertest.Await(t, func() error {
			return servertest.Want(strings.Contains(kernel.String(), "-r "+server+" "), "%s: the kernel lacks %s:\n%s", what, server, kernel)
		})
	}
	key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
	runService(t, kernel, engine.Service{
		Name: "web", Spec: ipvs.Service{ServiceKey: key, Scheduler: "wlc"},
		Sources: []engine.Discovery{{ID: "file", Source: File{path}, Every: time.Hour, Timeout: time.Minute}},
	})
	holds("at first", "192.168.0.1:80")
	link("v2")
	holds("after a link was swapped", "192.168.0.2:80")
	write(t, filepath.Join(dir, "v2", "new"), `["192.168.0.4:80"]`)
	if err := os.Rename(filepath.Join(dir, "v2", "new"), filepath.Join(dir, "v2", "web.json")); err != nil {
		t.Fatal(err)
	}
	holds("after another file took its place", "192.168.0.4:80")
	write(t, path, `["192.168.0.5:80"]`)
	holds("after it was written in place", "192.168.0.5:80")
	link("v3")
	write(t, filepath.Join(dir, "v3", "web.json"), `["192.168.0.6:80"]`)
	holds("after both", "192.168.0.6:80")
}

// runService runs an engine with a service until the test ends.
func runService(t *testing.T, kernel *ipvs.Memory, s engine.Service) {
	t.Helper()
	e := engine.New(kernel, slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		<-ended
	})
	if err := e.Load(ctx, engine.Config{Name: "web.lua", Services: []engine.Service{s}}); err != nil {
		t.Fatal(err)
	}
}
