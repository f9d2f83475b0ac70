package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"luavs/cmd/luavs/daemon"
)

// checkUpgradeCommand is for the script of the package, so the help does not list it. Its operand is a process ID.
const checkUpgradeCommand = "check-upgrade"

// checkUpgrade is luavs check with the flags, policies and variables of a running daemon, wherever systemd has got
// those from. It prints the daemon's data plane, which decides how the daemon is replaced.
func checkUpgrade(pid string, env Env) error {
	process := filepath.Join("/proc", pid)
	// A sandbox may hide the directory. That matters only for relative paths, which the check then reports.
	dir, _ := os.Readlink(filepath.Join(process, "cwd"))
	os.Chdir(dir)

	words, paths, err := readCommandLine(process)
	if err != nil {
		return fmt.Errorf("the flags of process %s: %v", pid, err) // not wrapped: the command line is right
	}
	o := &checkOptions{}
	check := o.command()
	flags, err := sharedFlags(check, words)
	if err != nil {
		return err
	}
	if _, err := check.parse(flags); err != nil {
		return err
	}

	// A proxy passes its flags on. Any other daemon is restarted, and then gets the changes of the file too.
	dataplane := o.dataplane
	if dataplane != daemon.Proxy {
		o = &checkOptions{}
		if _, err := o.command().read(slices.Concat(flags, paths), env.DaemonFlagsFile); err != nil {
			return err
		}
	}
	if err := copyVariables(process, o.allowed.Env); err != nil {
		return err
	}
	fmt.Fprintln(env.Out, dataplane)
	env.Out = io.Discard
	return o.run(paths, env)
}

// readCommandLine returns the words after "luavs run", and the policies among them. It fails if this version would
// refuse them.
func readCommandLine(process string) (words, paths []string, err error) {
	args, err := readStrings(filepath.Join(process, "cmdline"))
	if err != nil {
		return nil, nil, err
	}
	run := runCommand()
	start := slices.Index(args, run.name)
	if start < 0 {
		return nil, nil, fmt.Errorf("%q is not luavs run", args)
	}
	words = args[start+1:]
	paths, err = run.read(words, "")
	return words, paths, err
}

// copyVariables gives this process some of the environment variables of another.
func copyVariables(process string, variables []string) error {
	environment, err := readStrings(filepath.Join(process, "environ"))
	if err != nil {
		return err
	}
	for _, assignment := range environment {
		name, value, _ := strings.Cut(assignment, "=")
		if slices.Contains(variables, name) {
			os.Setenv(name, value)
		}
	}
	return nil
}

// readStrings reads a file of /proc in which each string ends with a zero byte.
func readStrings(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00"), err
}
