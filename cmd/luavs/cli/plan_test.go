package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine/config"
	"luavs/internal/testkit/checktest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

func TestPreviewReplaces(t *testing.T) {
	t.Chdir(t.TempDir())
	here, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		path, file, policy string
		want               bool
	}{
		{"web.lua", "web.lua", "web.lua", true},
		{"web.lua", "web.lua", "/etc/luavs/web.lua", true},
		{"/tmp/web.lua", "/tmp/web.lua", "/etc/luavs/web.lua", true},
		{"web.lua", "web.lua", "/etc/luavs/api.lua", false},
		{"/etc/luavs", "/etc/luavs/api.lua", "/etc/luavs/web.lua", true},
		{"/etc/luavs/", "/etc/luavs/api.lua", "/etc/luavs/web.lua", true},
		{".", "api.lua", here + "/web.lua", true},
		{".", "api.lua", "web.lua", true},
		{"/etc/luavs", "/etc/luavs/api.lua", "/etc/luavs/more/web.lua", false},
		{"/etc", "/etc/api.lua", "/etc/luavs/web.lua", false},
	} {
		p := preview{paths: []string{tt.path}}
		if got := p.replaces(tt.policy, []config.Config{{Name: tt.file}}); got != tt.want {
			t.Errorf("luavs plan %s, with %s in it, replaces the policy %s: %v", tt.path, tt.file, tt.policy, got)
		}
	}
}

func TestTheFirstPlanBeginsWithItsChanges(t *testing.T) {
	t.Chdir(t.TempDir())
	checktest.Write(t, "web.lua", []byte(`virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" {} }`))
	var screen strings.Builder
	env := Env{Out: &screen, Err: &screen}
	env.OpenKernel = func() (host.Kernel, func() error, error) { return ipvs.NewMemory(), func() error { return nil }, nil }

	code := Main([]string{"plan", "--listen", "absent.sock", "web.lua"}, env)

	lines := strings.Split(strings.TrimSpace(screen.String()), "\n")
	last := lines[len(lines)-1]
	if code != ExitOK || !strings.HasPrefix(lines[0], "+ ") || !strings.HasPrefix(last, "note: ") || len(last) > 80 {
		t.Errorf("got exit code %d and this, want the changes and then a short note:\n%s", code, &screen)
	}
}
