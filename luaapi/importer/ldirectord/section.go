package ldirectord

import (
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/importer/emit"
)

// The words that ldirectord knows.
const (
	wordsAnywhere = "checktimeout negotiatetimeout checkinterval checkcount failurecount fallback fallback6 fallbackcommand " +
		"quiescent emailalert emailalertfreq emailalertstatus cleanstop smtp "
	wordsGlobal  = wordsAnywhere + "autoreload callback logfile execute fork supervised readdquiescent emailalertfrom maintenancedir"
	wordsVirtual = wordsAnywhere + "real real6 request receive checktype checkcommand checkport login passwd database secret load " +
		"scheduler schedflags persistent netmask protocol ops service httpmethod virtualhost monitorfile servicename comment"
)

// A setting is a line "name = value".
type setting struct {
	at          emit.Position
	name, value string
	comments    emit.Remarks // before and behind a real server
	used        bool
}

// A section is a virtual server, or what stands outside of all.
type section struct {
	head     *setting // virtual = ...
	global   *section
	settings []*setting
	last     map[string]*setting
	servers  []*setting
	remarks  emit.Remarks
	hasError bool // a line has an error, which may be why others seem unused
}

// readSections returns the global settings of a file and its virtual servers.
func readSections(file emit.File) (global *section, virtuals []*section) {
	global = &section{last: map[string]*setting{}}
	in := global
	var comments emit.Remarks
	for at, line := range emit.Lines(file) {
		code, comment, _ := strings.Cut(line, "#") // also within quotes, as ldirectord does
		comments.Comment(comment)
		if strings.TrimSpace(code) == "" {
			continue
		}
		name, value, _ := strings.Cut(code, "=")
		s := &setting{at: at, name: strings.TrimSpace(name), value: strings.TrimSpace(value), comments: comments.Take()}
		if s.name == "virtual" || s.name == "virtual6" {
			in = &section{head: s, global: global, last: map[string]*setting{}, remarks: s.comments}
			virtuals = append(virtuals, in)
			continue
		}
		if code[0] == ' ' || code[0] == '\t' {
			in.add(s)
			continue
		}
		global.add(s)
		// A line that is an error here, most likely for want of indentation, does not end its virtual server.
		if slices.Contains(strings.Fields(wordsGlobal), s.name) {
			in = global
		}
		in.hasError = in.hasError || global.last[s.name] != s
	}
	in.remarks = append(in.remarks, comments...)
	return global, virtuals
}

func (v *section) add(s *setting) {
	known, place := strings.Fields(wordsVirtual), "below virtual"
	if v.head == nil {
		known, place = strings.Fields(wordsGlobal), "at the beginning of a line"
	} else if s.name == "real" || s.name == "real6" {
		v.servers = append(v.servers, s)
		return
	}
	v.remarks = append(v.remarks, s.comments...)
	if !slices.Contains(known, s.name) {
		v.remarks.Note(s.at, emit.Impossible, "%s: ldirectord has no such keyword %s%s", s.name, place, args.Hint(s.name, known))
		v.hasError = true
		return
	}
	if end := strings.LastIndexByte(s.value, '"'); end > 0 && s.value[0] == '"' {
		s.value = s.value[1:end]
	} else if end == 0 {
		v.remarks.Note(s.at, emit.Impossible, "%s: the quote is not closed; # begins a comment even within quotes", s.name)
	}
	v.settings, v.last[s.name] = append(v.settings, s), s
}

// get returns the setting with the first of these names: the section's own, else the global one, else
// an empty one.
func (v *section) get(names ...string) *setting {
	for in := v; in != nil; in = in.global {
		for _, name := range names {
			if s := in.last[name]; s != nil {
				s.used = true
				return s
			}
		}
	}
	return &setting{at: v.head.at}
}

func (v *section) text(name string) string { return v.get(name).value }

// number returns the value of a setting, or 0 if there is none.
func (v *section) number(s *setting) int {
	n, err := strconv.ParseUint(strings.TrimSuffix(s.value, "s"), 10, 31)
	if err != nil && s.name != "" {
		v.reject(s, "expected a number")
		return 0
	}
	return int(n)
}

func (v *section) yes(name string) bool {
	s := v.get(name)
	if s.name != "" && s.value != "yes" && s.value != "no" {
		v.reject(s, "expected yes or no")
	}
	return s.value == "yes"
}

func (v *section) reject(s *setting, why any) {
	v.hasError = true
	v.remarks.Note(s.at, emit.Impossible, "%s = %s: %v", s.name, s.value, why)
}

// noteUnused tells what became of the settings that the policy does not use.
func (v *section) noteUnused() {
	for _, s := range v.settings {
		if s.used {
			continue
		}
		level, why := v.whyUnused(s)
		if v.last[s.name] != s && s.name != "execute" {
			level, why = emit.Explained, "set again later, and the last value is used"
		}
		v.remarks.Note(s.at, level, "%s: %s", s.name, why) // the value may be a password
	}
}

func (v *section) whyUnused(s *setting) (emit.Level, string) {
	switch s.name {
	case "emailalert":
		return emit.Impossible, "no mail will be sent; add notify.mail { to = " + emit.Quote(s.value) + " }"
	case "callback":
		return emit.Impossible, `run the program in on("reload", f)`
	case "execute":
		return emit.Impossible, "import that file too; one LuaVS runs many policies"
	case "monitorfile":
		return emit.Changed, "LuaVS does not update this file; watch the metric luavs_checks_total"
	case "cleanstop":
		return emit.Changed, "the services stay in the kernel when LuaVS exits, unless it runs with --on-exit flush"
	case "readdquiescent":
		return emit.Changed, "LuaVS always restores a server that another program has removed"
	case "autoreload":
		return emit.LeftOut, "LuaVS always reloads a policy that has changed"
	case "logfile", "supervised":
		return emit.LeftOut, "LuaVS stays in the foreground and logs to standard error"
	}
	if v.hasError {
		return emit.Changed, "left out, perhaps only because of an error in another line; correct that, and import again"
	}
	return emit.LeftOut, "has no effect with the other settings; left out"
}
