package faults

import (
	"slices"
	"strings"
)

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
