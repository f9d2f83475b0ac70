//go:build kernel

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// inGuest reports whether the test runs in a guest of User Mode Linux, which tests need that set the
// clock or unload modules. Elsewhere, inGuest runs the test in such a guest, and then returns false.
func inGuest(t *testing.T) bool {
	t.Helper()
	cpu, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(cpu), "User Mode Linux") {
		return true
	}
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	kernelexec, err := filepath.Abs("../../../../ipvs/testdata/kernelexec")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(kernelexec, binary, "-test.run", "^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), "LUAVS_KERNEL=uml")
	out, err := cmd.CombinedOutput()
	t.Logf("in a guest:\n%s", out)
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Errorf("in a guest: %v", err)
	}
	return false
}

// unloadIPVS is a shell command that unloads IPVS, with the modules that depend on it and that earlier tests may have
// loaded in this guest: schedulers, helpers and the match of iptables.
const unloadIPVS = `ipvsadm -C && modprobe -r $(grep -oE '^(ip_vs[a-z_]*|xt_ipvs)' /proc/modules)`
