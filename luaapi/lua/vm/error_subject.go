package vm

import (
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// panicExplained is what raises the errors of a protected call or coroutine. The failed
// instruction is still known here, so that the message can name the values that it used.
func panicExplained(L *lua.LState) {
	if raised := Of(L).opts.Raised; raised != nil {
		raised(L)
	}
	v := L.Get(-1)
	if text, ok := v.(lua.LString); ok {
		v = lua.LString(explain(L, string(text)))
	}
	err := &lua.ApiError{Type: lua.ApiErrorRun, Object: v}
	if callDepth(L) > deepCalls {
		err.StackTrace = strings.Join(traceback(L), "\n")
	}
	panic(err)
}

// deepCalls is from how many calls inside each other on gopher-lua does not make the traceback: its
// time grows with the square of their number.
const deepCalls = 100

// failedOperation begins gopher-lua's message for `..` and arithmetic: "cannot perform add operation between nil and nil".
const failedOperation = "cannot perform "

// explanations replace messages of gopher-lua, which begin as the keys do.
var explanations = map[string]func(failure) string{
	noFunction:                     failure.call,
	"attempt to index a non-table": failure.index,
	failedOperation:                failure.operation,
	"__len undefined":              func(f failure) string { return f.say("get the length of", f.b()) },
	"__unm undefined":              func(f failure) string { return f.say("perform arithmetic on", f.b()) },
	"attempt to compare ":          failure.compare,
	"for statement ":               failure.loop,
}

// explain replaces the message of a failed instruction by one that names the values.
func explain(L *lua.LState, text string) string {
	for begin, describe := range explanations {
		place, message, ok := strings.Cut(text, begin)
		if _, _, rest, placed := splitPlace(place); !ok || !placed || rest != "" {
			continue
		}
		isOperation := begin == failedOperation
		if isOperation && !strings.Contains(message, " operation between ") {
			return text // The message of a script can begin with the same words.
		}
		f, ok := failureIn(L, isOperation)
		if !ok {
			return text
		}
		if better := describe(f); better != "" {
			return place + better
		}
		return place + begin + message
	}
	return text
}

// A failure is an instruction that failed.
type failure struct {
	fn    *lua.LFunction
	pc    int
	stack []lua.LValue // registers of the function
}

// failureIn returns the instruction that runs in L. If metamethod is set, it may have called a
// library function that raised the error.
func failureIn(L *lua.LState, metamethod bool) (failure, bool) {
	for level := range 2 {
		dbg, ok := L.GetStack(level)
		if !ok {
			break
		}
		if frame := frameOf(dbg); frame.runsLua() {
			return failure{frame.Fn, frame.Pc - 1, threadStack(L)[frame.LocalBase:]}, true
		}
		if !metamethod {
			break
		}
	}
	return failure{}, false
}

func (f failure) instruction() uint32 { return f.fn.Proto.Code[f.pc] }

// An operand is a value that an instruction uses, with its name in the code, or "".
type operand struct {
	value lua.LValue
	name  string
}

func (f failure) a() operand { return f.register(bytecode.A(f.instruction())) }
func (f failure) b() operand { return f.operand(bytecode.B(f.instruction())) }
func (f failure) c() operand { return f.operand(bytecode.C(f.instruction())) }

// operand returns a register, or a constant.
func (f failure) operand(n int) operand {
	if n >= bytecode.FirstConstant {
		return operand{value: f.fn.Proto.Constants[n-bytecode.FirstConstant]}
	}
	return f.register(n)
}

func (f failure) register(n int) operand { return operand{f.stack[n], nameOfRegister(f.fn, f.pc, n)} }

// say returns "attempt to index 't.list', which is nil".
func (f failure) say(verb string, o operand) string { return "attempt to " + verb + " " + o.String() }

func (o operand) String() string {
	kind := "nil"
	if o.value != lua.LNil {
		kind = "a " + o.value.Type().String()
	}
	switch {
	case o.name != "":
		return fmt.Sprintf("'%s', which is %s", o.name, kind)
	case o.value == lua.LNil:
		return "a nil value"
	}
	return kind
}

func (f failure) call() string {
	o := f.a()
	if bytecode.Operation(f.instruction()) != lua.OP_TFORLOOP {
		if o.name == "" {
			return ""
		}
		return f.say("call", o)
	}
	if _, isTable := o.value.(*lua.LTable); isTable {
		if o.name == "" {
			o.name = "t"
		}
		return fmt.Sprintf("a loop over a table is written with pairs or ipairs: `in pairs(%s)`", o.name)
	}
	return f.say("loop over", o)
}

func (f failure) index() string {
	object, key := f.b(), f.c()
	if op := bytecode.Operation(f.instruction()); op == lua.OP_SETTABLE || op == lua.OP_SETTABLEKS {
		object, key = f.a(), f.b()
	}
	if _, isTable := object.value.(*lua.LTable); isTable || object.name == "" {
		return "" // a table whose metatable has a bad __index
	}
	return f.say("index", object) + fmt.Sprintf(" (key '%s')", key.value)
}

// operation describes a failed `..` or arithmetic. A call is that of the function for `..`.
func (f failure) operation() string {
	i := f.instruction()
	if bytecode.Operation(i) != lua.OP_CALL && bytecode.Operation(i) != lua.OP_TAILCALL {
		o := f.b()
		if _, ok := numberOf(o.value); ok {
			o = f.c()
		}
		return f.say("perform arithmetic on", o)
	}
	for n := bytecode.B(i) - 1; n > 0; n-- {
		if o := f.register(bytecode.A(i) + n); !joinable(o.value) {
			return f.say("concatenate", o)
		}
	}
	return ""
}

// joinable reports whether a value can be an operand of `..`.
func joinable(v lua.LValue) bool {
	_, ok := textOf(v)
	if t, isTable := v.(*lua.LTable); isTable && t.Metatable != lua.LNil {
		return true
	}
	return ok || v.Type() == lua.LTUserData
}

func (f failure) compare() string {
	b, c := f.b(), f.c()
	if b.name == "" && c.name == "" {
		return ""
	}
	return fmt.Sprintf("attempt to compare %v, with %v", b, c)
}

// loop describes a bound of a numeric loop that is no number.
func (f failure) loop() string {
	for n, what := range []string{"start", "end", "step"} {
		if o := f.register(bytecode.A(f.instruction()) + n); o.value.Type() != lua.LTNumber {
			return fmt.Sprintf("the %s of a loop must be a number: it is %v", what, o)
		}
	}
	return ""
}
