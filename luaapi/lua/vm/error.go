package vm

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// An Error is a Lua error that reached the end of its task or of a [Call].
type Error struct {
	File      string   // of the policy; "" if no script line is known
	Line      int      // from 1; 0 if no script line is known
	Message   string   // without the position
	Traceback []string // innermost first: "policy.lua:12: in function 'probe'"
	cause     error    // such as ErrBudget, or the error of a binding
}

// Error returns "file:line: message".
func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Message)
}

// Unwrap returns the cause, such as ErrBudget.
func (e *Error) Unwrap() error { return e.cause }

// overBudget returns the error for a script that exceeds its budget in L.
func (t *task) overBudget(L *lua.LState) error {
	e := &Error{
		Message: fmt.Sprintf("ran longer than its budget of %v without waiting (an endless loop?)", t.budget.limit),
		cause:   ErrBudget,
	}
	if t.vm.loaded {
		e.Message += "; long work calls sleep(0) now and then, or has a larger budget in limits"
	}
	e.Traceback = traceback(L)
	for i := len(t.threads) - 1; i >= 0 && len(e.Traceback) == 0; i-- { // L may run library functions only
		e.Traceback = traceback(t.threads[i].l)
	}
	e.locate()
	return e
}

// errorOf returns an Error for r, which a call of fn raised: a Lua error, or a Go panic
// with its stack.
func errorOf(L *lua.LState, fn lua.LValue, r any, stack []byte) *Error {
	api, ok := r.(*lua.ApiError)
	if !ok {
		return &Error{Message: fmt.Sprintf("internal error: %v\n%s", r, stack)}
	}
	e := &Error{Message: describe(rewriteError(L, fn, api.Object)), Traceback: ownLines(api.StackTrace, fn), cause: goError(api.Object)}
	if file, line, rest, ok := splitPlace(e.Message); ok && e.cause == nil {
		e.File, e.Line, e.Message = file, line, rest
	} else {
		e.locate()
	}
	return e
}

// goError returns the Go error in an error value, or nil. A binding can raise a userdata
// with an error; [VM.Do] and [Call] then return an Error that wraps it.
func goError(v lua.LValue) error {
	if ud, ok := v.(*lua.LUserData); ok {
		err, _ := ud.Value.(error)
		return err
	}
	return nil
}

// describe returns the text of an error value.
func describe(v lua.LValue) string {
	switch v := v.(type) {
	case lua.LString:
		return string(v)
	case lua.LNumber:
		return formatNumber(float64(v))
	case *lua.LTable:
		if s, ok := v.RawGetString("message").(lua.LString); ok {
			return string(s)
		}
		return "error value " + contents(v)
	case nil:
		return "error without a value"
	}
	if err := goError(v); err != nil {
		return err.Error()
	}
	return fmt.Sprintf("error with a %s value instead of a message", v.Type())
}

const (
	shownEntries = 10 // of a table in a message
	shownText    = 100
)

// contents returns the first entries of a table as text.
func contents(t *lua.LTable) string {
	var entries []string
	t.ForEach(func(k, v lua.LValue) {
		text, isText := textOf(v)
		switch {
		case !isText:
			text = v.Type().String()
			if v.Type() == lua.LTBool {
				text = v.String()
			}
		case v.Type() == lua.LTString:
			text = strconv.Quote(text[:min(len(text), shownText)])
		}
		if _, isIndex := k.(lua.LNumber); !isIndex {
			text = k.String() + " = " + text
		}
		entries = append(entries, text)
	})
	if len(entries) > shownEntries {
		entries = append(entries[:shownEntries], "...")
	}
	if len(entries) == 0 {
		return "{}"
	}
	return "{ " + strings.Join(entries, ", ") + " }"
}

var place = regexp.MustCompile(`(?s)^([^\s:]*[^\s:\d][^\s:]*):(\d+): ?(.*)$`)

// splitPlace splits "file:line: rest".
func splitPlace(s string) (file string, line int, rest string, ok bool) {
	m := place.FindStringSubmatch(s)
	if m == nil {
		return "", 0, s, false
	}
	line, err := strconv.Atoi(m[2])
	return m[1], line, m[3], err == nil
}

// locate sets the position from the traceback.
func (e *Error) locate() {
	if len(e.Traceback) > 0 {
		e.File, e.Line, _, _ = splitPlace(e.Traceback[0])
	}
}

// outermost is gopher-lua's name for the first function of any thread.
const outermost = "main chunk"

// ownLines returns the lines of a stack trace that belong to the script. The first
// function was fn.
func ownLines(trace string, fn lua.LValue) []string {
	var own []string
	for line := range strings.Lines(trace) {
		if len(own) == maxTraceback {
			break
		}
		line = strings.TrimSpace(line)
		if _, _, _, ok := splitPlace(line); ok && !strings.HasPrefix(line, "[") && line != "stack traceback:" {
			if at, ok := strings.CutSuffix(line, outermost); ok {
				line = at + nameOfFirst(fn)
			}
			own = append(own, line)
		}
	}
	return own
}

// nameOfFirst returns the name of the first function of a thread.
func nameOfFirst(fn lua.LValue) string {
	f, ok := fn.(*lua.LFunction)
	if !ok || f.IsG || f.Proto.LineDefined == 0 {
		return "the main chunk"
	}
	return fmt.Sprintf("function <%s:%d>", f.Proto.SourceName, f.Proto.LineDefined)
}

// maxTraceback is the number of lines that traceback returns at most.
const maxTraceback = 20

// traceback returns the active functions of L, innermost first.
func traceback(L *lua.LState) []string {
	var lines []string
	for level := 0; len(lines) < maxTraceback; level++ {
		dbg, ok := L.GetStack(level)
		if !ok {
			break
		}
		fn, err := L.GetInfo("fSln", dbg, lua.LNil)
		if err != nil || dbg.CurrentLine <= 0 || strings.HasPrefix(dbg.Source, "[") {
			continue
		}
		in := nameOfFirst(fn)
		switch {
		case dbg.What == "main":
		case strings.HasPrefix(dbg.Name, "<"):
			in = "function " + dbg.Name
		default:
			in = "function '" + dbg.Name + "'"
		}
		lines = append(lines, fmt.Sprintf("%s:%d: in %s", dbg.Source, dbg.CurrentLine, in))
	}
	return lines
}

// rewriteError corrects the text of an error in a call of fn. gopher-lua begins messages
// without a position with a space, and calls the first function of a thread "main chunk"
// or "(anonymous)".
func rewriteError(L *lua.LState, fn, v lua.LValue) lua.LValue {
	s, ok := v.(lua.LString)
	if !ok {
		return v
	}
	text := strings.TrimPrefix(string(s), " ")
	if strings.Contains(text, "bad argument #") {
		text = badArgument.ReplaceAllStringFunc(text, func(m string) string {
			parts := badArgument.FindStringSubmatch(m)
			name := parts[2]
			if strings.ContainsAny(name, " (") {
				name = functionName(L, fn)
			}
			return "bad argument #" + parts[1] + " to '" + name + "' ("
		})
	}
	return lua.LString(text)
}

// noFunction is gopher-lua's message for a call of a value that is not a function.
const noFunction = "attempt to call a non-function object"

var badArgument = regexp.MustCompile(`bad argument #(\d+) to (main chunk|corountine|\(anonymous\)|[^\s'(]+) \(`)

// functionName returns the global name of a function, such as "print" or "string.rep".
func functionName(L *lua.LState, fn lua.LValue) string {
	name := "?"
	L.G.Global.ForEach(func(k, v lua.LValue) {
		if v == fn {
			name = k.String()
		}
		if module, ok := v.(*lua.LTable); ok && module != L.G.Global {
			module.ForEach(func(key, v lua.LValue) {
				if v == fn {
					name = k.String() + "." + key.String()
				}
			})
		}
	})
	return name
}
