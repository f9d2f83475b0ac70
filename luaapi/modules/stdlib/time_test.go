package stdlib_test

import (
	"fmt"
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestTime(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "now", Script: `local a, b = time.now() repeat b = time.now() until b ~= a
			print(math.abs(a - os.time()) < 60, b - a < 1, b > a)`, Want: "true\ttrue\ttrue"},
		{Name: "formats", Script: `local t = 784111777.25
			print(time.format(t), time.format(t, "http", "Asia/Tokyo"), time.format(t, "mail", "Europe/Paris"))
			print(time.format(t, "%A %a %B %b %d %e %j %H %I %M %S.%f %p %y %Y %z %Z %F %T %%"))
			print(time.format(-0.5, "%S.%f"))`,
			Want: "1994-11-06T08:49:37Z\tSun, 06 Nov 1994 08:49:37 GMT\tSun, 06 Nov 1994 09:49:37 +0100\n" +
				"Sunday Sun November Nov 06  6 310 08 08 49 37.250000 AM 94 1994 +0000 UTC 1994-11-06 08:49:37 %\n59.500000"},
		{Name: "parsed", Script: `print(time.parse("1994-11-06T08:49:37.25Z"), time.parse("1994-11-06T09:49:37+01:00"), time.parse("Sun, 06 Nov 1994 08:49:37 GMT", "http", "Asia/Tokyo"))
			print(time.parse("06.11.1994 09:49:37", "%d.%m.%Y %H:%M:%S", "Europe/Paris"), time.parse("Nov  6 1994", "%b %e %Y"), time.parse("6.11.94 CET", "%e.%m.%y %Z", "Europe/Paris"))`,
			Want: "784111777.25\t784111777\t784111777\n784111777\t784080000\t784076400"},
		{Name: "no time", Script: `print(time.parse("yesterday")) print(time.parse("32.1.2026", "%d.%m.%Y"))`,
			Want: "nil\tnot a time in the layout rfc3339: \"yesterday\"\nnil\tnot a time in the layout %d.%m.%Y: \"32.1.2026\""},
		{Name: "a zone that nobody knows", Script: `print(time.parse("6.11.94 CET", "%e.%m.%y %Z"))`,
			Want: "nil\ttime zone CET is ambiguous: give its full name as argument 3, or the offset in the text (%z)"},
		{Name: "the date of a certificate", Script: `print(time.parse("Nov  6 08:49:37 1994 GMT", "%b %e %T %Y %Z", "Asia/Tokyo"))`, Want: "784111777"},
		{Name: "milliseconds", Script: `print(time.parse("1994-11-06 08:49:37.250", "%F %T.%f"))`, Want: "784111777.25"},
		{Name: "GMT in a mail", Script: `print(time.parse("Sun, 06 Nov 1994 08:49:37 GMT", "mail", "Asia/Tokyo"))`, Want: "784111777"},
		{Name: "a zone with its offset", Script: `print(time.parse("1994-11-06 09:49:37 +0100 CET", "%F %T %z %Z"))`, Want: "784111777"},
		{Name: "a day of one digit in a mail", Script: `print(time.parse("Sun, 6 Nov 1994 09:49:37 +0100", "mail"), time.parse("Sun, 06 Nov 1994 09:49:37 +0100", "mail"))`,
			Want: "784111777\t784111777"},
		{Name: "parts", Script: `local p = time.parts(784111777, "Europe/Paris") print(p.year, p.month, p.day, p.hour, p.min, p.sec, p.wday, p.yday, p.isdst)`,
			Want: "1994\t11\t6\t9\t49\t37\t1\t310\tfalse"},
		{Name: "zones", Script: `print(time.zone("Europe/Paris", 784111777)) print(time.zone("Europe/Paris", 770000000)) print(time.zone("UTC")) print(type(time.zone("local")))`,
			Want: "CET\t3600\nCEST\t7200\nUTC\t0\nstring"},
		{Name: "durations", Script: `print(time.duration("1h30m"), time.duration("14d"), time.duration(1.5)) print(time.duration("soon"))`,
			Want: "5400\t1209600\t1.5\nnil\twant a duration such as \"1500ms\", \"5s\" or \"1h\", got \"soon\""},
		{Name: "an unknown zone", Script: `time.format(0, "http", "Europe/Pariss")`, Err: `time.format: argument 3: want a time zone such as "UTC", "local" or "Europe/Paris", got "Europe/Pariss"`},
		{Name: "a zone outside its folder", Script: `time.parts(0, "../../etc/passwd")`, Err: `want a time zone`},
		{Name: "a layout of Go", Script: `time.format(0, "2006-01-02")`, Err: `argument 2: want "rfc3339", "http", "mail" or a layout such as "%Y-%m-%d %H:%M:%S", got "2006-01-02"`},
		{Name: "a layout with a name misspelt", Script: `time.format(0, "rfc3399")`, Err: `(did you mean "rfc3339"?)`},
		{Name: "letters in a layout", Script: `time.format(0, "%Y and 2")`, Err: `'a' in a layout has to be a letter after %`},
		{Name: "an unknown letter", Script: `time.format(0, "%Q")`, Err: `unknown %Q in the layout`},
		{Name: "microseconds alone", Script: `time.format(0, "%f")`, Err: `%f, the microseconds, comes after a point`},
		{Name: "a single percent sign", Script: `time.format(0, "%Y%")`, Err: `the layout ends with a single %`},
		{Name: "no number", Script: `time.format("now")`, Err: `time.format: argument 1: want a number, got "now"`},
		{Name: "too far", Script: `time.format(1e300)`, Err: `1e+300 is not a time: want seconds since 1970`},
		{Name: "not a number", Script: `time.parts(0/0)`, Err: `want a number`},
	})
}

// No layout causes a panic.
func FuzzLayouts(f *testing.F) {
	f.Add("%Y-%m-%d %H:%M:%S", 784111777.0)
	f.Add("%e.%j %Z%%", -1.5)
	f.Fuzz(func(t *testing.T, layout string, when float64) {
		b := luatest.New(t)
		b.Set("layout", layout)
		b.Must(t, fmt.Sprintf(`local t = %f
			if pcall(time.format, t, layout) then assert(type(time.parts(t)) == "table") end
			pcall(time.parse, layout, layout)`, when))
	})
}
