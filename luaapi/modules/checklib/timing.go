package checklib

import (
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

const (
	// patientTimeout is the default timeout of a check that waits in the same queue as the clients.
	patientTimeout = 3 * time.Second

	// patientIntervals limits that timeout, so that a check with a short interval still notices a frozen server soon.
	patientIntervals = 1.5
)

// maxCount bounds rise and fall.
const maxCount = 1000

// A Timing is the schedule of a check, and the number of results that change its verdict.
type Timing struct {
	// rules is the value of that field, or empty.
	rules string

	schedule schedule.Schedule
	fast     time.Duration
	slow     time.Duration
	jitter   time.Duration
	timeout  time.Duration
	limits   model.HealthLimits
	initial  model.Initial
	degraded check.Advice
	private  bool // see [model.Check]

	isPatient bool // see [model.Check]

	// These are true if the table sets neither the field nor rules.
	hasDefaultRise, hasDefaultFall, hasDefaultTimeout bool
}

// ReadTiming reads the fields that all checks have. Kind is such as "check.tcp":
// some rules depend on it.
func ReadTiming(f *args.Fields, kind string) Timing {
	rules := readRules(f, kind)
	t := Timing{timeout: f.Duration("timeout", 0, time.Millisecond)}
	var every time.Duration
	t.schedule, every = settings.ReadSchedule(f, max(rules.every, t.timeout))
	if t.timeout == 0 {
		t.timeout = rules.defaultTimeout(t.schedule, every)
	}
	t.readPauses(f, rules, every)
	t.limits = readLimits(f, rules)
	t.rules = lua.LVAsString(f.Value("rules"))
	t.hasDefaultRise = !slices.ContainsFunc([]string{"rise", "rules"}, f.Has)
	t.hasDefaultFall = !slices.ContainsFunc([]string{"fall", "rules"}, f.Has)
	t.hasDefaultTimeout = !slices.ContainsFunc([]string{"timeout", "rules"}, f.Has)
	t.degraded, t.private = readDegraded(f), f.Bool("per_director", false)
	t.initial = initials[f.Enum("initial", rules.initial, initialWords...)]
	return t
}

// HasInterval reports whether the check runs at an interval, and not at the times of a cron line.
func (t *Timing) HasInterval() bool {
	_, ok := t.schedule.(schedule.Every)
	return ok
}

// WaitForBusyServer lengthens the default timeout. It is for checks over TCP, programs and functions. Over UDP or ICMP, a
// timeout means a lost packet, for which it is no use to wait.
func (t *Timing) WaitForBusyServer() {
	if !t.hasDefaultTimeout {
		return
	}
	t.isPatient = true
	t.timeout = patientTimeout
	if every, ok := t.schedule.(schedule.Every); ok {
		t.timeout = min(patientTimeout, time.Duration(patientIntervals*float64(every)))
	}
}

// defaultTimeout returns the timeout of a check that does not set one.
func (r checkDefaults) defaultTimeout(s schedule.Schedule, every time.Duration) time.Duration {
	switch {
	case r.short:
		return model.ShortTimeout(s)
	case every == 0:
		return max(r.timeout, time.Second)
	case r.timeout == 0:
		return every
	}
	return r.timeout
}

// readPauses reads fastinter, downinter and jitter.
func (t *Timing) readPauses(f *args.Fields, rules checkDefaults, every time.Duration) {
	t.fast = f.Duration("fastinter", rules.fast, settings.MinInterval)
	t.slow = f.Duration("downinter", 0, settings.MinInterval)
	t.jitter = ReadJitter(f, every)
}

// readDegraded reads degraded_weight: a weight, or a share such as "50%".
func readDegraded(f *args.Fields) check.Advice {
	const name = "degraded_weight"
	v := f.Value(name)
	if v == lua.LNil {
		return check.Advice{}
	}
	if !lua.LVCanConvToString(v) {
		f.Mistake(name, `want a weight such as 5 or "50%%", got %s`, args.Show(v))
		return check.Advice{}
	}
	advice, err := check.ParseAdvice(v.String())
	if err != nil {
		f.Mistake(name, "%v", err)
	}
	return advice
}

// ReadJitter reads jitter: a share of every such as "10%", or a duration.
func ReadJitter(f *args.Fields, every time.Duration) time.Duration {
	const name = "jitter"
	text, _ := f.Value(name).(lua.LString)
	if !strings.HasSuffix(string(text), "%") {
		d := f.Duration(name, 0, time.Millisecond)
		if every > 0 && d >= every {
			f.Mistake(name, "%v is not shorter than every = %v", d, every)
		}
		return d
	}
	percent, ok := textfmt.ParsePercent(string(text))
	switch {
	case !ok || percent == 0 || percent >= 100:
		f.Mistake(name, `want a share of every such as "10%%", above 0%% and below 100%%, or a duration, got %s`, args.Show(text))
	case every == 0:
		f.Mistake(name, "%s needs every; with cron, write a duration", text)
	}
	return time.Duration(float64(every) * percent / 100)
}

// needOneResult lets one result change the verdict, unless rise or fall is set.
func (t *Timing) needOneResult(f *args.Fields) {
	if !f.Has("rise") {
		t.limits.Rise = 1
	}
	if !f.Has("fall") {
		t.limits.Fall = 1
	}
}

// waitForReports is for passive checks: each report changes the verdict, and after limit
// without one the check fails.
func (t *Timing) waitForReports(limit time.Duration) {
	t.schedule, t.timeout, t.fast = schedule.Every(limit), limit, 0
	t.limits = model.HealthLimits{Rise: 1, Fall: 1}
}

// readLimits reads rise and fall.
func readLimits(f *args.Fields, rules checkDefaults) model.HealthLimits {
	l := model.HealthLimits{Rise: f.Int("rise", rules.rise, 1, maxCount), Fall: rules.fall}
	if _, ok := f.Value("fall").(*lua.LTable); ok {
		readCauses(f.Sub("fall"), &l)
	} else {
		l.Fall = f.Int("fall", rules.fall, 1, maxCount)
	}
	return l
}

// readCauses reads fall = { 3, timeout = 5, refused = 1 }.
func readCauses(f *args.Fields, l *model.HealthLimits) {
	l.Causes = map[check.Cause]int{}
	items := f.List()
	if len(items) > 0 {
		n, ok := args.Whole(items[0], 1, maxCount)
		if !ok || len(items) > 1 {
			f.Mistake("", "want one number from 1 to %d for all other causes, as in fall = { 3, timeout = 5 }", maxCount)
			return
		}
		l.Fall = n
	}
	for _, c := range check.FailCauses() {
		if f.Has(string(c)) {
			l.Causes[c] = f.Int(string(c), l.Fall, 0, maxCount)
		}
	}
}
