package store

import (
	"bytes"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine/model"
)

// Release 0.1.0 saved the settings of checks and the URLs of sources with their passwords. The store saves whatever it
// is given and only redacts when it opens a file, so the test can write such a file itself.
func TestSecretsThatAnOldReleaseSavedAreRedactedAtTheNextStart(t *testing.T) {
	const password = "hunter2"
	server := model.SavedServer{
		Addr:   netip.MustParseAddrPort("192.168.0.1:80"),
		Checks: []model.SavedCheck{{ID: `tcp port=6379 send="AUTH hunter2" expect=+OK`, Streak: 1}},
	}
	discovered := model.Added{
		Origin:        "http http://10.0.0.1/?token=hunter2",
		DynamicServer: model.DynamicServer{Addr: netip.MustParseAddrPort("192.168.0.2:80")},
	}
	dir := t.TempDir()
	s := open(t, dir)
	s.Save(vip(1), &model.SavedService{Policy: "a.lua", Servers: []model.SavedServer{server}, Added: []model.Added{discovered}})
	s.stop()
	if !bytes.Contains(readStateFile(t, dir), []byte(password)) {
		t.Fatal("the old file lacks the password, want it there for this test")
	}

	s = open(t, dir)
	service := s.Recall()[vip(1)]
	s.stop()

	if bytes.Contains(readStateFile(t, dir), []byte(password)) {
		t.Error("the state file still has the password, want it redacted")
	}
	check := service.Servers[0].Checks[0]
	if want := "tcp port=6379 send=hidden:"; !strings.HasPrefix(check.ID, want) {
		t.Errorf("got the check %q, want it to begin with %q", check.ID, want)
	}
	if check.Streak != 1 {
		t.Errorf("the check has the streak %d, want it unchanged at 1", check.Streak)
	}
	origin := service.Added[0].Origin
	if want := "http http://10.0.0.1/?token=hidden:"; !strings.HasPrefix(origin, want) {
		t.Errorf("got the source %q, want it to begin with %q", origin, want)
	}
}

// directoryWithPolicy returns a state directory that has the last good version of the policy a.lua.
func directoryWithPolicy(t *testing.T, source string) string {
	dir := t.TempDir()
	s := open(t, dir)
	must(t, s.SaveVersion("a.lua", &Version{Text: []byte(source)}))
	s.stop()
	return dir
}

func TestPoliciesAreEncryptedBecauseTheyMayContainPasswords(t *testing.T) {
	const password, asBase64 = "hunter2", "aHVudGVyMg"

	dir := directoryWithPolicy(t, password)

	for _, readable := range []string{password, asBase64} {
		if bytes.Contains(readStateFile(t, dir), []byte(readable)) {
			t.Errorf("the state file contains %q, want it encrypted", readable)
		}
	}
	key, err := os.Stat(filepath.Join(dir, "key"))
	must(t, err)
	if got := key.Mode(); got != 0o600 {
		t.Errorf("the key has the mode %v, want 0600", got)
	}
	version := open(t, dir).RecallVersions()["a.lua"]
	if got := string(version.Text); got != password {
		t.Errorf("after a restart: got the policy %q, want %q", got, password)
	}
}

func TestWithoutItsKeyASavedPolicyIsIgnored(t *testing.T) {
	dir := directoryWithPolicy(t, "source")
	must(t, os.Remove(filepath.Join(dir, "key")))

	s := open(t, dir)

	if got := s.RecallVersions(); len(got) > 0 {
		t.Errorf("got the versions %v, want none", got)
	}
	s.expectLogged("saved with another key")
}
