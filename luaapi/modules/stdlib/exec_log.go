package stdlib

import (
	"cmp"
	"log/slog"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/program"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// The log shows what a program has written or left behind, if its result and its error do not.

// reminderPause is how long a warning about one call is not repeated. A health check may make it every second.
const reminderPause = time.Hour

// A programCall is a line of the policy, and a program that it runs.
type programCall struct {
	at      host.Position
	program string
}

// lastWarnings has the time of the last warning of one kind for each call.
type lastWarnings map[programCall]time.Time

// ifDue calls warn, unless it has recently done so for the same call.
func (w lastWarnings) ifDue(call programCall, warn func()) {
	if time.Since(w[call]) >= reminderPause {
		w[call] = time.Now()
		warn()
	}
}

// A programLog logs what neither the result of a run nor its error shows. The VM lock guards it.
type programLog struct {
	log              func() *slog.Logger
	output, children lastWarnings
	failures         map[programCall]loggedOutput
}

func newProgramLog(log func() *slog.Logger) *programLog {
	return &programLog{log: log, output: lastWarnings{}, children: lastWarnings{}, failures: map[programCall]loggedOutput{}}
}

// reportDiscarded warns of output and processes that a call has discarded, because its result still says "ok". It leaves
// out the arguments, which may contain secrets.
func (l *programLog) reportDiscarded(call programCall, command program.Command, out program.Output) {
	if out.Truncated > 0 {
		l.output.ifDue(call, func() {
			l.logOf(call).Warn("output of a program was truncated; raise output_limit", "output_limit", command.OutputLimit)
		})
	}
	if out.KilledChildren {
		l.children.ifDue(call, func() {
			l.logOf(call).Warn("killed the processes that a program left running; use exec.start to keep them")
		})
	}
}

// logOf returns a log that names a call. A call that shipped Lua makes, as for a notify script, has no line.
func (l *programLog) logOf(call programCall) *slog.Logger {
	log := l.log()
	if call.at != (host.Position{}) {
		log = log.With("at", call.at.String())
	}
	return log.With("program", call.program)
}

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
