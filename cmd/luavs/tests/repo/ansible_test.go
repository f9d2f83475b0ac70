package repo

import (
	"os"
	"os/exec"
	"testing"

	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

const ansibleExample = "../../../../examples/ansible"

func TestExtendedAnsibleLint(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "ansible-lint")
	dir := t.TempDir() // The linter writes a cache.
	err := os.CopyFS(dir, os.DirFS(ansibleExample))
	if err != nil {
		t.Fatal(err)
	}
	output(t, "env", "--chdir", dir, "LC_ALL=C.UTF-8", "XDG_CACHE_HOME="+t.TempDir(),
		"ansible-lint", "--offline", "--strict", "--profile", "production", "site.yml", "deploy.yml", "roles/luavs")
}

// TestExtendedAnsible runs the playbooks on machines with systemd. Ansible is slow in User Mode Linux, so only what
// depends on IPVS and VRRP runs there, and the rest uses the proxy.
func TestExtendedAnsible(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "ansible-core", "busybox-static", "make", "systemd")
	servertest.AsRoot(t)
	t.Parallel()
	env := append(os.Environ(),
		"EXAMPLE="+ansibleExample,
		"MACHINE="+hosttest.MachineScript,
		"PACKAGE="+makePackage(t, "deb"),
		"NEWER="+makePackage(t, "deb", "VERSION=99.0.0"),
		"LUAVS_KERNEL_TIMEOUT=3000",
	)
	launchers := map[string]string{"changes": "env", "proxies": "env", "upgrade": "../../../../ipvs/testdata/kernelexec"}
	for script, launcher := range launchers {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			run := exec.CommandContext(t.Context(), launcher, "unshare", "--mount", "--net", "bash", "testdata/ansible/"+script+".sh")
			run.Env = env
			out, err := run.CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
		})
	}
}
