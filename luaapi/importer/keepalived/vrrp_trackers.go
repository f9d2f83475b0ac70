package keepalived

import (
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"luavs/luaapi/importer/emit"
)

// A trackKind is the block in which an instance or a group lists what it tracks.
type trackKind string

const (
	trackScript    trackKind = "track_script"
	trackProcess   trackKind = "track_process"
	trackFile      trackKind = "track_file"
	trackInterface trackKind = "track_interface"
)

// trackKinds are the kinds of the blocks that define a tracker.
var trackKinds = map[string]trackKind{
	"vrrp_script": trackScript, "vrrp_track_process": trackProcess, "vrrp_track_file": trackFile, "track_file": trackFile,
}

// pollEvery is the interval for processes and interfaces, of which keepalived hears from the kernel.
const pollEvery = 500 * time.Millisecond

// A tracker is a block that defines something to track.
type tracker struct {
	section
	head       *entry
	isUsed     bool
	declared   bool
	isOptional bool   // its script is missing or not executable here, and keepalived disables such a script
	local      string // the variable with its check; empty: it has none
}

type trackerName struct {
	kind trackKind
	name string
}

type trackers map[trackerName]*tracker

// define adds a block. Of two with the same name, the first holds.
func (all trackers) define(e *entry) *tracker {
	t := &tracker{section: sectionOf(e), head: e}
	if name := (trackerName{trackKinds[e.value(0)], e.value(1)}); all[name] == nil {
		all[name] = t
	}
	return t
}

// declare writes the check of a tracker as a variable, once. That of a file is written where it is used,
// because it contains the weight.
func (c *converter) declare(t *tracker) {
	if t.declared {
		return
	}
	t.declared = true
	kind, check := trackKinds[t.head.value(0)], ""
	switch {
	case kind == trackFile && !t.isUsed: // it may be for a FILE_CHECK
		return
	case !t.isUsed:
		c.p.Note(t.head.at, emit.LeftOut, "%s: nothing tracks it; left out", t.head.text)
		return
	case kind == trackScript:
		check = c.trackedScript(t)
	case kind == trackProcess:
		check = c.trackedProcess(t)
	default:
		c.noteInitFile(t.section, emit.Impossible)
	}
	c.noteRest(t.head, t.section, trackerWords)
	writeComments(c.p, t.head.below)
	if check != "" {
		t.local = c.failover.newLocal("track_" + t.head.value(1))
		c.separate()
		c.p.Line("local "+t.local+" = "+check, t.head.comment)
	}
}

var notInName = regexp.MustCompile(`\W`)

// newLocal returns a name for a variable that no other has.
func (f *failover) newLocal(wanted string) string {
	base := notInName.ReplaceAllString(wanted, "_")
	name := base
	for n := 2; f.locals[name]; n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	f.locals[name] = true
	return name
}

func (c *converter) trackedScript(t *tracker) string {
	script := t.line("script")
	if words := strings.Fields(script.value(1)); len(words) > 1 && filepath.Base(words[0]) == "luavs" && words[1] == "fit" {
		c.p.Note(script.at, emit.LeftOut, "%s: vrrp already tracks whether the director is eligible; set its field fit to add conditions", script.text)
		return ""
	}
	command, _ := commandOf(script)
	switch {
	case len(command) == 0:
		c.p.Note(t.head.at, emit.LeftOut, "%s: keepalived ignores it, because it names no program", t.head.text)
		return ""
	case isShellLine(command):
		write(c.p, script, disabledShellLine)
		return ""
	}
	user := t.line("user").value(1)
	constructor, f := c.scriptCheck(script, user)
	t.isOptional = constructor == execCheck && c.mayLack(command, user)
	interval := max(1, t.integer("interval", 1, 0, maxNumber))
	f.Duration("every", time.Duration(interval)*time.Second)
	f.Duration("timeout", time.Duration(max(1, t.integer("timeout", interval, 0, maxNumber)))*time.Second)
	f.Number("rise", t.integer("rise", 1, 1, maxNumber))
	f.Number("fall", t.integer("fall", 1, 1, maxNumber))
	if t.has("init_fail") {
		f.Text("initial", "fully-down")
	}
	return constructor + " " + f.String()
}

func (c *converter) trackedProcess(t *tracker) string {
	lines := t.all("process")
	if len(lines) == 0 || lines[0].value(1) == "" {
		c.p.Note(t.head.at, emit.LeftOut, "%s: keepalived ignores it, because it names no process", t.head.text)
		return ""
	}
	command := lines[0].words[1:]
	f := emit.Texts(command[0])
	if t.has("full_command") || t.has("param_match") || len(command) > 1 {
		f = nil
		f.Text("match", commandPattern(command, t.line("param_match")))
	}
	if quorum := t.integer("quorum", 1, 1, math.MaxUint16); quorum > 1 {
		f.Number("min", quorum)
	}
	if most := t.integer("quorum_max", -1, 0, math.MaxUint16); most >= 0 {
		f.Code("max", most)
	}
	f.Duration("every", pollEvery)
	delay := t.number("delay", 0, maxNumber)
	f.Number("rise", pollsFor(t.number("fork_delay", delay, maxNumber)))
	f.Number("fall", pollsFor(t.number("terminate_delay", delay, maxNumber)))
	return "check.process " + f.String()
}

// pollsFor returns how many results in a row span a delay in seconds, or 0 without a delay.
func pollsFor(delay float64) int {
	if delay == 0 {
		return 0
	}
	return int(math.Ceil(delay/pollEvery.Seconds())) + 1
}

// commandPattern returns the expression for the command lines that match a program and its parameters.
func commandPattern(command []string, match *entry) string {
	pattern := "^" + regexp.QuoteMeta(strings.Join(command, " "))
	hasParameters := len(command) > 1
	switch mode := match.value(1); {
	case mode == "initial" && hasParameters:
		return pattern
	case mode == "partial", mode == "initial", match.text == "" && !hasParameters:
		return pattern + "( |$)"
	}
	return pattern + "$"
}

// noteInitFile reports if keepalived would write what a missing file does not stand for.
func (c *converter) noteInitFile(file section, level emit.Level) {
	e := file.line("init_file")
	if e.text != "" && slices.ContainsFunc(e.words[1:], func(word string) bool { return word != "0" }) {
		c.p.Note(e.at, level, "%s: LuaVS does not write the file, and a missing one counts as 0; write it before LuaVS starts", e.text)
	}
}
