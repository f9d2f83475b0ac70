package keepalived

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"luavs/checks/program"
	"luavs/internal/files/ownership"
	"luavs/luaapi/importer/emit"
)

// A script becomes a check that runs it, unless it only looks for a process, or keepalived would not have run it.

const execCheck = "check.exec"

// processProbes are the commands that only ask whether a process has exactly the name that follows. Without -x, pgrep
// and pkill also find a part of a name.
var processProbes = []string{"killall -0", "killall -q -0", "killall -0 -q", "killall -s 0", "pidof", "pidof -s", "pgrep -x", "pkill -0 -x", "pkill -x -0"}

var isProcessName = regexp.MustCompile(`^\w[\w-]*$`).MatchString

// scriptCheck returns the check for the line "script" of a vrrp_script, such as "check.exec", and its first fields.
// The user may be empty. The line has a command.
func (c *converter) scriptCheck(e *entry, user string) (check string, f emit.Fields) {
	command, behind := commandOf(e)
	made := remarkOn(command)
	if len(behind) > 0 && made.note == "" {
		made = result{note: wordsIgnored, level: emit.Changed}
	}
	if name := probedProcess(command); name != "" {
		write(c.p, e, made)
		return "check.process", emit.Texts(name)
	}
	c.allow(command)
	write(c.p, e, c.vetted(made, command, user))
	f = emit.Texts(command...)
	if user != "" {
		c.p.Needs.User(user)
		f.Text("user", user)
	}
	return execCheck, f
}

// probedProcess returns the name of the process that a command looks for, or "" if it does something else.
func probedProcess(command []string) string {
	last := len(command) - 1
	if last == 0 || !isProcessName(command[last]) {
		return ""
	}
	probe := strings.Join(append([]string{filepath.Base(command[0])}, command[1:last]...), " ")
	if !slices.Contains(processProbes, probe) {
		return ""
	}
	return command[last]
}

// keepalived disables a script whose program it cannot find or execute, and runs on without it.

// shellWords begin a line of shell, and are not programs. [ is one.
var shellWords = []string{"[[", "!", "{", ".", "if", "for", "while", "until", "case", "cd", "eval", "exec", "exit", "export", "source"}

var isSubshellOrAssignment = regexp.MustCompile(`^(\(|\$\(|` + "`" + `|\w+=)`).MatchString

var disabledShellLine = result{
	note:  "keepalived never ran it, because it is shell syntax and not a program; left out. To use it, put it in a file",
	level: emit.Changed,
}

// isShellLine reports whether only a shell could run a command.
func isShellLine(command []string) bool {
	return slices.Contains(shellWords, command[0]) || isSubshellOrAssignment(command[0])
}

// cannotStart returns why a script would not start on this machine. The user may be empty.
func (c *converter) cannotStart(command []string, user string) error {
	if c.root != "" {
		return fs.ErrNotExist
	}
	return program.Command{Args: command, User: cmp.Or(user, c.scriptUser())}.CannotStart()
}

// mayLack reports whether keepalived may have disabled a script. Only the director knows, which may be another machine.
func (c *converter) mayLack(command []string, user string) bool {
	return c.cannotStart(command, user) != nil
}

// vetted returns the result for a script, or a decision if this machine has it and LuaVS would refuse to run it, or if
// it fails over by stopping keepalived.
func (c *converter) vetted(made result, command []string, user string) result {
	c.survey(command, user)
	if err := c.refusal(command, user); err != nil {
		made.note, made.level = "LuaVS will not run it: "+err.Error(), emit.Impossible
	}
	if !c.vrrp { // keepalived continues to hold the VIPs
		return made
	}
	if where := c.whereKeepalivedIsStopped(command); where != "" {
		made.note, made.level = where+" stops keepalived, which will no longer move the VIPs; "+c.yieldAdvice(), emit.Impossible
	}
	return made
}

// refusal returns an error for a script without a #! line, and for one that runs as root and that others can change.
func (c *converter) refusal(command []string, user string) error {
	switch err := c.cannotStart(command, user); {
	case errors.Is(err, syscall.ENOEXEC):
		return err
	case err == nil && cmp.Or(user, c.scriptUser()) == "root":
		return program.Command{Args: command, Vet: ownership.Check}.CannotStart()
	}
	return nil
}
