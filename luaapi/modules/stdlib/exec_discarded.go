package stdlib

import (
	"log/slog"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/program"
	"luavs/luaapi/bind/host"
)

// discardReminder is how long a warning about one call is not repeated. A health check may make it every second.
const discardReminder = time.Hour

// A programCall is a line of the policy, and a program that it runs.
type programCall struct {
	at      host.Position
	program string
}

// lastWarnings has the time of the last warning of one kind for each call.
type lastWarnings map[programCall]time.Time

// ifDue calls warn, unless it has recently done so for the same call.
func (w lastWarnings) ifDue(call programCall, warn func()) {
	if time.Since(w[call]) >= discardReminder {
		w[call] = time.Now()
		warn()
	}
}

// A discardLog warns of output and processes that a run has discarded, because its result still says "ok". The VM lock
// guards it.
type discardLog struct {
	log              func() *slog.Logger
	output, children lastWarnings
}

func newDiscardLog(log func() *slog.Logger) discardLog {
	return discardLog{log: log, output: lastWarnings{}, children: lastWarnings{}}
}

// report logs what the running call has discarded. It leaves out the arguments, which may contain secrets.
func (d discardLog) report(L *lua.LState, command program.Command, out program.Output) {
	call := programCall{host.Here(L), command.Args[0]}
	if out.Truncated > 0 {
		d.output.ifDue(call, func() {
			d.logOf(call).Warn("output of a program was truncated; raise output_limit", "output_limit", command.OutputLimit)
		})
	}
	if out.KilledChildren {
		d.children.ifDue(call, func() {
			d.logOf(call).Warn("killed the processes that a program left running; use exec.start to keep them")
		})
	}
}

// logOf returns a log that names a call. A call that shipped Lua makes, as for a notify script, has no line.
func (d discardLog) logOf(call programCall) *slog.Logger {
	log := d.log()
	if call.at != (host.Position{}) {
		log = log.With("at", call.at.String())
	}
	return log.With("program", call.program)
}
