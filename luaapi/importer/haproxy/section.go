package haproxy

import (
	"fmt"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// A line is a directive of a section.
type line struct {
	at       emit.Position
	name     string // "server"; with its second word for "option httpchk" and "timeout check"
	args     []string
	negated  bool // by "no"
	comments emit.Remarks
	err      error // why its words are not what HAProxy reads
	used     bool
	noted    bool // a rule or a limit has its note
}

// arg returns an argument, or "".
func (l *line) arg(i int) string {
	if i < len(l.args) {
		return l.args[i]
	}
	return ""
}

// A section is a frontend, a backend, or another part of the file.
type section struct {
	head     *line
	defaults *section
	lines    []*line
	acls     map[string][]*line // by name
	remarks  emit.Remarks
}

const sectionKinds = "global defaults frontend backend listen resolvers peers userlist mailers cache program ring " +
	"http-errors log-forward fcgi-app crt-store traces acme log-profile healthcheck"

// maxLines bounds the directives of all files, and maxDefaults those of all defaults, which each backend reads.
const maxLines, maxDefaults = 300_000, 1000

// readSections returns the sections of files that are read one after the other.
func readSections(files []emit.File, env environment) ([]*section, error) {
	in := &section{head: &line{}}
	all, defaults := []*section{in}, map[string]*section{} // "" is the last one
	lines := map[bool]int{}                                // in defaults, and elsewhere
	var comments emit.Remarks
	for at, text := range emit.Lines(files...) {
		words, comment, err := split(text, env)
		if len(words) == 0 {
			comments.Comment(comment)
			continue
		}
		lines[in.is("defaults")]++
		if lines[true] > maxDefaults || lines[false] > maxLines {
			return nil, fmt.Errorf("%v: more than %d directives, or %d in defaults: import the configuration in parts", at, maxLines, maxDefaults)
		}
		l := newLine(words)
		comments.Comment(l.label(comment))
		l.at, l.err, l.comments = at, err, comments.Take()
		env.expandAddress(l)
		if in.is("global") {
			env.set(l)
		}
		if !among(l.name, sectionKinds) {
			in.add(l)
			continue
		}
		in = &section{head: l}
		if in.is("backend listen") {
			in.remarks = l.comments.Take()
		}
		if l.arg(1) == "from" {
			in.defaults = defaults[l.arg(2)]
		} else if in.is("defaults") && l.arg(0) == "from" && len(l.args) > 1 { // it has no name
			in.defaults = defaults[l.arg(1)]
		} else if !in.is("defaults") {
			in.defaults = defaults[""]
		}
		all = append(all, in)
		if in.is("defaults") {
			defaults[""], defaults[l.arg(0)] = in, in
		}
	}
	in.remarks = append(in.remarks, comments...)
	return all, nil
}

// globalSection returns one section with the lines of all global ones.
func globalSection(sections []*section) *section {
	global := &section{head: &line{name: "global"}}
	for _, s := range sections {
		if s.is("global") {
			global.lines = append(global.lines, s.lines...)
		}
	}
	return global
}

func newLine(words []string) *line {
	negated := words[0] == "no" && len(words) > 1
	if negated {
		words = words[1:]
	}
	n := 1
	if among(words[0], "option timeout external-check") && len(words) > 1 {
		n = 2
	}
	return &line{name: strings.Join(words[:n], " "), args: words[n:], negated: negated}
}

// label returns the comment at the end of a line. It names the directive if the policy has no line for that.
func (l *line) label(comment string) string {
	comment = strings.Trim(comment, "# \t")
	if comment == "" || l.name == "server" || among(l.name, sectionKinds) {
		return comment
	}
	return l.name + ": " + comment
}

// takeComments removes the comments of a section and of its lines, and returns them. Its notes stay.
func (s *section) takeComments() emit.Remarks {
	all := s.head.comments.Take()
	for _, l := range s.lines {
		all = append(all, l.comments.Take()...)
	}
	return all
}

// after returns the argument that follows a word, or "".
func (l *line) after(word string) string {
	if i := slices.Index(l.args, word); i >= 0 {
		return l.arg(i + 1)
	}
	return ""
}

func (s *section) add(l *line) {
	s.lines = append(s.lines, l)
	if l.name != "acl" || len(l.args) == 0 {
		return
	}
	if s.acls == nil {
		s.acls = map[string][]*line{}
	}
	s.acls[l.arg(0)] = append(s.acls[l.arg(0)], l)
}

func (s *section) is(kinds string) bool { return among(s.head.name, kinds) }

func (s *section) name() string { return s.head.arg(0) }

// all returns the lines with one of the names: the section's own, or if it has none, those of its defaults.
func (s *section) all(names ...string) (found []*line) {
	for ; s != nil && found == nil; s = s.defaults {
		for _, l := range s.lines {
			if slices.Contains(names, l.name) {
				l.used, found = true, append(found, l)
			}
		}
	}
	return found
}

// has reports whether the section itself has a line with the name. It does not mark that line as used.
func (s *section) has(name string) bool {
	return slices.ContainsFunc(s.lines, func(l *line) bool { return l.name == name })
}

// own returns the lines of the section itself with the name. It does not mark them as used.
func (s *section) own(name string) []*line {
	return slices.DeleteFunc(slices.Clone(s.lines), func(l *line) bool { return l.name != name })
}

// last returns the last line of [section.all], or an empty one.
func (s *section) last(names ...string) *line {
	found := s.all(names...)
	if len(found) == 0 || found[len(found)-1].negated {
		return &line{at: s.head.at}
	}
	return found[len(found)-1]
}
