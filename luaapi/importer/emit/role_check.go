package emit

import (
	"slices"
	"strings"
)

// This file recognises a check that passes only for the database servers of one role, and names the check of LuaVS that
// tells the other servers from failed ones. It only advises, because a path does not prove who responds.

// patroniPort is the default port of Patroni's API, where the path / also asks for the primary.
const patroniPort = 8008

// patroniPaths are the paths of that API at which only the servers of one role pass.
var patroniPaths = []string{"/primary", "/master", "/leader", "/read-write", "/standby-leader", "/replica"}

// advice has gaps for a directive and for the better check.
const advice = "%s: healthy servers in another role count as down, so the status always shows a problem; " +
	"%s, which knows their roles (docs/how-to/databases.md)"

// A Noter collects the notes of an import.
type Noter interface {
	Note(at Position, level Level, format string, args ...any)
}

// NotePatroni names check.patroni if an HTTP request seems to ask Patroni for a role. The port is 0 if it is unknown.
func NotePatroni(notes Noter, at Position, directive, path string, port int) {
	path, _, _ = strings.Cut(path, "?")
	asksForRoot := path == "" || path == "/"
	asksForPrimary := asksForRoot && port == patroniPort
	if asksForPrimary || slices.Contains(patroniPaths, path) {
		notes.Note(at, Changed, advice, directive, "if this is Patroni, use check.patroni")
	}
}

// NoteRedis names check.redis if a check expects a role in the text with which Redis responds to INFO.
func NoteRedis(notes Noter, at Position, directive, expected string) {
	if strings.Contains(expected, "role:master") || strings.Contains(expected, "role:slave") {
		notes.Note(at, Changed, advice, directive, "use check.redis")
	}
}
