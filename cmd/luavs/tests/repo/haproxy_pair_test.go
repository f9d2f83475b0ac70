package repo

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// TestAPairOfHAProxyMovesAsTheGuideSays follows docs/migration/haproxy.md to LuaVS and back, on two machines.
func TestAPairOfHAProxyMovesAsTheGuideSays(t *testing.T) {
	servertest.Installed(t, "haproxy", "keepalived", "nginx", "systemd")
	servertest.AsRoot(t)
	program := filepath.Join(t.TempDir(), "luavs")
	output(t, "go", "build", "-o", program, "luavs/cmd/luavs")
	block := func(marker string) string { return doctest.Snippet(t, "migration/haproxy.md", marker) }
	run := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "bash", "testdata/haproxy_pair.sh")
	run.Env = append(os.Environ(),
		"MACHINE="+hosttest.MachineScript,
		"PROGRAM="+program,
		"UNIT="+hosttest.UnitFile,
		"HAPROXY_CFG="+block("haproxy-cfg"),
		"KEEPALIVED_CONF="+block("keepalived-conf"),
		"STEP_IMPORT="+block("import"),
		"VRRP_POLICY="+block("vrrp"),
		"FLAGS="+block("flags"),
		"STEP_PLAN="+block("plan"),
		"STEP_SWITCH="+block("switch"),
		"STEP_FINISH="+block("finish"),
		"STEP_BACK="+block("back"),
	)
	out, err := run.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
