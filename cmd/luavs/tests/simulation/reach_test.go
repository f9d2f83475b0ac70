package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
)

// A rule finds nothing where no scenario goes. This file counts what the fixed seeds reach, and compares that with
// everything that LuaVS has.

// A category is a kind of thing that is counted.
type category string

const (
	field          category = "field"
	commandVerb    category = "command"
	commandOption  category = "option of a command"
	rotationRule   category = "rule of rotation"
	problemKind    category = "kind of problem"
	promise        category = "promise"
	interrupted    category = "restart or reload during"
	comparison     category = "comparison of Invisible"
	excused        category = "exception"
	knownViolation category = "known violation"
)

type goal struct {
	category category
	name     string
}

func (g goal) String() string { return fmt.Sprintf("%s: %s", g.category, g.name) }

// A tally says how often each thing was drawn or took effect.
type tally map[goal]int

func (t tally) add(c category, name string) { t[goal{c, name}]++ }

// unreached has what the simulator leaves out, with the reason.
var unreached = map[goal]string{
	{field, "virtual_server.silence"}: "It only hides problems.",
	{field, "virtual_server.on"}:      "It only registers handlers, as the function on does.",

	{field, "virtual_server.proxy_protocol"}:  "It moves no client, and only the built-in proxy has it.",
	{field, "virtual_server.log_connections"}: "It moves no client, and only the built-in proxy has it.",

	{commandVerb, request.DoClose}:  "It is a maintenance of every server, whose sharing and saving the verb maintenance reaches.",
	{commandVerb, request.DoReopen}: "It only ends what close begins.",

	{commandOption, "All"}:    "It only accepts an ambiguous name.",
	{commandOption, "Within"}: "It only refuses commands.",
	{commandOption, "Amends"}: "Only the dashboard offers it, and it writes the same records as a drain or a maintenance.",
	{commandOption, "Repeat"}: "It only changes the reply.",

	{commandOption, "Services"}: "Only close and reopen take it.",

	{rotationRule, "pace of weights"}: "The simulated kernel has no rate of connections, so this is left to the kernel tests.",

	{rotationRule, "requested weight 0"}: "It only keeps a computed weight from overriding weight 0, which the stories of luavs test cover.",

	unprovoked(problem.WindowRefused): "It only delays a maintenance, which the stories of luavs test cover.",

	{rotationRule, "VRRP pin"}:    noPin,
	unprovoked(problem.PinFailed): noPin,

	unprovoked(problem.SorryPageFailed):     noSockets,
	unprovoked(problem.DashboardFailed):     noSockets,
	unprovoked(problem.ListenerFailed):      noSockets,
	unprovoked(problem.TLSFilesInvalid):     noSockets,
	unprovoked(problem.KeyExpiring):         noSockets,
	unprovoked(problem.OutageUnconfirmed):   noHost,
	unprovoked(problem.DiagnosisFailed):     noHost,
	unprovoked(problem.VIPUnconfirmed):      noHost,
	unprovoked(problem.ObserveLate):         noHost,
	unprovoked(problem.PrerequisiteMissing): noHost,
	unprovoked(problem.PolicyOverloaded):    "Lua takes no virtual time.",
	unprovoked(problem.PeerDiffers):         "It moves no client, and the directors of a scenario have one policy.",
	unprovoked(problem.NoPolicy):            "Without a policy, there is neither a virtual server nor a notifier to judge.",
	unprovoked(problem.VIPUnserved):         "It takes a director without virtual servers, and each rule judges one.",
	unprovoked(problem.DaemonCrashed):       "A simulated daemon has no process that could leave a trace.",
	unprovoked(problem.StateUnwritable):     realDisk,
	unprovoked(problem.CommandUnsaved):      realDisk,
	unprovoked(problem.PolicyUnsaved):       "It takes 16 MiB of policy, and moves no client.",
	unprovoked(problem.MasterNotRepeated):   "It only withholds an event from handlers, and moves no client.",
	unprovoked(problem.ListFull):            "It takes a million entries, and is looked for in real time.",
}

const (
	noPin     = "LuaVS pins no service to a simulated VIP, so this is left to the kernel tests."
	noSockets = "A simulated daemon opens no port, so it has no API and no dashboard."
	noHost    = "A simulated daemon does not examine its host."
	realDisk  = "The disk is real, and cannot be made to fail."
)

func unprovoked(name problem.Name) goal { return goal{problemKind, string(name)} }

func wantFullReach(t *testing.T, total tally) {
	for _, g := range slices.SortedFunc(maps.Keys(total), func(a, b goal) int { return cmp.Compare(a.String(), b.String()) }) {
		t.Logf("%6d  %v", total[g], g)
	}

	goals := allGoals(t)
	for _, g := range goals {
		if total[g] == 0 && unreached[g] == "" {
			t.Errorf("no fixed seed reaches the %v; add an episode or a mishap, or list it in unreached", g)
		}
	}
	for g := range unreached {
		if total[g] > 0 || !slices.Contains(goals, g) {
			t.Errorf("the %v is reached or gone; delete it from unreached", g)
		}
	}
	for _, d := range knownViolations {
		if total[goal{knownViolation, string(d)}] == 0 {
			t.Errorf("no fixed seed finds that %s; if that is fixed, delete it from knownViolations", d)
		}
	}
	skipped, made := total[goal{comparison, "skipped"}], total[goal{comparison, "made"}]
	if 5*skipped > skipped+made {
		t.Errorf("exceptions skip %d of %d comparisons of the rule Invisible; want at most a fifth", skipped, skipped+made)
	}
}

func allGoals(t *testing.T) (all []goal) {
	add := func(c category, names ...string) {
		if len(names) == 0 {
			t.Errorf("found no %s", c)
		}
		for _, name := range names {
			all = append(all, goal{c, name})
		}
	}
	stubs := readFile("luaapi/stubs/luavs.d.lua") + readFile("luaapi/stubs/policies.d.lua")
	add(field, fieldsOf("virtual_server", "luavs.ServiceFields", stubs)...)
	add(field, fieldsOf("real_server", "luavs.ServerFields", stubs)...)
	for _, name := range builtInPolicies() {
		parameter := submatches(`@param fields\?? (\{.*\}|[\w.]+).*\n(?:---.*\n)*function `+name+`\(`, stubs)
		add(field, fieldsOf(name, parameter[0], stubs)...)
	}
	add(commandVerb, append(request.Verbs(), request.DoYield)...)
	for _, f := range commandOptions() {
		add(commandOption, f.Name)
	}
	// The package of the rules is private to the engine.
	add(rotationRule, submatches(`\{name: "(.*?)"`, readFile("engine/rotation/rules.go"))...)
	for _, kind := range problem.Kinds() {
		add(problemKind, string(kind.Name))
	}
	add(promise, "alert", "choice", "drain", "expiry", "slow start")
	add(interrupted, slices.Collect(maps.Keys(activities))...)
	return all
}

const repository = "../../../../"

func readFile(path string) string {
	text, err := os.ReadFile(repository + path)
	must(err)
	return string(text)
}

func submatches(pattern, text string) (all []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// fieldsOf returns the fields that a function takes, given their type in the editor definitions.
func fieldsOf(function, luaType, stubs string) (all []string) {
	names := submatches(`(\w+)\??:`, luaType)
	for _, class := range submatches(`@class `+regexp.QuoteMeta(luaType)+`\b.*\n((?:---.*\n)*)`, stubs) {
		names = submatches(`@field (\w+)`, class)
	}
	for _, name := range names {
		all = append(all, function+"."+name)
	}
	return all
}

// tablePattern matches the beginning of a table with the function that takes it, the end of a table, and a field.
var tablePattern = regexp.MustCompile(`([\w.]*) ?(?:"[^"\n]*" )?\{|\}|(\w+) = `)

// addFields counts the fields in a policy, under the function that takes them.
func (t tally) addFields(policy string) {
	var functions []string
	for _, match := range tablePattern.FindAllStringSubmatch(policy, -1) {
		last := len(functions) - 1
		switch {
		case strings.HasSuffix(match[0], "{"):
			functions = append(functions, match[1])
		case last < 0:
		case match[0] == "}":
			functions = functions[:last]
		case strings.HasSuffix(functions[last], "_server"), strings.HasPrefix(functions[last], "policy."):
			t.add(field, functions[last]+"."+match[2])
		}
	}
}

// commandOptions returns the fields of a command and of its submission.
func commandOptions() []reflect.StructField {
	all := reflect.VisibleFields(reflect.TypeFor[request.Submission]())
	return slices.DeleteFunc(all, func(f reflect.StructField) bool { return f.Anonymous })
}

func (t tally) addOptions(o request.Submission) {
	t.add(commandVerb, o.Do)
	for _, f := range commandOptions() {
		if !reflect.ValueOf(o).FieldByIndex(f.Index).IsZero() {
			t.add(commandOption, f.Name)
		}
	}
}

// explanations has what luavs why says when a rule of rotation has overridden the policy.
var explanations = map[string]string{
	"backup tiers": "backup of tier",
	"replacement":  "kept until a new server is up",
	"weight zero":  "would still send it clients at weight 0",
	"sorry page":   "sorry page: no server is left",
	"deselection":  "until its connections finish",
	"suspects":     "suspect: ",
	"max_change":   "max_change delays its removal",
}

// addStatus counts the problems that are open, and the rules of rotation that are in effect. The kernel counts the hash
// order.
func (t tally) addStatus(all status.Status) {
	if len(all.Policies) == 0 {
		// The daemon is still starting.
		return
	}
	problems := all.Open
	for _, policy := range all.Policies {
		for _, service := range policy.Services {
			problems = slices.Concat(problems, service.Open)
			t.addRules(service)
		}
	}
	for _, p := range problems {
		t.add(problemKind, string(p.Name))
	}
}

func (t tally) addRules(service status.ServiceStatus) {
	service.Explain()
	text, err := json.Marshal(service.Decision)
	must(err)
	for rule, explanation := range explanations {
		if strings.Contains(string(text), explanation) {
			t.add(rotationRule, rule)
		}
	}
	isKept := func(d ipvs.DestinationEntry) bool { return d.Weight > 0 && service.View.Server(d.Addr) == nil }
	if rejected := service.View.Rejected; rejected != nil && slices.ContainsFunc(rejected.Destinations, isKept) {
		t.add(rotationRule, "rejected steps")
	}
	if len(service.Draining) > 0 {
		t.add(rotationRule, "table entry")
	}
	for _, s := range service.Servers {
		if s.AdminState != nil && service.Basis.LastGood.Choice(netip.MustParseAddrPort(s.Addr)).ReturnedWeight() > 0 {
			t.add(rotationRule, "drains and maintenance")
		}
	}
}

// activities tells from the status what is under way.
var activities = map[string]func(status.ServiceStatus) bool{
	"a drain":              func(s status.ServiceStatus) bool { return len(s.Draining) > 0 },
	"a step of max_change": func(s status.ServiceStatus) bool { return len(s.Postponed) > 0 },
	"an absence":           func(s status.ServiceStatus) bool { return len(s.Absent) > 0 },
	"a hold-down":          onAnyServer(func(s status.ServerStatus) bool { return s.Held.After(time.Now()) }),
	"a slow start":         onAnyServer(func(s status.ServerStatus) bool { return s.InSlowStart }),
	"an expiring command":  onAnyServer(func(s status.ServerStatus) bool { return s.AdminState != nil && !s.AdminState.Expires.IsZero() }),
}

func onAnyServer(is func(status.ServerStatus) bool) func(status.ServiceStatus) bool {
	return func(s status.ServiceStatus) bool { return slices.ContainsFunc(s.Servers, is) }
}

func (t tally) addInterruption(pool status.ServiceStatus) {
	for name, isUnderWay := range activities {
		if isUnderWay(pool) {
			t.add(interrupted, name)
		}
	}
}
