package settings

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // CRON_TZ also works on a machine without zone files

	"github.com/robfig/cron/v3"

	"luavs/internal/clock/schedule"
)

// A cron line has the syntax of crontab(5), with extensions. It is rewritten into the form that the parser takes, and
// follows the clocks of its time zone.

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

const (
	daysPerWeek = 7
	maxWeek     = 5 // a month has a weekday at most this often
	lastWeek    = 0 // the number of "#L"

	// maxSkippedDays bounds the search for a day. A fifth Sunday in February can be 40 years away.
	maxSkippedDays = 2000

	// unrestricted is the bit with which the parser marks a field that is "*".
	unrestricted = 1 << 63
)

// weekdayWeeks has, for each weekday, a bit for each of its occurrences in a month that a line selects, as with "wed#1".
// The zero value selects all.
type weekdayWeeks [daysPerWeek]uint8

// cutWeeks returns a line without the weeks in its last field, and those weeks.
func cutWeeks(line string) (plain string, weeks weekdayWeeks, err error) {
	words := strings.Fields(line)
	first := len(words) - len(cronFields)
	if first < 0 || !strings.Contains(words[len(words)-1], "#") {
		return line, weeks, nil
	}
	const dayOfMonth, dayOfWeek = 2, 4
	if days := words[first+dayOfMonth]; days != "*" && days != "?" {
		return "", weeks, errors.New(`with a weekday such as wed#1, the day of the month must be *`)
	}
	items := strings.Split(words[first+dayOfWeek], ",")
	for i, item := range items {
		name, number, hasWeek := strings.Cut(item, "#")
		if !hasWeek {
			return "", weeks, fmt.Errorf("weekdays with and without # cannot be mixed; give %.20q a cron expression of its own", item)
		}
		day, isDay := cronFields[dayOfWeek].value(name)
		week, isWeek := parseWeek(number)
		if !isDay || !isWeek {
			return "", weeks, fmt.Errorf("%.20q is not a weekday with #1 to #5 or #L, such as wed#1 for the first Wednesday or fri#L for the last Friday", item)
		}
		weeks[day%daysPerWeek] |= 1 << week
		items[i] = name
	}
	words[first+dayOfWeek] = strings.Join(items, ",")
	return strings.Join(words, " "), weeks, nil
}

func parseWeek(text string) (week int, ok bool) {
	if strings.EqualFold(text, "L") {
		return lastWeek, true
	}
	week, err := strconv.Atoi(text)
	return week, err == nil && week >= 1 && week <= maxWeek
}

// has reports whether a day is selected.
func (w weekdayWeeks) has(day time.Time) bool {
	if w == (weekdayWeeks{}) {
		return true
	}
	selected, week := w[day.Weekday()], (day.Day()-1)/daysPerWeek+1
	isLast := clockTime(day).AddDate(0, 0, daysPerWeek).Month() != day.Month()
	isSelectedAsLast := isLast && selected&(1<<lastWeek) != 0
	return selected&(1<<week) != 0 || isSelectedAsLast
}

// CronHint says what a cron line matches if it restricts both the day of the month and the weekday, which most
// people read as "and". It returns "" for other schedules.
func CronHint(s schedule.Schedule) string {
	c, isCron := s.(cronLine)
	if !isCron || c.fields.Dom&unrestricted != 0 || c.fields.Dow&unrestricted != 0 {
		return ""
	}
	var weekdays []string
	for day := range time.Weekday(daysPerWeek) {
		if c.fields.Dow&(1<<day) != 0 {
			weekdays = append(weekdays, day.String())
		}
	}
	first := weekdays[0]
	return fmt.Sprintf("the cron expression matches its days of the month and also every %s, about %d days a year; for the first %s of the month, "+
		`write "*" and "%s#1" in these fields`, strings.Join(weekdays, ", "), c.daysPerYear(), first, strings.ToLower(first[:shortName]))
}

// daysPerYear counts the matching days of a sample year.
func (c cronLine) daysPerYear() (days int) {
	const year = 2026
	for day := time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC); day.Year() == year; day = day.AddDate(0, 0, 1) {
		matchesMonth := c.fields.Month&(1<<day.Month()) != 0
		matchesDay := c.fields.Dom&(1<<day.Day()) != 0 || c.fields.Dow&(1<<day.Weekday()) != 0
		if matchesMonth && matchesDay {
			days++
		}
	}
	return days
}

// A cronField describes one of the five fields of a crontab line.
type cronField struct {
	low, high int
	size      int      // the number of distinct values; Sunday has two numbers
	names     []string // from low on
	unit      string   // of a duration; empty for months, which differ in length
}

var cronFields = []cronField{
	{low: 0, high: 59, size: 60, unit: "m"},
	{low: 0, high: 23, size: 24, unit: "h"},
	{low: 1, high: 31, size: 31, unit: "d"},
	{low: 1, high: 12, size: 12, names: strings.Fields("january february march april may june july august september october november december")},
	{low: 0, high: 7, size: 7, unit: "d", names: strings.Fields("sunday monday tuesday wednesday thursday friday saturday")},
}

// cronSeconds is the optional field before the five.
var cronSeconds = cronField{low: 0, high: 59, size: 60, unit: "s"}

// validateSteps rejects a step that is larger than its field. Steps do not carry over, so "*/90" minutes would run hourly.
func validateSteps(line string) error {
	words := strings.Fields(line)
	fields := append([]cronField{cronSeconds}, cronFields...)
	count := min(len(words), len(fields))
	if count < len(cronFields) {
		return nil // The parser reports the missing fields.
	}
	words, fields = words[len(words)-count:], fields[len(fields)-count:]
	for i, field := range fields {
		for item := range strings.SplitSeq(words[i], ",") {
			if err := field.validateStep(item); err != nil {
				return err
			}
		}
	}
	return nil
}

// validateStep leaves a step that is no number for the parser to report.
func (f cronField) validateStep(item string) error {
	_, stepText, _ := strings.Cut(item, "/")
	step, err := strconv.Atoi(stepText)
	if err != nil || step <= f.size {
		return nil
	}
	advice := ""
	if f.unit != "" {
		advice = fmt.Sprintf(`; for that interval, use every "%d%s"`, step, f.unit)
	}
	return fmt.Errorf("the step %d exceeds the %d values of its field, and does not carry over%s", step, f.size, advice)
}

// shortName is the length of an abbreviated name of a day or month.
const shortName = 3

// normalizeCron rewrites what versions of crontab(5) allow and the parser does not: 7 for Sunday, full
// names, ranges that wrap around, and random values. Invalid parts are left for the parser to report.
func normalizeCron(line string) string {
	words := strings.Fields(line)
	if first := len(words) - len(cronFields); first >= 0 {
		for i, field := range cronFields {
			items := strings.Split(words[first+i], ",")
			for n, item := range items {
				items[n] = field.expand(item, line)
			}
			words[first+i] = strings.Join(items, ",")
		}
	}
	return strings.Join(words, " ")
}

// expand returns an item of a list as plain numbers.
func (f cronField) expand(item, line string) string {
	span, stepText, hasStep := strings.Cut(item, "/")
	step := 1
	if hasStep {
		n, err := strconv.Atoi(stepText)
		if err != nil || n < 1 {
			return item
		}
		step = n
	}
	first, last, ok := f.bounds(span, hasStep)
	if !ok {
		return item
	}
	if last < first {
		last += f.size
	}
	if strings.Contains(span, "~") {
		if !hasStep {
			step = f.size
		}
		first += stableChoice(line, min(step, last-first+1))
	}
	var values []string
	for v := first; v <= last; v += step {
		values = append(values, strconv.Itoa(f.low+(v-f.low)%f.size))
	}
	return strings.Join(values, ",")
}

// bounds returns the ends of "A", "A-B" or "A~B". The last form may omit either end.
func (f cronField) bounds(span string, hasStep bool) (first, last int, ok bool) {
	end := f.low + f.size - 1
	if from, to, isRandom := strings.Cut(span, "~"); isRandom {
		span = cmp.Or(from, strconv.Itoa(f.low)) + "-" + cmp.Or(to, strconv.Itoa(end))
	}
	from, to, isRange := strings.Cut(span, "-")
	first, ok = f.value(from)
	switch {
	case ok && isRange:
		last, ok = f.value(to)
	case hasStep:
		last = end
	default:
		last = first
	}
	return first, last, ok
}

func (f cronField) value(text string) (int, bool) {
	text = strings.ToLower(text)
	named := slices.IndexFunc(f.names, func(name string) bool { return strings.HasPrefix(name, text) })
	if named >= 0 && len(text) >= shortName {
		return f.low + named, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && n >= f.low && n <= f.high
}

// stableChoice returns a number below n that differs between directors, but not between reloads.
func stableChoice(line string, n int) int {
	host, _ := os.Hostname() // without it, directors only make the same choice
	h := fnv.New32a()
	h.Write([]byte(host + line))
	return int(h.Sum32() % uint32(n))
}
