package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// TestExtendedLocalPrivilegesWorkAsThePageSays follows "Privileges on the director" in docs/reference/permissions.md
// under the shipped unit, with the real systemd and polkit.
func TestExtendedLocalPrivilegesWorkAsThePageSays(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "dbus", "polkitd", "systemd")
	servertest.AsRoot(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"luavs": self, "luavs.service": hosttest.UnitFile, "steps.sh": "testdata/local_privileges.sh"}
	markers := map[string]string{
		"service.lua": "local-service-policy",
		"rule.sh":     "local-service-rule",
		"socket.lua":  "local-socket-policy",
		"group.sh":    "local-socket-group",
		"user.conf":   "program-user",
	}
	dir := t.TempDir()
	for name, marker := range markers {
		files[name] = filepath.Join(dir, name)
		checktest.Write(t, files[name], []byte(doctest.Snippet(t, "reference/permissions.md", marker)))
	}

	for _, user := range []string{"luavs", "luavs-programs"} {
		t.Run(user, func(t *testing.T) {
			hosttest.UnderSystemd(t, "user="+user+"; . ./steps.sh", files)
		})
	}
}
