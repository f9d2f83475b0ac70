package args

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/clock/schedule"
)

// maxShown is how many bytes of a string a message shows.
const maxShown = 60

// Show returns a value as text for messages: strings in quotes, shortened if they are long, and
// the type of tables and functions.
func Show(v lua.LValue) string {
	switch v := v.(type) {
	case nil, *lua.LNilType:
		return "nil"
	case lua.LString:
		if len(v) > maxShown {
			return strconv.Quote(string(v[:maxShown])) + "..."
		}
		return strconv.Quote(string(v))
	case lua.LNumber, lua.LBool:
		return v.String()
	case *lua.LUserData:
		if constant, isNamed := v.Value.(interface{ LuaName() string }); isNamed {
			return constant.LuaName()
		}
		return "an object"
	default:
		return "a " + v.Type().String()
	}
}

// ShowType returns the type of a value for messages, such as "a string". Use it instead of [Show] where
// a text may be a password or token.
func ShowType(v lua.LValue) string {
	switch v.(type) {
	case lua.LString, lua.LNumber:
		return "a " + v.Type().String()
	}
	return Show(v)
}

// luaDigits is how many significant digits Lua 5.1 prints of a number.
const luaDigits = 14

// Text returns a string, or a finite number as tostring writes it. It returns false for other values. Use it for text
// that leaves the policy and is often a number, such as a port among the arguments of a program.
func Text(v lua.LValue) (string, bool) {
	switch v := v.(type) {
	case lua.LString:
		return string(v), true
	case lua.LNumber:
		n := float64(v)
		if !math.IsNaN(n) && !math.IsInf(n, 0) {
			return strconv.FormatFloat(n, 'g', luaDigits, 64), true
		}
	}
	return "", false
}

// Duration returns a value as a duration, which is never negative. The value is a number of
// seconds, with or without fraction, or a string such as "1500ms", "5s" or "1h30m" in the units
// of [schedule.ParseDuration].
func Duration(v lua.LValue) (time.Duration, error) {
	switch v := v.(type) {
	case lua.LString:
		return parseDuration(string(v))
	case lua.LNumber:
		seconds := float64(v)
		if !(seconds >= 0 && seconds < math.MaxInt64/float64(time.Second)) {
			return 0, fmt.Errorf("want a number of seconds from 0 up, got %v", v)
		}
		return time.Duration(math.Round(seconds * float64(time.Second))), nil
	}
	return 0, fmt.Errorf(`want a duration such as "5s" or a number of seconds, got %s`, Show(v))
}

// LikelyMilliseconds is the least number of seconds that looks like one of HAProxy's times.
const LikelyMilliseconds = 500

func parseDuration(s string) (time.Duration, error) {
	d, err := schedule.ParseDuration(s)
	if n, number := strconv.ParseFloat(s, 64); number == nil && s != "" && err != nil {
		if n >= LikelyMilliseconds {
			return 0, fmt.Errorf(`want a duration with a unit, such as "%sms" or "%[1]ss", got %[1]q`, s)
		}
		return 0, fmt.Errorf(`want a duration with a unit, such as "%ss", got %q`, s, s)
	}
	if err != nil {
		return 0, fmt.Errorf(`want a duration such as "1500ms", "5s" or "1h", got %s`, Show(lua.LString(s)))
	}
	if d < 0 || strings.HasPrefix(s, "-") {
		return 0, fmt.Errorf("want a duration from 0 up, got %q", s)
	}
	return d, nil
}
