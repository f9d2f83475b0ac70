package state

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine"
)

// stateFile returns the state file of a directory.
func stateFile(t *testing.T, dir string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, fileName))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// The store saves what it is given. So this state is that of 45d910f, which saved secrets.
func TestSecretsOf45d910fLeaveTheStateFile(t *testing.T) {
	const old = `tcp port=6379 send="AUTH hunter2" expect=+OK`
	dir := t.TempDir()
	s := open(t, dir)
	s.Keep(vip(1), &engine.Kept{
		Policy: "a.lua",
		Servers: []engine.KeptServer{{Addr: netip.MustParseAddrPort("192.168.0.1:80"),
			Checks: []engine.KeptCheck{{ID: old, Streak: 1}}}},
		Added: []engine.Added{{Origin: "http http://10.0.0.1/?token=hunter2",
			Member: engine.Member{Addr: netip.MustParseAddrPort("192.168.0.2:80")}}},
	})
	s.sync()
	s.end()
	if !bytes.Contains(stateFile(t, dir), []byte("hunter2")) {
		t.Fatal("the old file has no secret")
	}
	s = open(t, dir)
	k := s.Recall()[vip(1)]
	s.end()
	if bytes.Contains(stateFile(t, dir), []byte("hunter2")) {
		t.Error("the state file has the secret")
	}
	if got := k.Servers[0].Checks[0]; !strings.HasPrefix(got.ID, "tcp port=6379 send=hidden:") || got.Streak != 1 {
		t.Errorf("the check is %+v", got)
	}
	if got := k.Added[0].Origin; !strings.HasPrefix(got, "http http://10.0.0.1/?token=hidden:") {
		t.Errorf("the source is %s", got)
	}
}

func TestPasswordsInPoliciesCannotBeReadInTheStateFile(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	if err := s.KeepVersion("a.lua", &Version{Text: []byte("hunter2")}); err != nil {
		t.Fatal(err)
	}
	s.sync()
	s.end()
	for _, text := range []string{"hunter2", "aHVudGVyMg"} { // as it is, and as base64
		if bytes.Contains(stateFile(t, dir), []byte(text)) {
			t.Errorf("the state file has %s", text)
		}
	}
	if info, err := os.Stat(filepath.Join(dir, "key")); err != nil || info.Mode() != 0o600 {
		t.Errorf("the key: %v, %v; want mode 0600", info, err)
	}
	s = open(t, dir)
	if got := s.RecallVersions()["a.lua"]; string(got.Text) != "hunter2" {
		t.Errorf("after a restart: %q", got.Text)
	}
	s.end()
	if err := os.Remove(filepath.Join(dir, "key")); err != nil {
		t.Fatal(err)
	}
	s = open(t, dir)
	if got := s.RecallVersions(); len(got) > 0 || !strings.Contains(s.log.String(), "saved with another key") {
		t.Errorf("without the key: %v, logged %s", got, s.log)
	}
}
