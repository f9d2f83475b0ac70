package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"luavs/cmd/luavs/daemon"
)

// checkUpgradeCommand is for the script of the package, so the help does not list it. Its operand is a process ID.
const checkUpgradeCommand = "check-upgrade"

// checkUpgrade is luavs check with the flags, policies and variables of a running daemon, wherever systemd has got
// those from. It prints the daemon's data plane, which decides how the daemon is replaced.
func checkUpgrade(pid string, env Env) error {
	running, err := readRunningDaemon(pid)
	if err != nil {
		return fmt.Errorf("read the flags of the daemon: %w", err)
	}
	// A sandbox may hide the directory. That matters only for relative paths, which the check then reports.
	os.Chdir(running.dir)

	words, err := running.nextWords(env.DaemonFlagsFile)
	if err != nil {
		return fmt.Errorf("%s: %w", env.DaemonFlagsFile, err)
	}
	paths, err := runCommand().read(words, "")
	if err != nil {
		return err
	}
	o := &checkOptions{}
	flags, err := sharedFlags(o.command(), words)
	if err != nil {
		return err
	}
	if _, err := o.command().parse(flags); err != nil {
		return err
	}
	for _, name := range o.allowed.Env {
		if value, isSet := running.variables[name]; isSet {
			os.Setenv(name, value)
		}
	}
	fmt.Fprintln(env.Out, running.dataplane())
	env.Out = io.Discard
	return o.run(paths, env)
}

// A runningDaemon is how a daemon of any version was started.
type runningDaemon struct {
	words     []string // after "luavs run"
	variables map[string]string
	dir       string
}

func readRunningDaemon(pid string) (runningDaemon, error) {
	process := filepath.Join("/proc", pid)
	args, err := readStrings(filepath.Join(process, "cmdline"))
	if err != nil {
		return runningDaemon{}, err
	}
	start := slices.Index(args, runCommand().name)
	if start < 0 {
		return runningDaemon{}, fmt.Errorf("process %s is %q, and not luavs run", pid, args)
	}
	environment, err := readStrings(filepath.Join(process, "environ"))
	if err != nil {
		return runningDaemon{}, err
	}
	d := runningDaemon{words: args[start+1:], variables: map[string]string{}}
	for _, assignment := range environment {
		name, value, _ := strings.Cut(assignment, "=")
		d.variables[name] = value
	}
	d.dir, err = os.Readlink(filepath.Join(process, "cwd"))
	return d, err
}

// readStrings reads a file of /proc in which each string ends with a zero byte.
func readStrings(file string) ([]string, error) {
	text, err := os.ReadFile(file)
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00"), err
}

var dataplaneWords = regexp.MustCompile(`(?:^| )--?dataplane[= ](\w+)`)

// dataplane does not use the parser, which would refuse a flag that this version has dropped.
func (d runningDaemon) dataplane() daemon.Dataplane {
	found := dataplaneWords.FindAllStringSubmatch(strings.Join(d.words, " "), -1)
	if len(found) == 0 {
		return daemon.Kernel
	}
	return daemon.Dataplane(found[len(found)-1][1])
}

// nextWords returns the words of the new version. A proxy passes on its own. Any other daemon is restarted, and then
// has the present LUAVS_FLAGS of the file in place of the former ones.
func (d runningDaemon) nextWords(file string) ([]string, error) {
	if d.dataplane() == daemon.Proxy {
		return d.words, nil
	}
	present, err := readDaemonFlags(file)
	if present == nil || err != nil { // A drop-in may set the variable instead.
		return d.words, err
	}
	former := strings.Fields(d.variables["LUAVS_FLAGS"])
	for end := len(d.words); end >= len(former); end-- {
		start := end - len(former)
		if slices.Equal(d.words[start:end], former) {
			return slices.Concat(d.words[:start], present, d.words[end:]), nil
		}
	}
	return d.words, nil // The unit does not use the variable.
}
