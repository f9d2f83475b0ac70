package simulate

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/cmd/luavs/simulate/faults"
)

// A recorder collects the mocks of a test that describe a working world. Any goroutine may use it, and the methods of a
// nil recorder do nothing.
type recorder struct {
	mu    sync.Mutex
	mocks faults.Mocks
}

// note records a mock that has a name and a value, such as a file. It ignores a deletion.
func (r *recorder) note(kind faults.MockKind, name string, value lua.LValue) {
	if r != nil && value != lua.LNil {
		r.add(faults.Mock{Kind: kind, Name: name}, value)
	}
}

func (r *recorder) add(m faults.Mock, value lua.LValue) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m.Value = faults.Literal(value)
	r.mocks.Add(m)
}

// noteAnswer records the response to the calls that match a pattern.
func (r *recorder) noteAnswer(pattern call, reply check.Reply, written lua.LValue) {
	if r == nil || pattern.director != nil || reply.Reach != check.Answers || reply.Status >= http.StatusInternalServerError {
		return
	}
	r.add(faults.Mock{Kind: faults.Answer, Name: pattern.name, Fields: pattern.luaFields(), IsNegative: !isSuccess(reply)}, written)
}

// noteComputedAnswer records what a function of the test has returned for a call. A saved test cannot contain that
// function, so its result stands for all calls with the same destination.
func (r *recorder) noteComputedAnswer(c call, reply check.Reply, written lua.LValue) {
	r.noteAnswer(c.patternFor(c.destination()), reply, written)
	r.noteAnswer(c.patternFor(c.stableDestination()), reply, written)
}

// noteList records the servers of a source.
func (r *recorder) noteList(l list, written lua.LValue) {
	if len(l.members) > 0 {
		r.note(faults.Source, l.source, written)
	}
}

// noteServer records the response that a server has from the beginning. A later one usually simulates a failure.
func (r *recorder) noteServer(s simulated, reply check.Reply, written lua.LValue) {
	if s.played() > 0 || !isSuccess(reply) {
		return
	}
	for _, addr := range s.addrs {
		name := addr.String()
		if addr.Port() == 0 {
			name = addr.Addr().String()
		}
		r.note(faults.Server, name, written)
	}
}

// noteTrack is [recorder.noteServer] for a tracked check.
func (r *recorder) noteTrack(s simulatedTrack, reply check.Reply, written lua.LValue) {
	if s.played() == 0 && isSuccess(reply) {
		r.note(faults.Track, s.name, written)
	}
}

// noteData records the data files with which a policy has loaded, if its directory lacks them, as it may lack secrets.
// The search examines the real ones where they exist.
func (r *recorder) noteData(d *director, policy string) {
	if r == nil {
		return
	}
	data := d.files.overrides()
	for _, name := range slices.Sorted(maps.Keys(data)) {
		_, err := os.Stat(filepath.Join(filepath.Dir(policy), name))
		isRead := data[name] != nil && slices.Contains(d.readersOf(name), policy)
		if err != nil && isRead {
			r.note(faults.File, name, lua.LString(data[name]))
		}
	}
}

func isSuccess(reply check.Reply) bool {
	hasExpired := !reply.Expires.IsZero() && !reply.Expires.After(time.Now())
	isError := reply.Status >= http.StatusBadRequest || reply.Code != 0
	return reply.Reach == check.Answers && !isError && !hasExpired
}

// luaFields returns a pattern as the second argument of t:answer.
func (c call) luaFields() string {
	fields, headers := &lua.LTable{}, &lua.LTable{}
	for name, part := range c.fields {
		if part != "" {
			fields.RawSetString(name, lua.LString(part))
		}
	}
	for name, part := range c.headers {
		headers.RawSetString(name, lua.LString(part))
		fields.RawSetString("headers", headers)
	}
	return faults.Literal(fields)
}
