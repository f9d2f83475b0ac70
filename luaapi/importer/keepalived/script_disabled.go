package keepalived

import (
	"cmp"
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"syscall"

	"luavs/checks/program"
	"luavs/internal/files/ownership"
	"luavs/luaapi/importer/emit"
)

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
