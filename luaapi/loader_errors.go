package luaapi

import (
	"errors"
	"fmt"
	"strconv"
	"sync"

	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// errorf records an error in the call at a position. Loading continues, so that all errors of a file are found.
func (ld *loader) errorf(at host.Position, format string, values ...any) {
	ld.pathErrorf(at, nil, format, values...)
}

// fieldErrorf is like [loader.errorf], but points to one field of the table that was passed to the call.
func (ld *loader) fieldErrorf(at host.Position, field, format string, values ...any) {
	ld.pathErrorf(at, []string{field}, format, values...)
}

// pathErrorf is like [loader.fieldErrorf] for a field in nested tables. Each element of path is the name of a field or
// the index of an item.
func (ld *loader) pathErrorf(at host.Position, path []string, format string, values ...any) {
	m := Mistake{File: ld.rt.Name, Text: fmt.Sprintf(format, values...)}
	column := 0
	if chunk := ld.chunkOf(at.File); chunk != nil {
		m.File = at.File
		m.Line, column = fieldPosition(chunk, at.Line, path)
	}
	ld.addMistake(m, column)
}

// fieldPosition returns the line and column of a field in the table of the call in line callLine. If the field is not
// written literally there, it returns the position of the nearest enclosing field that is, or else that of the call.
func fieldPosition(chunk *syntax.Chunk, callLine int, path []string) (line, column int) {
	// Package args and the library's Lua code both give the index of an item as a string of digits.
	steps := make([]any, len(path))
	for i, name := range path {
		steps[i] = name
		if index, err := strconv.Atoi(name); err == nil {
			steps[i] = index
		}
	}
	for depth := len(steps); depth > 0; depth-- {
		if line, column, ok := chunk.FieldLine(callLine, steps[:depth]...); ok {
			return line, column
		}
	}
	return callLine, 0
}

// finishTable records the errors that were found while reading a table, and reports whether there were none. Call it
// after reading all fields, because a field that was not read counts as unknown.
func (ld *loader) finishTable(at host.Position, f *args.Fields) bool {
	f.Suggest(ld.translation.keywords[at])
	mistakes := f.Done()
	for _, m := range mistakes {
		ld.pathErrorf(at, m.Path, "%s", m.Text)
	}
	return len(mistakes) == 0
}

// addMistake records an error with an excerpt of its line. A column of 0 means that the column is unknown.
func (ld *loader) addMistake(m Mistake, column int) {
	if chunk := ld.chunkOf(m.File); chunk != nil {
		m.excerpt = chunk.Excerpt(m.Line, column)
		m.Text += chunk.CommentHint(m.Line)
	}
	ld.mistakes.List = append(ld.mistakes.List, m)
}

// reportRunError records a Lua error that has ended the run of the file.
func (ld *loader) reportRunError(err error) {
	if errors.Is(err, errAlreadyReported) {
		return
	}
	m := Mistake{File: ld.rt.Name, Text: err.Error()}
	var luaErr *vm.Error
	if errors.As(err, &luaErr) && luaErr.Line > 0 {
		m = Mistake{File: luaErr.File, Line: luaErr.Line, Text: luaErr.Message}
	}
	ld.addMistake(m, 0)
}

// reportRepeatedFields reports fields that appear twice in one table, where Lua would silently drop the first value.
func (ld *loader) reportRepeatedFields() {
	for _, chunk := range ld.chunks {
		for _, r := range chunk.Repeats() {
			ld.reportRepeatedField(chunk, r)
		}
	}
}

func (ld *loader) reportRepeatedField(chunk *syntax.Chunk, r syntax.Repeat) {
	text := fmt.Sprintf("field %q is already set in line %d", r.Name, r.First)
	if r.Name == "check" {
		text += " (several checks are a list: check = { check.tcp {}, check.http {} })"
	}
	ld.addMistake(Mistake{File: chunk.Name(), Line: r.Line, Text: text}, r.Column)
}

// reportIncomplete reports virtual servers without a table, and objects that nothing uses. If a Lua error has ended the
// file early, it omits what is probably just a consequence: the last virtual server, and all unused objects.
func (ld *loader) reportIncomplete(runFailed bool) {
	calls := ld.serviceCalls
	if runFailed && len(calls) > 0 {
		calls = calls[:len(calls)-1]
	}
	ld.reportMissingTables(calls)
	if !runFailed {
		ld.reportUnused()
	}
}

// reportMissingTables reports the calls of virtual_server "ADDR" that were not followed by a table.
func (ld *loader) reportMissingTables(calls []*serviceCall) {
	for _, call := range calls {
		if !call.everHadTable {
			ld.errorf(call.at, "virtual_server %q has no table: write virtual_server %q { ... }", call.addr, call.addr)
		}
	}
}

// reportUnattached reports the expected uses that did not happen, and the servers that are in no virtual server.
func (ld *loader) reportUnattached(expected []*expectedUse, servers []*realServer) {
	for _, use := range expected {
		if !use.used {
			ld.errorf(use.at, "%s", use.text)
		}
	}
	for _, rs := range servers {
		if rs.everHadService || !rs.dest.Addr.IsValid() {
			continue
		}
		ld.errorf(rs.at, "real_server %s does not belong to a virtual server", rs.dest.Addr)
		// A server's table is normally read by its virtual server. It is read here so that its errors are reported too.
		ld.readServer(ld.rt.VM.State(), rs, serverDefaults{dest: ipvs.Destination{Weight: 1}})
	}
}

// reportUnused reports servers, checks and sources that have no effect, and a file that declares nothing at all.
func (ld *loader) reportUnused() {
	ld.reportUnattached(ld.expectedUses, ld.servers)
	// With data.follow, unused checks and sources may be meant for items that have not arrived yet.
	if len(ld.followers) > 0 {
		return
	}
	// Another error, such as a misspelt field, may be the reason why something is unused.
	if len(ld.mistakes.List) > 0 {
		return
	}

	ld.reportUnusedChecks()
	ld.rt.sources.NoteUnused()
	if len(ld.mistakes.List) == 0 && ld.declaresNothing() {
		const text = "declares nothing: no virtual_server, no on(), no schedule; to remove its services, " +
			"delete the file (one that other files require belongs in a subdirectory)"
		ld.addMistake(Mistake{File: ld.rt.Name, Text: text}, 0)
	}
}

func (ld *loader) reportUnusedChecks() {
	// A check that a required file offers may be meant for other policies. The search runs only if a check is unused.
	exported := sync.OnceValue(func() map[*checkObject]string { return ld.required.exportedChecks(ld.rt) })
	for _, call := range ld.checks {
		if ld.inUse[call.object] || exported()[call.object] != "" {
			continue
		}
		ld.errorf(call.object.at, "%s is not used: assign it to the field check of a virtual server or a real server",
			call.what)
	}
}

// declaresNothing reports whether the policy would have no effect.
func (d *draft) declaresNothing() bool {
	declarations := len(d.services) + len(d.jobs) + len(d.windows) + len(d.vips) + len(d.handlers)
	return declarations == 0 && d.share == nil
}
