package checks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// NoMax is the [Process.Max] that allows any number of processes.
const NoMax = -1

// Process counts processes on the director, except zombies. It reads only those files in /proc that need no privileges.
// Results never quote a command line, which may contain a password.
type Process struct {
	// A process counts if Match matches its command line, with spaces between the arguments. If Match is nil, it counts
	// if it has the Name.
	Name  string
	Match *regexp.Regexp

	// The check passes if the count is within these bounds. Max may be [NoMax].
	Min, Max int
}

// String returns the identity of the check.
func (c Process) String() string {
	var id check.Identity
	id.Word("process")
	if c.Match != nil {
		id.Word("matching")
		id.Word(c.Match.String())
	} else {
		id.Word(c.Name)
	}
	switch {
	case c.Max != NoMax:
		id.Field("count", fmt.Sprintf("%d-%d", c.Min, c.Max))
	case c.Min != 1:
		id.Field("count", fmt.Sprintf("%d+", c.Min))
	}
	return id.String()
}

// Asks returns the director's own address, whatever the server, so that all servers share one run.
func (Process) Asks(netip.AddrPort) netip.AddrPort { return ThisHost() }

// ThisHost returns the target of checks that test the director itself. It has no port.
func ThisHost() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 0)
}

// Check implements [Check].
func (c Process) Check(ctx context.Context, _ check.Target) check.Result {
	n, err := c.count(ctx)
	switch {
	case ctx.Err() != nil:
		r := check.Start(ctx)
		r.AddStep("reading /proc")
		return r.Stopped()
	case err != nil:
		return check.FailResult(check.Local, "cannot list processes: %v", err)
	}
	return c.evaluate(n)
}

// Simulate implements [check.Simulator]. The text of a reply is the number of processes.
func (c Process) Simulate(ctx context.Context, _ check.Target, reply check.Reply) check.Result {
	if reply.Reach == check.Refuses || reply.Reach == check.Dead {
		return c.evaluate(0)
	}
	r, err := reply.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	if reply.Text == "" {
		return c.evaluate(c.Min)
	}
	n, err := strconv.Atoi(reply.Text)
	if err != nil {
		return check.FailResult(check.Local, "the test answers %s, want a number of processes", textfmt.Quote(reply.Text))
	}
	return c.evaluate(n)
}

// evaluate returns the result for a number of processes.
func (c Process) evaluate(n int) check.Result {
	found := fmt.Sprintf("%d processes", n)
	if n == 1 {
		found = "1 process"
	}
	if c.Match != nil {
		found += " matching " + c.Match.String()
	} else {
		found += " named " + c.Name
	}
	switch {
	case n < c.Min:
		return check.FailResult(check.Verdict, "%s, want at least %d", found, c.Min)
	case n > c.Max && c.Max != NoMax:
		return check.FailResult(check.Verdict, "%s, want at most %d", found, c.Max)
	}
	return check.PassResult("%s", found)
}

const (
	// maxProcessName is the length to which the kernel cuts the name of a process.
	maxProcessName = 15

	// maxProcFile is how many bytes of a file in /proc are read.
	maxProcFile = 128 << 10

	// argumentEnd follows each argument in /proc/PID/cmdline.
	argumentEnd = "\x00"

	// These are the states of a process that has exited; see proc_pid_stat(5).
	processZombie = "Z"
	processDead   = "X"
)

// count returns the number of processes that the check looks for.
func (c Process) count(ctx context.Context) (int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return 0, err
	}
	count := 0
	for _, entry := range entries {
		if !c.isCandidate(entry.Name()) {
			continue
		}
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		isMatch, err := c.matches(entry.Name())
		if err != nil && !isOutOfSight(err) {
			return 0, err
		}
		if isMatch {
			count++
		}
	}
	return count, nil
}

// isCandidate reports whether an entry of /proc is a process that may count. A pattern never counts the daemon, whose
// arguments often name what it tracks, as in /etc/luavs/haproxy.lua.
func (c Process) isCandidate(entry string) bool {
	pid, err := strconv.Atoi(entry)
	if err != nil {
		return false
	}
	return c.Match == nil || pid != os.Getpid()
}

// matches reports whether a process is alive and one of those that the check looks for.
func (c Process) matches(pid string) (bool, error) {
	stat, err := readProc(pid, "stat")
	if err != nil {
		return false, err
	}
	name, isAlive := parseStat(stat)
	switch {
	case !isAlive:
		return false, nil
	case c.Match != nil:
		return c.matchesCommandLine(pid)
	case name == c.Name:
		return true, nil
	}
	mayBeCutName := len(name) == maxProcessName && strings.HasPrefix(c.Name, name)
	if !mayBeCutName {
		return false, nil
	}
	return c.matchesCommandLine(pid)
}

// matchesCommandLine reports whether the command line of a process matches the pattern, or else contains the name.
func (c Process) matchesCommandLine(pid string) (bool, error) {
	line, err := readProc(pid, "cmdline")
	if err != nil {
		return false, err
	}
	line = strings.TrimRight(line, argumentEnd)
	isKernelThread := line == ""
	if isKernelThread {
		return false, nil
	}
	if c.Match == nil {
		return hasLongName(line, c.Name), nil
	}
	return c.Match.MatchString(strings.ReplaceAll(line, argumentEnd, " ")), nil
}

// hasLongName reports whether a command line contains the name of a program. It searches all arguments, because the
// name of a script follows that of its interpreter.
func hasLongName(line, name string) bool {
	for argument := range strings.SplitSeq(line, argumentEnd) {
		if filepath.Base(argument) == name {
			return true
		}
	}
	return false
}

// parseStat reads "PID (NAME) STATE ...". The name may contain anything, even parentheses.
func parseStat(stat string) (name string, isAlive bool) {
	begin := strings.IndexByte(stat, '(')
	end := strings.LastIndexByte(stat, ')')
	if begin < 0 || end < begin {
		return "", false
	}
	state, _, _ := strings.Cut(strings.TrimPrefix(stat[end+1:], " "), " ")
	isAlive = state != processZombie && state != processDead
	return stat[begin+1 : end], isAlive
}

func readProc(pid, name string) (string, error) {
	f, err := os.Open(filepath.Join("/proc", pid, name))
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxProcFile))
	return string(text), err
}

// isOutOfSight reports whether an error means that a process has exited, or is hidden by hidepid.
func isOutOfSight(err error) bool {
	return isMissing(err) || errors.Is(err, syscall.ESRCH) || errors.Is(err, os.ErrPermission)
}
