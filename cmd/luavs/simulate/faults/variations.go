package faults

import (
	"fmt"
	"strings"
	"time"
)

// tick is the resolution of the times of steps. It is shorter than a simulated call.
const tick = 10 * time.Millisecond

// connectionTime is longer than most policies wait for the connections of a drained server.
const connectionTime = 20 * time.Minute

// A callFailure is a way in which a call goes wrong.
type callFailure struct {
	title string

	// answer is the last argument of t:answer.
	answer string
}

// failuresOf returns the ways in which a kind of call can go wrong.
func failuresOf(name string) []callFailure {
	all := []callFailure{{"fails", `"refuses"`}, {"hangs", `"hangs"`}}
	module, _, _ := strings.Cut(name, ".")
	errorResponse, hasOne := map[string]callFailure{
		"http": {"returns status 500", `{ status = 500, body = "Internal Server Error" }`},
		"exec": {"exits with 1", `{ code = 1 }`},
		"dns":  {"finds no records", `{ records = {} }`},
		"tls":  {"finds an expired certificate", `{ expires = 0 }`},
		"tcp":  {"returns an error", `{ text = "ERROR\r\n" }`},
		"udp":  {"returns an error", `{ text = "ERROR\r\n" }`},
	}[module]
	if hasOne {
		all = append(all, errorResponse)
	}
	return all
}

// variations returns the scenarios that disturb the calls and waits which an outcome is the first to have.
func (s *Search) variations(base scenario, out Outcome) (all []scenario) {
	// Only a policy that is still waiting can give up, so only then is it worth keeping the connections for long.
	isWaiting := len(out.Waits) > 0 && out.WasMidway
	isUndisturbed := !base.hasStep(callFails, callKeepsFailing, interruption)
	if base.hasStep(connectionsLast) && isUndisturbed && isWaiting && base.length < connectionTime {
		longer := base
		longer.length = connectionTime
		all = append(all, longer)
	}
	for _, c := range out.Calls {
		if s.isNewCall(c) {
			all = append(all, failCall(base, c, temporary(c.Moment, out))...)
		}
	}
	for _, w := range out.Waits {
		if s.isNewAt("wait", w.Position, w.Moment) {
			at := w.At.Truncate(tick) + tick
			all = append(all, interrupt(base, at, "while it waits at "+w.Position, temporary(w.Moment, out))...)
		}
	}
	if base.occasion != "" && len(base.steps) == 0 && len(out.Destinations) > 0 {
		all = append(all, withConnections(base, out))
	}
	return all
}

// withConnections returns the scenario in which the connections of the servers outlast a job that waits for their end.
func withConnections(base scenario, out Outcome) scenario {
	for _, d := range out.Destinations[:min(len(out.Destinations), maxServices*maxServers)] {
		base = base.with(step{
			kind: connectionsLast, title: d.Addr + " keeps its connections", at: warmUp,
			do: serverOf(d.Addr) + ":connections(5)", undo: serverOf(d.Addr) + ":connections(0)",
			strands: temporary(Moment{Absent: []string{d.Subject}}, out),
		})
	}
	return base
}

// isNewAt is isNew for a call or a wait. One that happens while the policy keeps a server out counts separately,
// because more is at stake then.
func (s *Search) isNewAt(kind, name string, m Moment) bool {
	if len(m.Absent) > 0 {
		kind += " with a server out"
	}
	return s.isNew(kind, name, m.IsRepeat)
}

// maxDestinations limits how many destinations of one kind of call fail, for a policy that calls each of many servers.
const maxDestinations = 24

// isNewCall reports whether a call has yet to fail. The failures of servers already affect the calls of their health
// checks, so only one of each kind fails on its own.
func (s *Search) isNewCall(c Call) bool {
	if c.InCheck {
		return s.isNew("check", c.Name, c.IsRepeat)
	}
	if !s.isNewAt(c.Name, c.Destination, c.Moment) {
		return false
	}
	if s.isNew("destination of "+c.Name, c.Destination, false) {
		s.destinations[c.Name]++
	}
	if s.destinations[c.Name] > maxDestinations {
		s.note("only the first %d destinations of %s were made to fail", maxDestinations, c.Name)
		return false
	}
	return true
}

// temporary returns the servers that were out at a moment, and have returned by the end.
func temporary(m Moment, out Outcome) (servers []string) {
	for _, server := range m.Absent {
		if !out.has(Fault{Kind: LeftOut, Subject: server}) {
			servers = append(servers, server)
		}
	}
	return servers
}

// failCall returns a scenario for each way in which a call goes wrong.
func failCall(base scenario, c Call, strands []string) (all []scenario) {
	at := time.Duration(0)
	if c.IsRepeat {
		at = max(0, (c.At - 1).Truncate(tick))
	}
	// A call that is made while the servers recover must fail beyond the end of the other steps.
	lasts := time.Duration(0)
	if c.At >= base.length {
		base.recovery += usualRecovery
		lasts = (c.At - at).Truncate(time.Second) + usualRecovery
	}

	variable := fmt.Sprintf("fault%d", len(base.steps)+1)
	for _, how := range failuresOf(c.Name) {
		title := fmt.Sprintf("%s %s %s", c.Name, c.Destination, how.title)
		mock := fmt.Sprintf("t:answer(%s, %s, %s)", quote(c.Name), c.Fields, how.answer)

		// The next run of a frequent job hides that the last one has left its server out, unless that run fails too.
		// If an earlier failure has made the policy take the server out, it rightly stays out while calls fail.
		if len(strands) > 0 && !base.hasStep(callFails) {
			all = append(all, base.with(step{kind: callKeepsFailing, title: title, at: at, do: mock, strands: strands}))
		}
		all = append(all, base.with(step{
			kind: callFails, title: title, strands: strands,
			at: at, do: "local " + variable + " = " + mock, lasts: lasts, undo: variable + ":cancel()",
		}))
	}
	return all
}

// These are the statement of a restart, and the beginning of its title.
const restart, restartTitle = "t:restart()", "LuaVS restarts "

// interrupt returns the scenario with a reload, and with a restart.
func interrupt(base scenario, at time.Duration, when string, strands []string) []scenario {
	return []scenario{
		base.with(step{kind: interruption, title: "the policy is reloaded " + when, at: at, do: "t:reload()", strands: strands}),
		base.with(step{kind: interruption, title: restartTitle + when, at: at, do: restart, strands: strands}),
	}
}

// forgetful returns the scenarios in which the policy loses its variables while it waits for something to happen: before
// the disturbance or the job, and before things return to normal.
func forgetful(base scenario) []scenario {
	return append(interrupt(base, warmUp/2, "beforehand", nil), interrupt(base, base.length-time.Second, "meanwhile", nil)...)
}
