package hosttest

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// MachineScript is the text of machine.sh, which boots systemd in a container. A test that needs several machines runs
// it with sh -c, as its header describes. All others call [UnderSystemd].
//
//go:embed machine.sh
var MachineScript string

// UnderSystemd runs the bash script steps as root, on a machine with systemd and a network of its own, and returns
// the script's output. The test fails if any of the steps does.
//
// Each entry of files is a name in the script's directory, and the path of the file to copy there. The optional
// launcher is a command, such as kernelexec, under which the machine runs.
func UnderSystemd(t *testing.T, steps string, files map[string]string, launcher ...string) string {
	t.Helper()
	return runMachine(t, steps, files, slices.Concat(launcher, []string{"unshare", "--mount", "--net"}))
}

// UnderSystemdInThisNetwork is [UnderSystemd] for a kernel test, whose network namespace the machine shares.
func UnderSystemdInThisNetwork(t *testing.T, steps string, files map[string]string) string {
	t.Helper()
	return runMachine(t, steps, files, []string{"unshare", "--mount"})
}

// runMachine runs [MachineScript] under the command unshare, which must give it a mount namespace of its own.
func runMachine(t *testing.T, steps string, files map[string]string, unshare []string) string {
	t.Helper()
	dir := t.TempDir()
	if err := writeInputs(dir, steps, files); err != nil {
		t.Fatalf("prepare the files of the machine: %v", err)
	}
	command := slices.Concat(unshare, []string{"sh", "-c", MachineScript, "machine.sh", dir})
	output, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("run the steps under systemd: %v\n%s", err, output)
	}
	return string(output)
}

// writeInputs fills the directory that machine.sh takes. The copies are executable, because some are programs.
func writeInputs(dir, steps string, files map[string]string) error {
	for name, source := range files {
		content, err := os.ReadFile(source)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o755); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "steps"), []byte(steps), 0o600)
}
