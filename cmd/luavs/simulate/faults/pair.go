package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/internal/textfmt"
)

// LuaVS cannot know what a script may lose or repeat, but it can show what a failover does to it. Each story is played on
// a pair, once quietly and once for each disturbance. The difference is the number of successful calls of each line.
//
// Calls may come late. So what one play has done soon after the disturbance is compared with what the other has done much
// later, and periodic jobs and remedies need no rule.

const (
	// soonAfter is how long after a disturbance the calls are counted, and allowedDelay how much later they may come.
	soonAfter    = time.Minute
	allowedDelay = 10 * time.Minute
)

// A PairHint is something that goes differently on a pair than its author may expect.
type PairHint struct {
	// Text is one sentence, and Test the source of a Lua test that fails because of it.
	Text, Test string

	// Cure is Lua that removes the difference, or only a comment if there is no short one.
	Cure string
}

// A Departure is a moment at which a healthy server has left the rotation, in a policy that does not set drain for it.
type Departure struct {
	At              time.Duration
	Service, Server string
}

// examinePair plays the stories of a policy with a vrrp or share.
func (s *Search) examinePair() {
	if !s.declared.HasOtherDirectors {
		return
	}
	if obstacle := s.declared.ObstacleToPair; obstacle != "" {
		s.report.Remarks = append(s.report.Remarks, "failovers were not searched, because "+obstacle)
		return
	}
	for _, st := range s.stories() {
		if len(s.report.PairHints) >= maxFindings || s.err != nil {
			return
		}
		quiet, hasEnded := s.playOnPair(st.scenario)
		s.noteGaps(quiet)
		if !hasEnded {
			s.note("on a pair, this scenario could not be played: %s: %v", st.title(), withoutLine(quiet.Err))
			s.report.IsIncomplete = true
			continue
		}
		s.findCutConnections(st, quiet)
		s.disturbStory(st, quiet)
	}
}

// playOnPair plays a scenario, and reports its Lua errors as faults. Some handlers never run on one director.
func (s *Search) playOnPair(sc scenario) (out Outcome, hasEnded bool) {
	s.report.Scenarios++
	out = s.play(sc)
	for _, f := range out.Faults {
		if f.Kind == Bug {
			s.evaluate(sc, out, f)
		}
	}
	return out, out.Played >= PairStart+sc.stopsAt.Truncate(time.Second)
}

// withoutLine leaves out the position in a test that the user does not have.
func withoutLine(err error) string {
	text := fmt.Sprint(err)
	if _, rest, hasPosition := strings.Cut(text, ": "); hasPosition {
		return rest
	}
	return text
}

// disturbStory disturbs the calls that a quiet story is the first to have.
func (s *Search) disturbStory(st story, quiet Outcome) {
	if st.readsAt > 0 {
		s.disturb(st, s.disturbances(st, quiet.Master, "a second before a job reads the counters", st.readsAt-time.Second))
		return
	}
	var steps []step
	hasNewHandler := false
	for _, a := range st.callsIn(quiet) {
		if s.isNew("call on a pair", a.Line+" "+a.Event, false) {
			steps = append(steps, s.disturbancesOf(st, a)...)
			hasNewHandler = hasNewHandler || a.Origin == InHandler
		}
	}
	if hasNewHandler && s.declared.HasVRRP && !st.isFailover {
		s.disturbSwapped(st.swapped())
	}
	s.disturb(st, steps)
}

// callsIn returns the successful calls from the event of the story on.
func (st story) callsIn(quiet Outcome) Actions {
	return quiet.Actions.where(func(a Action) bool { return a.At >= st.eventAt && !a.HasFailed })
}

// disturbSwapped covers the other order in which the directors can notice an event, which depends on the phases of their
// checks. A takeover loses the event if the backup is first, and repeats it if the master is.
func (s *Search) disturbSwapped(st story) {
	quiet, _ := s.playOnPair(st.scenario)
	var steps []step
	for _, a := range st.callsIn(quiet).firstOfEachLine() {
		if a.Origin == InHandler {
			steps = append(steps, s.disturbancesBefore(st, a)[0], s.disturbancesDuring(st, a)[1])
		}
	}
	s.disturb(st, steps)
}

// disturb compares a story with each of its disturbed versions.
func (s *Search) disturb(st story, steps []step) {
	if len(steps) == 0 {
		return
	}
	last := slices.MaxFunc(steps, func(a, b step) int { return int(a.at - b.at) })
	quiet, _ := s.playOnPair(st.lastingUntil(last.at + soonAfter + allowedDelay))
	for _, disturbance := range steps {
		c := comparison{Search: s, quiet: quiet, disturbance: disturbance, soon: disturbance.at + soonAfter}
		c.scenario = st.with(disturbance)
		c.run()
	}
}

// A comparison is that of a quiet story with one disturbed scenario.
type comparison struct {
	*Search
	quiet       Outcome
	scenario    scenario
	disturbance step

	// soon is when the calls are counted.
	soon time.Duration
}

// run plays the allowed delay only if something is still missing soon after the disturbance.
func (c comparison) run() {
	short := c.scenario.lastingUntil(c.soon)
	out, hasEnded := c.playOnPair(short)
	if !hasEnded {
		return
	}
	c.findRepeatedCalls(short, out)
	if len(c.lostCalls(out)) == 0 && len(c.newlyAbsent(out)) == 0 {
		return
	}

	long := c.scenario.lastingUntil(c.soon + allowedDelay)
	late, hasEnded := c.playOnPair(long)
	if !hasEnded {
		return
	}
	problems := c.newProblems(out, late)
	for _, line := range c.lostCalls(late) {
		c.addLostCalls(long, late, line, problems)
	}
	if len(c.newlyAbsent(late)) > 0 {
		c.findLeftOut(long)
	}
}

// counted leaves out what a director does for itself if the disturbance stops it. It cannot do that while it is away,
// and may have to do it again when it returns.
func (c comparison) counted(out Outcome) Actions {
	return out.Actions.where(func(a Action) bool { return a.By != c.disturbance.stops || !c.quiet.Actions.isOnEachDirector(a.Line) })
}

// lostCalls returns the quiet calls of each line that has made fewer in an outcome, and has no such hint yet.
func (c comparison) lostCalls(out Outcome) (lines []Actions) {
	wanted := c.counted(c.quiet).until(c.soon)
	for _, a := range wanted.firstOfEachLine() {
		line := wanted.of(a.Line)
		if c.counted(out).made(line) < wanted.made(line) && !c.seen[sight{kind: "fewer calls", name: a.Line}] {
			lines = append(lines, line)
		}
	}
	return lines
}

func (c comparison) addLostCalls(sc scenario, out Outcome, line Actions, problems []string) {
	last := line[len(line)-1]
	c.isNew("fewer calls", last.Line, false)
	made, wanted := c.counted(out).made(line), c.counted(c.quiet).until(c.soon).made(line)
	sc.assertion = out.Actions.expectation(line, wanted-made)
	c.addPairHint(sc, difference(line, made, wanted), cureForFewer(last, c.disturbance, problems))
}

func (c comparison) findRepeatedCalls(sc scenario, out Outcome) {
	allowed := c.counted(c.quiet).until(c.soon + allowedDelay)
	for _, a := range out.Actions.firstOfEachLine() {
		done, wanted := c.counted(out).done(a.Line), allowed.done(a.Line)
		if done > wanted && c.isNew("more calls", a.Line, false) {
			line := out.Actions.of(a.Line)
			sc.assertion = out.Actions.expectation(line, wanted-done)
			c.addPairHint(sc, difference(line, done, wanted), cureForMore(line[len(line)-1]))
		}
	}
}

func difference(line Actions, got, wanted int) string {
	call := strings.TrimSpace(line[0].Name + " " + line.commonDestination())
	return fmt.Sprintf("%s makes %s (%s) instead of %d", line[0].Line, textfmt.Count(got, "successful call"), call, wanted)
}

// newProblems returns the problems that only the disturbed scenario has.
func (c comparison) newProblems(outcomes ...Outcome) (names []string) {
	for _, out := range outcomes {
		names = append(names, out.Problems...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return slices.Contains(c.quiet.Problems, name) })
}

// newlyAbsent returns the servers that the policy keeps out only after the disturbance, and that nothing has reported.
func (c comparison) newlyAbsent(out Outcome) []string {
	return slices.DeleteFunc(slices.Clone(out.Absent), func(server string) bool {
		isReported := slices.ContainsFunc(c.reported, Fault{Kind: LeftOut, Subject: server}.Is)
		return isReported || slices.Contains(c.quiet.Absent, server) || c.seen[sight{kind: "left out", name: server}]
	})
}

// findLeftOut adds a hint for a server whose drain has outlived the run that would have ended it.
func (c comparison) findLeftOut(sc scenario) {
	sc.patience = 0
	sc.assertion = sc.expectation(c.AllowedOut)
	out := c.play(sc)
	for _, server := range c.newlyAbsent(out) {
		c.isNew("left out", server, false)
		if f := (Fault{Kind: LeftOut, Subject: server}); out.has(f) {
			c.addPairHint(sc, out.fault(f).Text, cureForLeftOut)
		}
	}
}

// findCutConnections connects a client to each healthy server just before that leaves the rotation in a quiet story.
func (s *Search) findCutConnections(st story, quiet Outcome) {
	const failure = "the connection was cut"
	for _, d := range quiet.Departures {
		if d.At < st.eventAt || !s.isNew("departure", d.Service+" "+d.Server, false) {
			continue
		}
		sc := st.with(step{
			title: "a client is connected to " + d.Server, at: d.At.Truncate(tick) - tick,
			do: fmt.Sprintf("local client = t:connect(%s, { server = %s })", quote(d.Service), quote(d.Server)),
		}).lastingUntil(d.At.Truncate(time.Second) + allowedDelay)
		sc.assertion = fmt.Sprintf("assert(not client.cut, %s)", quote(failure))

		out, _ := s.playOnPair(sc)
		if strings.Contains(fmt.Sprint(out.Err), failure) {
			s.addPairHint(sc, fmt.Sprintf("%s in %s is healthy, but its connections are cut", d.Server, d.Service), cureForCuts)
		}
	}
}

func (s *Search) addPairHint(sc scenario, effect, cure string) {
	if len(s.report.PairHints) < maxFindings {
		text := fmt.Sprintf("on a pair, %s if %s", effect, sc.title())
		s.report.PairHints = append(s.report.PairHints, PairHint{Text: text, Test: sc.luaTest(s.Policy, s.AllowedOut), Cure: cure})
	}
}

// repeatedEvents are those whose handlers LuaVS repeats after a failure.
var repeatedEvents = []string{"master", "backup", "quorum_lost", "quorum_gained", "quorum_found"}

const (
	cureByOwnHandler = `-- LuaVS repeats this handler if it fails and none of its actions has succeeded. Give the call its own, and let it fail:
on(EVENT, function() CALL(...) end)`

	cureByRetry = `-- LuaVS does not repeat a handler of this event. Retry it, if it is safe to run twice. Repeat any test of in_charge in the loop:
for _ = 1, 5 do
  if OUTDATED then return end -- a late retry must not undo what has happened since
  local result = CALL(...)
  if result and result.ok then return end
  sleep "5s"
end
error "CALL has failed five times"`

	cureByState = `-- An event is lost while no director is in charge. Make the call safe to repeat, and let a job apply the present state too:
local function apply(rs) ... end -- what the handler does, according to rs.state
on({ "up", "down" }, function(ev) if ev.service.in_charge then apply(ev.server) end end)
every("1m", { once = true }, function()
  for _, rs in ipairs(vs.servers) do apply(rs) end
end)`

	cureByRecord = `-- No director repeats a run that has begun. Run the job more often, and record its success in the store, which needs share:
cron("*/5 3 * * *", { once = true }, function()
  local today = os.date "%F"
  if store.get "done" == today then return end
  ... -- the work
  store.set("done", today)
end)`

	cureByMemory = `-- Each director has its own events, so a failover can repeat one. If the call is safe to repeat, change nothing.
-- Otherwise act only in charge, and note in the store what is done:
local name, state = ev.server.name, ev.server.state -- the state can change during the call
if not ev.service.in_charge or store.get(name) == state then return end
must(...) -- the call; a failed one must not count as done
store.set(name, state)`

	cureByStore = `-- A new master has none of the old one's variables, and its totals begin at zero. Keep values in the store, which needs share:
store.set("NAME", value)`

	cureForRemedy = `-- Only with share does a director know of the other's attempts. Also keep one that hears no master from acting:
remedy { once = true, ... }`

	cureForLeftOut = `-- The director that would resume the server can die. Let the drain expire:
rs:drain { why = "...", duration = "1h" }`

	cureForCuts = `-- Say in the virtual_server how long connections may continue, or write drain = 0 if you intend the cut:
drain = "1h",`
)

// cureForFewer returns the cure for a call that a disturbance has prevented. Problems are those that the disturbance opens.
func cureForFewer(a Action, disturbance step, problems []string) string {
	switch {
	case disturbance.kind == callFails && slices.Contains(repeatedEvents, a.Event):
		return strings.NewReplacer("CALL", a.Name, "EVENT", quote(a.Event)).Replace(cureByOwnHandler)
	case disturbance.kind == callFails:
		return strings.NewReplacer("CALL", a.Name, "OUTDATED", outdatedTest(a)).Replace(cureByRetry)
	case a.Origin == InHandler:
		return cureByState
	case a.Origin == InJob:
		return cureByRecord
	case len(problems) > 0:
		return "-- There is no short cure. These problems tell the operator, who must finish the work: " + strings.Join(problems, ", ") +
			"\n-- A director that has died reports job-failed only when it returns."
	}
	return "-- There is no short cure, and no problem tells the operator. Let a job look whether the work is done."
}

// outdatedTest returns a Lua condition that is true once the event of a handler no longer holds.
func outdatedTest(a Action) string {
	if a.Event == "up" || a.Event == "down" {
		return "ev.server.state ~= ev.new"
	}
	return "... --[[ the event no longer holds ]]"
}

// cureForMore returns the cure for a call that a disturbance has caused or repeated.
func cureForMore(a Action) string {
	switch a.Origin {
	case InHandler:
		return cureByMemory
	case InRemedy:
		return cureForRemedy
	}
	return cureByStore
}
