package luaapi

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/ipvs"
	"luavs/luaapi/scripttest"
)

func TestHintsAtChecks(t *testing.T) {
	dir := t.TempDir()
	for name, mode := range map[string]os.FileMode{"plain": 0o644, "bare": 0o755} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("exit 0\n"), mode); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		item, hint string
		tracks     int
	}{
		{`check.tcp { port = 80, every = 2000 }`, `line 1: every = 2000 is in seconds, which makes 33m20s; write "2000ms" or "33m20s"`, 1},
		{`check.tcp { port = 80, every = "2000s", timeout = 60 }`, "", 1},
		{`check.exec { "true" }, optional = true`, "", 1},
		{`check.exec { "[[" }`, "this check cannot run on this machine: exec [[: file does not exist", 1},
		{`check.exec { "DIR/none" }, optional = true`, "does not track this optional check", 0},
		{`check.exec { "DIR/plain" }, optional = true`, "chmod +x", 0},
		{`check.exec { "DIR/bare" }, optional = true`, "#!/bin/sh", 1},
	} {
		src := `vrrp "web" { interface = "eth0", id = 1, addresses = "203.0.113.1", track = { { ` + strings.ReplaceAll(tt.item, "DIR", dir) + ` } } }`
		p, err := Load(t.Context(), "web.lua", []byte(src), Options{Kernel: ipvs.NewMemory(), Log: quiet, Allow: scripttest.Everything})
		if err != nil {
			t.Fatal(err)
		}
		hints, tracks := strings.Join(p.Hints(), "\n"), len(p.Config().Tracks)
		if !strings.Contains(hints, tt.hint) || tt.hint == "" && hints != "" || tracks != tt.tracks {
			t.Errorf("%s: got %d tracks, and the hints %q", tt.item, tracks, hints)
		}
		p.Close(t.Context())
	}
}

func TestHintsAtVirtualServers(t *testing.T) {
	const listed = `servers_from = source.dns { name = "web.example.org", port = 80 }, `
	const missing = `MISC_CHECK { misc_path "/no/such/check", optional = true }`
	for _, tt := range []struct {
		fields, server, hint string
		checks               int
	}{
		{"slow_start = 30000", "", `slow_start = 30000 is in seconds, which makes 8h20m0s; write "30000ms"`, 0},
		{"slow_start = 600", "", "", 0},
		{listed, "TCP_CHECK {}", "the servers of servers_from have no health check", 1},
		{listed + "check = check.tcp {}", "TCP_CHECK {}", "", 1},
		{listed + "weight (10)", "", "weight 10 does not apply to the servers of servers_from", 0},
		{"alpha", missing, "this optional check is left out", 0},
		{"alpha", `MISC_CHECK { misc_path "true", optional = true }`, "", 1},
	} {
		src := `require "keepalived" virtual_server "10.0.0.1 80" { real_server "192.168.0.1 80" { ` + tt.server + ` }, ` + tt.fields + ` }`
		p, err := Load(t.Context(), "web.lua", []byte(src), Options{Kernel: ipvs.NewMemory(), Log: quiet, Allow: scripttest.Everything})
		if err != nil {
			t.Error(err)
			continue
		}
		hints, checks := strings.Join(p.Hints(), "\n"), len(p.Config().Services[0].Servers[0].Checks)
		if !strings.Contains(hints, tt.hint) || tt.hint == "" && hints != "" || checks != tt.checks {
			t.Errorf("%s: got %d checks, and the hints %q", src, checks, hints)
		}
		p.Close(t.Context())
	}
}
