package schedule

import (
	"fmt"
	"math"
	"regexp"
	"time"
)

const hoursPerDay = 24

// withDays splits a duration such as "1d12h" into its days and the rest.
var withDays = regexp.MustCompile(`^(\+?[0-9.]+)d(.*)$`)

// ParseDuration parses the durations of policies, flags and the API. They have the syntax of
// [time.ParseDuration], optionally after a number of days of 24 hours: "90s", "1.5d", "1d12h".
func ParseDuration(text string) (time.Duration, error) {
	parts := withDays.FindStringSubmatch(text)
	if parts == nil {
		return time.ParseDuration(text)
	}
	daysAsHours, err := time.ParseDuration(parts[1] + "h")
	var rest time.Duration
	if err == nil && parts[2] != "" {
		rest, err = time.ParseDuration(parts[2])
	}
	if err != nil || rest < 0 || daysAsHours > (math.MaxInt64-rest)/hoursPerDay {
		return 0, fmt.Errorf("invalid duration %q", text)
	}
	return hoursPerDay*daysAsHours + rest, nil
}
