package simulate

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/sourcelib"
	"luavs/luaapi/modules/stdlib"
)

// argReply reads an answer: a table, or "hangs" or "refuses".
func (t *test) argReply(L *lua.LState, n int, what string) check.Reply {
	if reach, ok := map[lua.LValue]check.Reach{lua.LString("hangs"): check.Hangs, lua.LString("refuses"): check.Refuses}[L.Get(n)]; ok {
		return check.Reply{Reach: reach}
	}
	f := args.Optional(L, n, what)
	a := check.Reply{
		Status: f.Int("status", 0, 100, 599), Text: f.String("text", ""), Code: f.Int("code", 0, 0, 255), After: f.Duration("after", 0, 0),
	}
	if f.Has("body") {
		a.Body = new(f.String("body", ""))
	}
	if f.Has("headers") {
		a.Header = http.Header{}
		for name, value := range f.StringMap("headers") {
			a.Header.Set(name, value)
		}
	}
	if f.Has("json") {
		readJSONBody(f, &a)
	}
	if f.Has("records") {
		a.Records = append([]string{}, f.Strings("records")...)
	}
	if f.Has("expires") {
		t.start()
		a.Expires = time.Now().Add(f.Duration("expires", 0, 0))
	}
	f.Raise()
	return a
}

// readJSONBody makes the field json the body of a response.
func readJSONBody(f *args.Fields, a *check.Reply) {
	if a.Body != nil {
		f.Mistake("json", "want one of body and json, not both")
	}
	text, err := stdlib.EncodeJSON(f.State(), f.Value("json"))
	if err != nil {
		f.Mistake("json", "%v", err)
	}
	a.Body = &text
	if a.Header == nil {
		a.Header = http.Header{}
	}
	if a.Header.Get("Content-Type") == "" {
		a.Header.Set("Content-Type", "application/json")
	}
}

// argPattern reads the name of a call, and parts of its fields.
func argPattern(L *lua.LState, what string) call {
	c := call{name: object.ArgText(L, 2, what), fields: map[string]string{}, headers: map[string]string{}}
	if callFields[c.name] == nil {
		names := slices.Sorted(maps.Keys(callFields))
		L.RaiseError("%s: unknown call %q%s; there are %s", what, c.name, args.Hint(c.name, names), strings.Join(names, ", "))
	}
	f := args.Optional(L, 3, what)
	for _, field := range callFields[c.name] {
		c.fields[field] = f.String(field, "")
	}
	if strings.HasPrefix(c.name, "http.") {
		for name, part := range f.StringMap("headers") {
			c.headers[strings.ToLower(name)] = part
		}
	}
	if f.Has("director") {
		c.director = asDirector(f.Value("director"))
		if c.director == nil {
			f.Mistake("director", "want one of the directors that t:pair() returns")
		}
	}
	f.Raise()
	return c
}

// addRule implements t:answer(CALL, FIELDS, ANSWER or function).
func addRule(L *lua.LState, t *test) int {
	r := &rule{pattern: argPattern(L, "t:answer")}
	if f, ok := L.Get(4).(*lua.LFunction); ok {
		r.answer = t.answerBy(vm.Of(L), f)
	} else {
		a := t.argReply(L, 4, "t:answer")
		r.answer = func(call) check.Reply { return a }
		t.recorder.noteAnswer(r.pattern, a, L.Get(4))
	}
	t.locked(func() { t.rules = append(t.rules, r) })
	L.Push(t.mockObjects.Object(L, mock{t, r}))
	return 1
}

// A mock is what t:answer returns.
type mock struct {
	*test
	rule *rule
}

func mockClass() object.Class[mock] {
	return object.Class[mock]{
		Name:    "mock",
		Methods: map[string]func(*lua.LState, mock) int{"cancel": cancelMock},
		Print:   func(m mock) string { return m.rule.pattern.String() },
	}
}

// cancelMock implements m:cancel(). Calls in progress may still read the old list of rules.
func cancelMock(_ *lua.LState, m mock) int {
	m.add("test: the mock of %v ends", m.rule.pattern)
	m.locked(func() {
		m.rules = slices.DeleteFunc(slices.Clone(m.rules), func(r *rule) bool { return r == m.rule })
	})
	return 0
}

func (t *test) answerBy(script *vm.VM, f *lua.LFunction) func(call) check.Reply {
	return func(c call) (a check.Reply) {
		err := script.Do(context.Background(), func(L *lua.LState) error {
			_, err := vm.Call(L, L.NewFunction(func(L *lua.LState) int {
				fields := object.StringTable(L, c.fields)
				if c.headers != nil {
					fields.RawSetString("headers", object.StringTable(L, c.headers))
				}
				L.Push(f)
				L.Push(fields)
				L.Call(1, 1)
				a = t.argReply(L, 1, "the function of t:answer")
				t.recorder.noteComputedAnswer(c, a, L.Get(1))
				return 0
			}))
			return err
		})
		if err != nil {
			t.fault(err.Error())
		}
		return a
	}
}

// setList implements t:source(NAME, SERVERS or nil, REASON).
func setList(L *lua.LState, t *test) int {
	const what = "t:source"
	l := list{source: object.ArgText(L, 2, what)}
	if L.Get(3) == lua.LNil {
		l.err = errors.New(object.TextOr(L, 4, what, "failure simulated by the test"))
	} else {
		var err error
		l.members, err = sourcelib.ReadMembers(L, L.CheckTable(3))
		raise(L, what, err)
		t.recorder.noteList(l, L.Get(3))
	}
	t.locked(func() { t.lists = append(t.lists, l) })
	t.listsChanged.Publish(struct{}{}, nil)
	return 0
}

// noteUnusedLists fails a test that names a source that no policy has.
func (t *test) noteUnusedLists() {
	for _, l := range t.lists {
		if !slices.ContainsFunc(t.sources, func(name string) bool { return strings.Contains(name, l.source) }) {
			t.fault("t:source: no source has " + l.source + " in its name; the policy has: " + strings.Join(t.sources, ", "))
		}
	}
}
