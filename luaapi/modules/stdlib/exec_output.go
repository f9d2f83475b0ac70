package stdlib

import (
	"cmp"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/textfmt"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A program may print a password, as any script with set -x does. Errors reach notifiers, the status and the event
// history, so outside a check they quote no output. It goes to the log, and to the operator who has started the job.

// These limit the quoted output, in bytes. That of a check leaves room for the program and its exit code in the reason.
const (
	maxCheckOutput  = 150
	maxLoggedOutput = 800
)

// LogOutput logs the end of what a failed program has written. Call it when that failure is reported.
func LogOutput(L *lua.LState, r ExecResult) {
	output := tailOf(cmp.Or(r.Stderr, r.Stdout), maxLoggedOutput)
	if output == "" {
		return
	}
	work.NoteOutput(vm.Context(L), r.call.program+": "+output)
	r.log.reportOutput(r.call, output)
}

// A loggedOutput is what the log has last shown of a call.
type loggedOutput struct {
	text string
	at   time.Time
}

// reportOutput logs the output of a failed call, unless it has recently logged the same.
func (l *programLog) reportOutput(call programCall, output string) {
	last := l.failures[call]
	if output == last.text && time.Since(last.at) < reminderPause {
		return
	}
	l.failures[call] = loggedOutput{text: output, at: time.Now()}
	l.logOf(call).Error("program failed", "output", output, "fix", "run the program by hand as its user")
}

// tailOf returns the end of a program's output as one printable line. The error is usually there, after any banners
// and warnings.
func tailOf(output string, limit int) string {
	const ellipsis = "..."
	tail := strings.TrimSpace(output)
	if excess := len(tail) - limit; excess > 0 {
		tail = ellipsis + tail[excess+len(ellipsis):]
	}
	// The cut may have split a character.
	words := strings.Fields(strings.ToValidUTF8(tail, ""))
	return textfmt.Printable(strings.Join(words, " "), limit)
}
