package settings

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"luavs/internal/clock/schedule"
)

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
