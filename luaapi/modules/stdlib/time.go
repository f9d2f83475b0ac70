package stdlib

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"
	"unicode"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
)

// The module time formats and parses times. A layout is a name such as "rfc3339", or has the letters of strftime.

// newTime returns the module time. A time is a number of seconds since 1970 in
// UTC, as os.time counts, with a fraction.
func newTime(L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"now": func(L *lua.LState) int {
			L.Push(seconds(time.Now()))
			return 1
		},
		"format":   timeFormat,
		"parse":    timeParse,
		"parts":    timeParts,
		"zone":     timeZone,
		"duration": timeDuration,
	})
}

// seconds returns a time for Lua, exact to the microsecond.
func seconds(t time.Time) lua.LNumber { return lua.LNumber(t.UnixMicro()) / 1e6 }

// argTime returns argument n, a time, in a zone.
func argTime(L *lua.LState, n int, what string, zone *time.Location) time.Time {
	const far = 1 << 37 // seconds; some 4,300 years
	s := object.ArgNumber(L, n, what)
	if math.Abs(s) > far {
		L.RaiseError("%s: argument %d: %v is not a time: want seconds since 1970", what, n, s)
	}
	return time.UnixMicro(int64(math.Round(s * 1e6))).In(zone)
}

// argZone returns argument n: the name of a time zone, UTC by default.
func argZone(L *lua.LState, n int, what string) *time.Location {
	name := object.TextOr(L, n, what, "UTC")
	if name == "local" {
		return time.Local
	}
	zone, err := time.LoadLocation(name)
	if err != nil || name == "" || name == "Local" {
		L.RaiseError(`%s: argument %d: want a time zone such as "UTC", "local" or "Europe/Paris", got %q`, what, n, name)
	}
	return zone
}

// argLayout returns argument n, a layout of times.
func argLayout(L *lua.LState, n int, what string) string {
	layout, err := goLayout(object.TextOr(L, n, what, "rfc3339"))
	if err != nil {
		L.RaiseError("%s: argument %d: %v", what, n, err)
	}
	return layout
}

// timeFormat implements time.format(t [, layout [, zone]]).
func timeFormat(L *lua.LState) int {
	const what = "time.format"
	layout, zone := argLayout(L, 2, what), argZone(L, 3, what)
	t := argTime(L, 1, what, zone)
	if layout == httpLayout {
		t = t.UTC()
	}
	L.Push(lua.LString(t.Format(layout)))
	return 1
}

// timeParse implements time.parse(text [, layout [, zone]]). The zone is for texts without
// one.
func timeParse(L *lua.LState) int {
	const what = "time.parse"
	layout, zone := argLayout(L, 2, what), argZone(L, 3, what)
	text := object.ArgText(L, 1, what)
	layout = strings.ReplaceAll(layout, "."+goVerb('f'), lenientFraction)
	switch layout {
	case httpLayout:
		zone = time.UTC
	case time.RFC1123Z:
		layout = lenientMailLayout
		text = strings.Replace(text, " GMT", " +0000", 1)
	}
	t, err := time.ParseInLocation(layout, text, zone)
	if err != nil {
		return host.ReturnError(L, fmt.Errorf("not a time in the layout %s: %s", object.TextOr(L, 2, what, "rfc3339"), args.Show(L.Get(1))))
	}
	name, _ := t.Zone()
	hasOnlyName := strings.Contains(layout, goVerb('Z')) && !strings.Contains(layout, goVerb('z'))
	isKnown := name == "UTC" || name == "GMT" || t.Location() == zone
	if hasOnlyName && !isKnown {
		return host.ReturnError(L, fmt.Errorf("time zone %s is ambiguous: give its full name as argument 3, or the offset in the text (%%z)", name))
	}
	L.Push(seconds(t))
	return 1
}

// timeParts implements time.parts(t [, zone]): the parts as os.date("*t") names them.
func timeParts(L *lua.LState) int {
	const what = "time.parts"
	t := argTime(L, 1, what, argZone(L, 2, what))
	parts := L.NewTable()
	for name, n := range map[string]int{
		"year": t.Year(), "month": int(t.Month()), "day": t.Day(), "hour": t.Hour(), "min": t.Minute(), "sec": t.Second(),
		"wday": int(t.Weekday()) + 1, "yday": t.YearDay(),
	} {
		parts.RawSetString(name, lua.LNumber(n))
	}
	parts.RawSetString("isdst", lua.LBool(t.IsDST()))
	L.Push(parts)
	return 1
}

// timeZone implements time.zone(zone [, t]): its short name at that time, now if none is
// given, and by how many seconds it is ahead of UTC.
func timeZone(L *lua.LState) int {
	const what = "time.zone"
	t := time.Now().In(argZone(L, 1, what))
	if L.Get(2) != lua.LNil {
		t = argTime(L, 2, what, t.Location())
	}
	name, offset := t.Zone()
	L.Push(lua.LString(name))
	L.Push(lua.LNumber(offset))
	return 2
}

// timeDuration implements time.duration(d): a duration in seconds, or nil and a reason.
func timeDuration(L *lua.LState) int {
	d, err := args.Duration(L.Get(1))
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LNumber(d.Seconds()))
	return 1
}

// httpLayout is the date of HTTP (RFC 9110, 5.6.7), which is always in UTC.
const httpLayout = http.TimeFormat

// lenientMailLayout parses the date of a mail, whose day has one or two digits (RFC 5322, 3.3).
const lenientMailLayout = "Mon, 2 Jan 2006 15:04:05 -0700"

// lenientFraction parses a fraction of a second with any number of digits.
const lenientFraction = ".999999"

// namedLayout returns Go's layout for a name such as "rfc3339"; empty if there is none.
func namedLayout(name string) string {
	switch name {
	case "rfc3339":
		return time.RFC3339
	case "http":
		return httpLayout
	case "mail":
		return time.RFC1123Z // RFC 5322
	}
	return ""
}

// goVerb returns Go's form of a letter of os.date and strftime.
func goVerb(letter byte) string {
	pairs := "Y2006 y06 m01 bJan BJanuary d02 e_2 j002 aMon AMonday H15 I03 M04 S05 pPM z-0700 ZMST f000000 F2006-01-02 T15:04:05 %%"
	for pair := range strings.FieldsSeq(pairs) {
		if pair[0] == letter {
			return pair[1:]
		}
	}
	return ""
}

// goLayout returns Go's form of a layout: a name, or letters after percent signs.
func goLayout(text string) (string, error) {
	if layout := namedLayout(text); layout != "" {
		return layout, nil
	}
	if !strings.Contains(text, "%") {
		return "", fmt.Errorf(`want "rfc3339", "http", "mail" or a layout such as "%%Y-%%m-%%d %%H:%%M:%%S", got %.60q%s`, text, args.Hint(text, []string{"rfc3339", "http", "mail"}))
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '%' {
			if err := checkLiteral(text[i]); err != nil {
				return "", err
			}
			b.WriteByte(text[i])
			continue
		}
		i++
		if i == len(text) {
			return "", errors.New("the layout ends with a single %")
		}
		if text[i] == 'f' && !strings.HasSuffix(b.String(), ".") {
			return "", errors.New("%f, the microseconds, comes after a point: %S.%f")
		}
		c := goVerb(text[i])
		if c == "" {
			return "", fmt.Errorf("unknown %%%c in the layout", text[i])
		}
		b.WriteString(c)
	}
	return b.String(), nil
}

// checkLiteral returns an error for characters with a meaning in Go's layouts: digits and
// letters, except T and Z.
func checkLiteral(c byte) error {
	isWordPart := unicode.IsLetter(rune(c)) || unicode.IsDigit(rune(c)) || c == '_'
	if c == 'T' || c == 'Z' || c == 'h' || !isWordPart {
		return nil
	}
	return fmt.Errorf("%q in a layout has to be a letter after %%", c)
}
