package repo

import (
	"os"
	"os/exec"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// TestExtendedProductionStepsWorkAsThePageSays runs the commands of "Start from the production example" on five machines.
func TestExtendedProductionStepsWorkAsThePageSays(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "make", "nginx", "openssh-server", "sudo", "systemd")
	const guide, permissions = "how-to/deploy.md", "reference/permissions.md"
	runOnMachines(t, "testdata/production.sh",
		"STEP_COPY="+doctest.Snippet(t, guide, "production-copy"),
		"STEP_SSH_DIRECTOR="+doctest.Snippet(t, permissions, "ssh-director"),
		"STEP_SSH_SERVER="+doctest.Snippet(t, permissions, "ssh-server"),
		"STEP_DIRECTOR="+doctest.Snippet(t, guide, "production-director"),
		"STEP_VERIFY="+doctest.Snippet(t, guide, "production-verify"),
		"STEP_WITNESS="+doctest.Snippet(t, guide, "production-witness"),
	)
}

// runOnMachines runs a script that uses testdata/machines.sh, on a kernel with IPVS. The script gets the variables, and
// the path of a Debian package in PACKAGE.
func runOnMachines(t *testing.T, script string, variables ...string) {
	t.Helper()
	servertest.AsRoot(t)
	t.Parallel() // The machines have a kernel or a network of their own.
	run := exec.CommandContext(t.Context(), "../../../../ipvs/testdata/kernelexec", "unshare", "--mount", "--net", "bash", script)
	run.Env = append(os.Environ(), "MACHINE="+hosttest.MachineScript, "PACKAGE="+makePackage(t, "deb"), "LUAVS_KERNEL_TIMEOUT=900")
	run.Env = append(run.Env, variables...)
	out, err := run.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
