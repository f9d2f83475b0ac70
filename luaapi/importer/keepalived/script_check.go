package keepalived

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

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
