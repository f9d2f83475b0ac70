package settings

import (
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // CRON_TZ also works on a machine without zone files

	"github.com/robfig/cron/v3"

	"luavs/internal/clock/schedule"
)

// cronParser takes five fields, or six with seconds first.
var cronParser = cron.NewParser(cron.SecondOptional | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor)

// everyHour is the hour field of a line that runs in each hour of a day.
const everyHour = 1<<24 - 1

// cronLine is the schedule of a line of crontab(5). Like cron(8) of Debian, it runs once what the
// change to summer time skips, right after it, and does not repeat what ran in the hour that comes
// twice. Lines for every hour follow real time. Equal lines without CRON_TZ are equal schedules, so
// that services can share a check.
type cronLine struct {
	fields cron.SpecSchedule // in UTC
	zone   *time.Location    // time.Local: that of the time asked about
	weeks  weekdayWeeks
}

// ParseCron reads a line of crontab(5), such as "0 3 * * *": five fields, six
// with seconds first, a word such as "@hourly", and before them CRON_TZ=ZONE.
func ParseCron(line string) (s schedule.Schedule, err error) {
	defer func() {
		if recover() != nil { // the parser indexes what it has not measured
			s, err = nil, badCron(line, "the fields are missing")
		}
	}()
	if strings.Contains(line, "@every") {
		return nil, badCron(line, `write every = "5s" for a fixed interval`)
	}
	if strings.Contains(line, "@reboot") {
		return nil, badCron(line, `write on("start", f) to run a function at startup`)
	}
	plain, weeks, err := cutWeeks(line)
	if err != nil {
		return nil, badCron(line, err.Error())
	}
	if err := validateSteps(plain); err != nil {
		return nil, badCron(line, err.Error())
	}
	parsed, err := cronParser.Parse(normalizeCron(plain))
	if err != nil {
		return nil, badCron(line, explainCronError(err))
	}
	fields := *parsed.(*cron.SpecSchedule) // only @every is another type
	parsedLine := cronLine{fields: fields, zone: fields.Location, weeks: weeks}
	parsedLine.fields.Location = time.UTC
	if parsedLine.Next(time.Now()).IsZero() {
		return nil, badCron(line, "it never matches")
	}
	return parsedLine, nil
}

// explainCronError rewords the parser's error for an item that is not a number, such as Quartz's "L".
// The parser has no error types, and quotes Go's strconv.
func explainCronError(err error) string {
	rest, isNumberError := strings.CutPrefix(err.Error(), "failed to parse int from ")
	if !isNumberError {
		return err.Error()
	}
	item, _, _ := strings.Cut(rest, ": strconv.")
	if item == "" {
		return "a number is missing"
	}
	return fmt.Sprintf("%.20q is not a number, or the name of a day or month", item)
}

func badCron(line, why string) error {
	const most = 80
	if len(line) > most {
		line = line[:most] + "..."
	}
	return fmt.Errorf(`%q: %s (want five or six fields, such as "*/5 * * * *", or @hourly)`, line, why)
}

// Next implements [schedule.Schedule].
func (c cronLine) Next(after time.Time) time.Time {
	zone := c.zone
	if zone == time.Local {
		zone = after.Location()
	}
	for range maxSkippedDays {
		next := c.nextInAnyWeek(after, zone)
		if next.IsZero() || c.weeks.has(next.In(zone)) {
			return next
		}
		year, month, day := next.In(zone).Date()
		midnight := firstTimeAt(time.Date(year, month, day+1, 0, 0, 0, 0, time.UTC), zone)
		after = midnight.Add(-time.Nanosecond).In(after.Location())
	}
	return time.Time{}
}

func (c cronLine) nextInAnyWeek(after time.Time, zone *time.Location) time.Time {
	if c.fields.Hour&everyHour == everyHour {
		return c.nextInRealTime(after, zone)
	}
	for clock := clockTime(after.In(zone)); ; {
		clock = c.fields.Next(clock)
		if clock.IsZero() {
			return clock
		}
		if next := firstTimeAt(clock, zone); next.After(after) {
			return next.In(after.Location())
		}
	}
}

// nextInRealTime returns when the clocks of a zone next match the line. It searches with one offset from UTC at a time,
// because the library skips a day that has no midnight.
func (c cronLine) nextInRealTime(after time.Time, zone *time.Location) time.Time {
	fields := c.fields
	for {
		from := after.Add(time.Nanosecond).In(zone)
		fields.Location = time.FixedZone(from.Zone())
		next := fields.Next(after)
		_, end := from.ZoneBounds()
		if next.IsZero() || end.IsZero() {
			return next
		}
		if !end.After(from) {
			end = end.AddDate(0, 0, 1) // ZoneBounds can end a leap year one day early.
		}
		if next.Before(end) {
			return next
		}
		after = end.Add(-time.Nanosecond).In(after.Location())
	}
}

// clockTime returns what a clock shows at t, as a time in UTC, where no hour is skipped or repeated.
func clockTime(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), time.UTC)
}

// firstTimeAt returns when clocks of a zone first show a [clockTime]. If they skip it, that is the
// moment at which they are changed.
func firstTimeAt(clock time.Time, zone *time.Location) time.Time {
	t := time.Date(clock.Year(), clock.Month(), clock.Day(), clock.Hour(), clock.Minute(), clock.Second(), 0, zone)
	start, end := t.ZoneBounds()
	switch shown := clockTime(t); {
	case shown.After(clock):
		return start
	case shown.Before(clock):
		return end
	case start.IsZero():
		return t
	}
	_, offsetBefore := start.Add(-1).Zone()
	if earlier := clock.Add(-time.Duration(offsetBefore) * time.Second); earlier.Before(start) {
		return earlier
	}
	return t
}
