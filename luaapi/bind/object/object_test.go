package object_test

import (
	"fmt"
	"slices"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/object"
)

type counters struct{ InPackets, CPS int }

func (c counters) Total() int { return c.InPackets + c.CPS }

func newPortClass() *object.Class[int] {
	return &object.Class[int]{
		Name: "port",
		Fields: map[string]func(*lua.LState, int) lua.LValue{
			"number": func(_ *lua.LState, n int) lua.LValue { return lua.LNumber(n) },
		},
		Methods: map[string]func(*lua.LState, int) int{
			"open": func(L *lua.LState, _ int) int {
				const what = "open"
				seconds := object.ArgNumber(L, 2, what)
				protocol := object.TextOr(L, 3, what, "tcp")
				count := object.CountOr(L, 4, what, 1)
				L.Push(lua.LString(fmt.Sprintf("%v %s %d", seconds, protocol, count)))
				return 1
			},
		},
		Equal: func(a, b int) bool { return a == b },
		Print: func(n int) string { return fmt.Sprint("port ", n) },
		Call:  func(*lua.LState) int { return 0 },
	}
}

func defineObjects(b *luatest.Bench) {
	L, ports := b.VM.State(), newPortClass()
	for name, number := range map[string]int{"web": 80, "www": 80, "ssh": 22} {
		L.SetGlobal(name, ports.Object(L, number))
	}
	L.SetGlobal("view", object.View(L, "counters", counters{InPackets: 1, CPS: 2}))
}

func TestObjectsOfAClass(t *testing.T) {
	luatest.Run(t, defineObjects, []luatest.Case{
		{Name: "a field", Script: `print(web.number)`, Want: "80"},
		{Name: "equality", Script: `print(web == www, web == ssh)`, Want: "true\tfalse"},
		{Name: "as a string", Script: `print("on " .. web)`, Want: "on port 80"},
		{Name: "as a function", Script: `web()`},
		{Name: "an unknown field", Script: `print(web.numbr)`, Err: `did you mean "number"`},
		{Name: "a write", Script: `web.number = 1`, Err: "read only"},
		{Name: "a dot for a colon", Script: `web.open(1)`, Err: "before the colon"},
	})
}

func TestArguments(t *testing.T) {
	luatest.Run(t, defineObjects, []luatest.Case{
		{Name: "defaults", Script: `print(web:open(0.5))`, Want: "0.5 tcp 1"},
		{Name: "all", Script: `print(web:open(1, "udp", 3))`, Want: "1 udp 3"},
		{Name: "a string for a number", Script: `web:open "1"`, Err: "want a number"},
		{Name: "NaN", Script: `web:open(0/0)`, Err: "want a number"},
		{Name: "infinity", Script: `web:open(1/0)`, Err: "want a number"},
		{Name: "a count of zero", Script: `web:open(1, nil, 0)`, Err: "from 1 up"},
	})
}

func TestViews(t *testing.T) {
	luatest.Run(t, defineObjects, []luatest.Case{
		{Name: "snake case", Script: `print(view.in_packets, view.cps, view:total())`, Want: "1\t2\t3"},
		{Name: "an unknown field", Script: `print(view.in_packet)`, Err: `did you mean "in_packets"`},
		{Name: "a write", Script: `view.cps = 1`, Err: "read only"},
	})
}

func TestTheNamesOfAValue(t *testing.T) {
	L := luatest.New(t).VM.State()
	for value, want := range map[lua.LValue]string{
		newPortClass().Object(L, 80):           "[number] [open] []",
		object.View(L, "counters", counters{}): "[cps in_packets] [total] [cps in_packets]",
		L.NewUserData():                        "[] [] []",
	} {
		fields, methods := object.Members(value)
		slices.Sort(fields)
		if got := fmt.Sprint(fields, methods, object.UnprintedFields(value)); got != want {
			t.Errorf("got the fields, methods and unprinted fields %s, want %s", got, want)
		}
	}
}

func TestATitleDoesNotRepeatTheAddress(t *testing.T) {
	for name, want := range map[string]string{"": "server ::1", "::1": "server ::1", "web": "server ::1 (web)"} {
		if got := object.Titled("server", name, "::1"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
