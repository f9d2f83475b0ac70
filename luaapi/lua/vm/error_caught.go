package vm

import (
	"slices"

	lua "github.com/yuin/gopher-lua"
)

// maxCaught is how many different errors a task remembers, because an endless loop may catch any number.
const maxCaught = 32

// caughtErrors holds the Go errors that the Lua code of a task has caught, oldest first. That code sees only their
// text, so that every error works as a string. If it passes the text on unchanged, the Go error takes its place again.
type caughtErrors []caughtError

type caughtError struct {
	text   lua.LValue
	raised lua.LValue
}

// catch returns what Lua code receives for a raised value.
func (c *caughtErrors) catch(raised lua.LValue) lua.LValue {
	err := goError(raised)
	if err == nil {
		return raised
	}
	text := lua.LString(err.Error())
	others := slices.DeleteFunc(*c, func(e caughtError) bool { return e.text == text })
	if len(others) == maxCaught {
		others = slices.Delete(others, 0, 1)
	}
	*c = append(others, caughtError{text: text, raised: raised})
	return text
}

// AsRaised returns the userdata with a Go error whose text the running task has caught as v. It returns any other v
// unchanged.
func AsRaised(L *lua.LState, v lua.LValue) lua.LValue {
	th := threadOf(L)
	if th == nil {
		return v
	}
	for _, e := range th.task.caught {
		if e.text == v {
			return e.raised
		}
	}
	return v
}
