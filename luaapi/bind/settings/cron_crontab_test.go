package settings

import (
	"fmt"
	"math/bits"
	"testing"
	"time"

	"github.com/robfig/cron/v3"
)

func TestCrontabDialects(t *testing.T) {
	for line, plain := range map[string]string{
		"0 0 * * 7": "0 0 * * 0", "0 0 * * 5-7": "0 0 * * 0,5,6", "0 0 * * 0-7": "0 0 * * 0-6", "0 0 * * 7-7": "0 0 * * 0",
		"0 0 * * 1-7/2": "0 0 * * 0,1,3,5", "0 0 * * 2-7/2": "0 0 * * 2,4,6", "0 0 * * 7-2": "0 0 * * 0-2",
		"0 0 * * SAT-Sun": "0 0 * * 0,6", "0 0 * March monday,07": "0 0 * 3 0,1", "0 22-1 * nov-jan *": "0 0,1,22,23 * 1,11,12 *",
		"\t0\t0 * * 7 ": "0 0 * * 0", " @daily ": "0 0 * * *", "TZ=UTC\t5 0 0 * * 7": "TZ=UTC 5 0 0 * * 0", "5~5 * * * *": "5 * * * *",
	} {
		got, err := ParseCron(line)
		if want, _ := ParseCron(plain); err != nil || got != want {
			t.Errorf("%q is not %q: %v", line, plain, err)
		}
	}
}

func TestRandomCronValuesAreStable(t *testing.T) {
	for minutes, want := range map[string]struct{ count, low, high int }{"~": {1, 0, 59}, "6~15": {1, 6, 15}, "50~": {1, 50, 59}, "~/10": {6, 0, 9}} {
		s, err := ParseCron(minutes + " * * * *")
		if again, _ := ParseCron(minutes + " * * * *"); err != nil || s != again {
			t.Fatalf("%s: %v, then %v: %v", minutes, s, again, err)
		}
		set := s.(cronLine).fields.Minute
		if first := bits.TrailingZeros64(set); bits.OnesCount64(set) != want.count || first < want.low || first > want.high {
			t.Errorf("%s selects %b", minutes, set)
		}
	}
}

func TestEveryRangeOfWeekdays(t *testing.T) {
	for last := range 8 {
		for first := range last + 1 {
			for step := 1; step <= 7; step++ {
				var want uint64
				for day := first; day <= last; day += step {
					want |= 1 << (day % 7)
				}
				line := fmt.Sprintf("0 0 * * %d-%d/%d", first, last, step)
				if s, err := ParseCron(line); err != nil || s.(cronLine).fields.Dow != want {
					t.Errorf("%s: %v, %v; want days %b", line, s, err, want)
				}
			}
		}
	}
}

// Lines that the parser accepts by itself keep their meaning.
func FuzzNormalizeCron(f *testing.F) {
	for _, s := range []string{"3 * * 1/2", "1-20/99 */2 jan-MAR sun", "0 ? 2/3 0-6", "0 1,,31 * 5-7", "~ 9~2/3 * fri-mon"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, rest string) {
		line := "0 " + rest
		got, err := cronParser.Parse(normalizeCron(line))
		want, rejected := cronParser.Parse(line)
		if rejected == nil && (err != nil || *got.(*cron.SpecSchedule) != *want.(*cron.SpecSchedule)) {
			t.Errorf("%q became %q: %v", line, normalizeCron(line), err)
		}
	})
}

func TestZonedGridFollowsLocalClocks(t *testing.T) {
	berlin, _ := time.LoadLocation("Europe/Berlin")
	for interval, runs := range map[time.Duration][]string{
		12 * time.Hour: {"00:00 CEST", "12:00 CET", "00:00 CET"},
		time.Hour:      {"00:00 CEST", "01:00 CEST", "02:00 CEST", "02:00 CET", "03:00 CET"},
	} {
		at := time.Date(2026, 10, 24, 23, 30, 0, 0, berlin)
		for _, want := range runs {
			at = NewZonedGrid(interval, berlin).Next(at)
			if got := at.Format("15:04 MST"); got != want {
				t.Errorf("every %v: %s, want %s", interval, got, want)
			}
		}
	}
}
