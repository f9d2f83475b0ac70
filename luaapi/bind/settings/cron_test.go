package settings

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestParseCron(t *testing.T) {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		line string
		want string // the next time, or a part of the error
	}{
		{"0 3 * * *", "2026-03-02 03:00:00"},
		{"*/5 * * * * *", "2026-03-01 12:00:05"},
		{"@hourly", "2026-03-01 13:00:00"},
		{"CRON_TZ=Asia/Tokyo 0 3 * * *", "2026-03-01 18:00:00"},
		{"TZ=UTC 0 3 * * *", "2026-03-02 03:00:00"},
		{"@every 5s", `write every = "5s"`},
		{"CRON_TZ=UTC @every 5s", `write every = "5s"`},
		{"0 0 30 2 *", "it never matches"},
		{", * * * *", "it never matches"},
		{"TZ=0", "want five or six fields"},
		{"TZ=", "want five or six fields"},
		{"", "want five or six fields"},
		{"0 0 * * 8", "want five or six fields"},
		{"0 0 L * *", `"L" is not a number, or the name of a day or month (`},
		{"0 0 * * 1#2", "2026-03-09 00:00:00"},
		{"0 19 * * wed#1", "2026-03-04 19:00:00"},
		{"* * * * * fri#L", "2026-03-27 00:00:00"},
		{"0 0 ? * 7#1,Tuesday#3", "2026-03-17 00:00:00"},
		{"CRON_TZ=Asia/Tokyo 0 3 * * sun#2", "2026-03-07 18:00:00"},
		{"0 0 * feb sun#5", "2032-02-29 00:00:00"},
		{"0 0 1-7 * wed#1", "the day of the month must be *"},
		{"0 0 * * wed#6", `"wed#6" is not a weekday with #1 to #5`},
		{"0 0 * * wed#1,fri", `weekdays with and without # cannot be mixed`},
		{"*/x * * * *", `"x" is not a number, or the name of a day or month (`},
		{"17 * * * * root", `"root" is not a number, or the name of a day or month (`},
		{"0 0 * * 1-", "a number is missing ("},
		{"*/90 * * * *", `use every "90m"`},
		{"CRON_TZ=Asia/Tokyo 5,10-50/61 * * * *", `use every "61m"`},
		{"*/90 * * * * *", `use every "90s"`},
		{"0 */36 * * *", `use every "36h"`},
		{"0 0 */45 * *", `use every "45d"`},
		{"0 0 * * */14", `use every "14d"`},
		{"0 0 1 */18 *", "the step 18 exceeds the 12 values of its field, and does not carry over ("},
		{"*/60 */24 * * *", "2026-03-02 00:00:00"},
		{"*/45 * * * *", "2026-03-01 12:45:00"},
		{"@reboot", "want five or six fields"},
	} {
		s, err := ParseCron(c.line)
		got := ""
		if err != nil {
			got = err.Error()
		} else {
			got = s.Next(start).UTC().Format(time.DateTime)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q: %s, want %s", c.line, got, c.want)
		}
	}
}

// In Berlin clocks went from 02:00 to 03:00 on 2026-03-29 and from 03:00 back to 02:00 on
// 2026-10-25; on Lord Howe Island they change by half an hour; in Havana at midnight.
func TestCronLinesWhenClocksChange(t *testing.T) {
	for _, c := range []struct {
		zone, line, after string
		want              []string // in UTC
	}{
		{"Europe/Berlin", "30 2 * * *", "2026-03-28T12:00:00Z", []string{"2026-03-29T01:00:00Z", "2026-03-30T00:30:00Z"}},
		{"Europe/Berlin", "*/20 2 * * *", "2026-03-28T12:00:00Z", []string{"2026-03-29T01:00:00Z", "2026-03-30T00:00:00Z"}},
		{"Europe/Berlin", "30 2,3 * * *", "2026-03-28T12:00:00Z", []string{"2026-03-29T01:00:00Z", "2026-03-29T01:30:00Z"}},
		{"Europe/Berlin", "0 */2 * * *", "2026-03-28T23:30:00Z", []string{"2026-03-29T01:00:00Z", "2026-03-29T02:00:00Z"}},
		{"Europe/Berlin", "*/30 * * * *", "2026-03-29T00:10:00Z", []string{"2026-03-29T00:30:00Z", "2026-03-29T01:00:00Z"}},
		{"Europe/Berlin", "30 2 * * *", "2026-10-24T12:00:00Z", []string{"2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z"}},
		{"Europe/Berlin", "30 2 * * *", "2026-10-25T01:10:00Z", []string{"2026-10-26T01:30:00Z"}},
		{"Europe/Berlin", "0 3 * * *", "2026-10-24T12:00:00Z", []string{"2026-10-25T02:00:00Z", "2026-10-26T02:00:00Z"}},
		{"Europe/Berlin", "30 * * * *", "2026-10-25T00:00:00Z", []string{"2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z", "2026-10-25T02:30:00Z"}},
		{"Australia/Lord_Howe", "10 2 * * *", "2026-10-03T00:00:00Z", []string{"2026-10-03T15:30:00Z", "2026-10-04T15:10:00Z"}},
		{"America/Havana", "@daily", "2026-03-07T12:00:00Z", []string{"2026-03-08T05:00:00Z", "2026-03-09T04:00:00Z"}},
	} {
		s, err := ParseCron("CRON_TZ=" + c.zone + " " + c.line)
		if err != nil {
			t.Fatal(err)
		}
		at, err := time.Parse(time.RFC3339, c.after)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			at = s.Next(at)
			if got := at.Format(time.RFC3339); got != want {
				t.Errorf("%s in %s after %s: %s, want %s", c.line, c.zone, c.after, got, want)
			}
		}
	}
}

// Each line is compared with a clock that is read every half hour, through a leap year and beyond its end.
func TestHourlyCronLinesRunWheneverTheClockMatches(t *testing.T) {
	start := time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)
	end := start.AddDate(1, 1, 0)
	for _, name := range []string{
		"Africa/Cairo", "Asia/Beirut", "America/Havana", "America/Santiago", "Australia/Lord_Howe", "Europe/Berlin", "UTC",
	} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for day := range time.Saturday + 1 {
			s, err := ParseCron(fmt.Sprintf("CRON_TZ=%s 0 * * * %d", name, day))
			if err != nil {
				t.Fatal(err)
			}
			last := start.Add(-time.Nanosecond)
			for at := start; at.Before(end); at = at.Add(30 * time.Minute) {
				clock := at.In(zone)
				if clock.Weekday() != day || clock.Minute() != 0 {
					continue
				}
				if got := s.Next(last); !got.Equal(at) {
					t.Errorf("%s in %s: got %v, want %v", day, name, got.In(zone), clock)
				}
				last = at
			}
		}
	}
}

func TestEqualCronLinesAreEqualSchedules(t *testing.T) {
	a, _ := ParseCron("0 3 * * *")
	b, _ := ParseCron("0 3 * * *")
	c, _ := ParseCron("0 4 * * *")
	if a != b || a == c {
		t.Errorf("%v, %v and %v: want the first two equal", a, b, c)
	}
}

func FuzzParseCron(f *testing.F) {
	for _, s := range []string{"0 3 * * *", "TZ=0", "CRON_TZ=Europe/Berlin 30 2 * * *", "@hourly", "@every 1s", "*/0 * * * *", "1-0 * * * *", ", , , , ,", "TZ= ", "~ 22-2/3 * * Friday-7"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, line string) {
		s, err := ParseCron(line)
		if (s == nil) == (err == nil) {
			t.Errorf("ParseCron(%q) = %v, %v", line, s, err)
		}
		if now := time.Now(); err == nil && !s.Next(now).After(now) {
			t.Errorf("%q: next is not after now", line)
		}
	})
}
