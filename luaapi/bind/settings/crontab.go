package settings

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"strings"
)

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
