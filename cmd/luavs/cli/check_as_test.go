package cli

import (
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

func TestCheckAsUsesTheFilesAtTheDestination(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("etc", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"etc/web.lua":      "the installed version is not read",
		"etc/servers.json": `["192.168.0.1:80"]`,
		"valid":            `virtual_server "10.0.0.1:80" { real_server(data.load("servers.json")[1]) {} }`,
		"invalid":          `virtual_server "10.0.0.1:80" { schedulr = "rr" }`,
		"empty":            "\n",
	} {
		checktest.Write(t, name, []byte(text))
	}

	for _, tt := range []struct {
		args    string
		code    int
		mention string
	}{
		{"valid", ExitFailed, "servers.json"},
		{"--as etc/web.lua valid", ExitOK, "etc/web.lua: ok"},
		{"--as etc/new.lua valid", ExitOK, "etc/new.lua: ok"},
		{"--as etc/web.lua invalid", ExitFailed, "etc/web.lua:1"},
		{"--as etc/web.lua empty", ExitFailed, "etc/web.lua"},
		{"--as etc/web.lua absent", ExitFailed, "absent"},
		{"--as etc/web.lua etc", ExitFailed, "etc"},
		{"--as etc valid", ExitUsage, "--as"},
		{"--as etc/web.lua valid invalid", ExitUsage, "--as"},
	} {
		var screen strings.Builder

		code := Main(strings.Fields("check "+tt.args), Env{Out: &screen, Err: &screen})

		if code != tt.code || !strings.Contains(screen.String(), tt.mention) {
			t.Errorf("%s: got exit code %d, want %d and %q in:\n%s", tt.args, code, tt.code, tt.mention, &screen)
		}
	}
}
