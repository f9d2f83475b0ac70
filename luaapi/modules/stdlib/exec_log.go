package stdlib

import (
	"log/slog"
	"time"

	"luavs/checks/program"
	"luavs/luaapi/bind/host"
)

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
