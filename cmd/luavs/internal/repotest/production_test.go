package repotest

import (
	"os"
	"os/exec"
	"testing"

	"luavs/checks/servertest"
	"luavs/cmd/luavs/internal/hosttest"
	"luavs/docs"
)

// TestExtendedProductionStepsWorkAsThePageSays runs the commands of "Start from the production example" on five machines.
func TestExtendedProductionStepsWorkAsThePageSays(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "make", "nginx", "openssh-server", "sudo", "systemd")
	servertest.AsRoot(t)
	const guide, permissions = "how-to/deploy.md", "reference/permissions.md"
	run := exec.CommandContext(t.Context(), "../../../../ipvs/testdata/kernelexec", "unshare", "--mount", "--net", "bash", "testdata/production.sh")
	run.Env = append(os.Environ(),
		"MACHINE="+hosttest.MachineScript,
		"PACKAGE="+makePackage(t, "deb"),
		"STEP_COPY="+docs.Snippet(t, guide, "production-copy"),
		"STEP_SSH_DIRECTOR="+docs.Snippet(t, permissions, "ssh-director"),
		"STEP_SSH_SERVER="+docs.Snippet(t, permissions, "ssh-server"),
		"STEP_DIRECTOR="+docs.Snippet(t, guide, "production-director"),
		"STEP_VERIFY="+docs.Snippet(t, guide, "production-verify"),
		"STEP_WITNESS="+docs.Snippet(t, guide, "production-witness"),
		"LUAVS_KERNEL_TIMEOUT=900",
	)
	out, err := run.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
