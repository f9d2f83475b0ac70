package model

import (
	"math/rand/v2"
	"testing"

	"luavs/checks/check"
)

// outcomeOf reads a result: '+' pass, 'd' degraded, '-' fail (connection refused), 't' fail (timeout),
// '?' unknown.
func outcomeOf(c rune) (check.Outcome, check.Cause) {
	switch c {
	case '+':
		return check.Pass, check.NoCause
	case 'd':
		return check.Degraded, check.NoCause
	case '-':
		return check.Fail, check.Refused
	case 't':
		return check.Fail, check.Timeout
	}
	return check.Unknown, check.Script
}

// observe returns the state after each of some results: 'U', 'D' or '?'.
func observe(h Health, l HealthLimits, results string) string {
	var states []byte
	for _, c := range results {
		o, cause := outcomeOf(c)
		h = h.Observe(o, cause, l)
		states = append(states, "?UD"[h.State])
	}
	return string(states)
}

func TestHealthObserve(t *testing.T) {
	timeouts := func(n int) HealthLimits {
		return HealthLimits{Rise: 2, Fall: 3, Causes: map[check.Cause]int{check.Timeout: n}}
	}
	for _, tt := range []struct {
		name    string
		start   Initial
		limits  HealthLimits
		results string
		want    string // the state after each result
	}{
		{"a first pass decides alone", InitialUnknown, HealthLimits{Rise: 3, Fall: 3}, "+", "U"},
		{"a first fail decides alone", InitialUnknown, HealthLimits{Rise: 3, Fall: 3}, "-", "D"},
		{"fall fails in a row take it down", InitialFullyUp, HealthLimits{Rise: 2, Fall: 3}, "---", "UUD"},
		{"a pass resets the count of fails", InitialFullyUp, HealthLimits{Rise: 2, Fall: 3}, "--+--+---", "UUUUUUUUD"},
		{"rise passes in a row bring it back", InitialFullyDown, HealthLimits{Rise: 2, Fall: 3}, "++", "DU"},
		{"a fail resets the count of passes", InitialFullyDown, HealthLimits{Rise: 2, Fall: 3}, "+-+-++", "DDDDDU"},
		{"with rise and fall of one, each result decides", InitialFullyUp, HealthLimits{Rise: 1, Fall: 1}, "-+-", "DUD"},
		{"unknown results change nothing", InitialFullyUp, HealthLimits{Rise: 2, Fall: 2}, "-?-", "UUD"},
		{"unknown results decide nothing", InitialUnknown, HealthLimits{Rise: 1, Fall: 1}, "??+", "??U"},
		{"a degraded result is a pass", InitialFullyDown, HealthLimits{Rise: 2, Fall: 2}, "+d--d-", "DUUDDD"},

		{"initial up: one fail takes it down", InitialUp, HealthLimits{Rise: 2, Fall: 3}, "-", "D"},
		{"initial up: after a pass it takes all of fall", InitialUp, HealthLimits{Rise: 2, Fall: 3}, "+---", "UUUD"},
		{"initial up: unknown changes nothing", InitialUp, HealthLimits{Rise: 2, Fall: 3}, "?-", "UD"},
		{"initial down: one pass brings it up", InitialDown, HealthLimits{Rise: 2, Fall: 3}, "+", "U"},
		{"initial down: after a fail it takes all of rise", InitialDown, HealthLimits{Rise: 2, Fall: 3}, "-++", "DDU"},

		{"a cause has a limit of its own", InitialFullyUp, timeouts(5), "ttttt", "UUUUD"},
		{"other causes have the common one", InitialFullyUp, timeouts(5), "---", "UUD"},
		{"one of a cause is enough", InitialFullyUp, timeouts(1), "t", "D"},
		{"causes add up: two thirds and two fifths", InitialFullyUp, timeouts(5), "--tt", "UUUD"},
		{"causes add up: one third and three fifths are not enough", InitialFullyUp, timeouts(5), "-tttt", "UUUUD"},
		{"a pass resets all causes", InitialFullyUp, timeouts(5), "--+tt", "UUUUU"},
		{"a cause that never counts", InitialFullyUp, timeouts(0), "-tttttt--", "UUUUUUUUD"},
		{"a cause that never counts does not decide first", InitialUnknown, timeouts(0), "t+", "?U"},
		{"a first result decides alone whatever its limit", InitialUnknown, timeouts(5), "t", "D"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := observe(StartHealth(tt.start), tt.limits, tt.results); got != tt.want {
				t.Errorf("after %s: got %s, want %s", tt.results, got, tt.want)
			}
		})
	}
}

func TestEachLimitIsExact(t *testing.T) {
	for n := 1; n <= 1000; n++ {
		h := StartHealth(InitialFullyUp)
		for i := 1; i <= n; i++ {
			h = h.Observe(check.Fail, check.Refused, HealthLimits{Rise: 1, Fall: n})
			if (h.State == StateDown) != (i == n) {
				t.Fatalf("fall = %d: %v after %d fails", n, h.State, i)
			}
		}
	}
}

// counter is HAProxy's counter, as its documentation and sources have it: a
// number from 0 to rise+fall-1, up from rise on.
type counter struct{ h, rise, fall int }

func (c *counter) observe(pass bool) {
	if pass {
		if c.h < c.rise+c.fall-1 {
			c.h++
		}
		if c.h >= c.rise {
			c.h = c.rise + c.fall - 1
		}
		return
	}
	if c.h > 0 {
		c.h--
	}
	if c.h < c.rise {
		c.h = 0
	}
}

func (c *counter) up() bool { return c.h >= c.rise }

// interval returns which of its intervals HAProxy uses.
func (c *counter) interval() string {
	switch c.h {
	case c.rise + c.fall - 1:
		return "inter"
	case 0:
		return "downinter"
	}
	return "fastinter"
}

func intervalOf(h Health) string {
	switch {
	case h.Deciding():
		return "fastinter"
	case h.State == StateDown:
		return "downinter"
	}
	return "inter"
}

// TestHealthIsTheCounterOfHAProxy compares both on random results.
func TestHealthIsTheCounterOfHAProxy(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		l := HealthLimits{Rise: 1 + random.IntN(6), Fall: 1 + random.IntN(6)}
		full := l.Rise + l.Fall - 1
		initial := []Initial{InitialFullyUp, InitialUp, InitialDown, InitialFullyDown}[random.IntN(4)]
		c := counter{h: map[Initial]int{InitialFullyUp: full, InitialUp: l.Rise, InitialDown: l.Rise - 1}[initial], rise: l.Rise, fall: l.Fall}
		h, said := StartHealth(initial), ""
		for range 40 {
			pass := random.IntN(2) == 0
			o, letter := check.Fail, "-"
			if pass {
				o, letter = check.Pass, "+"
			}
			said += letter
			c.observe(pass)
			h = h.Observe(o, check.NoCause, l)
			if c.up() != (h.State == StateUp) || c.interval() != intervalOf(h) {
				t.Fatalf("rise %d fall %d initial %d after %s: %v and %s, HAProxy has h = %d",
					l.Rise, l.Fall, initial, said, h.State, intervalOf(h), c.h)
			}
		}
	}
}

func TestProgressUnderOtherLimits(t *testing.T) {
	for _, tt := range []struct {
		name   string
		before HealthLimits
		said   string
		after  HealthLimits
		more   string // results, of which the last one changes the state
	}{
		{"the same", HealthLimits{Rise: 1, Fall: 5}, "--", HealthLimits{Rise: 2, Fall: 5}, "---"},
		{"fewer are needed", HealthLimits{Rise: 1, Fall: 5}, "--", HealthLimits{Rise: 1, Fall: 3}, "-"},
		{"fewer than there were: one more", HealthLimits{Rise: 1, Fall: 5}, "----", HealthLimits{Rise: 1, Fall: 2}, "-"},
		{"more are needed", HealthLimits{Rise: 1, Fall: 3}, "--", HealthLimits{Rise: 1, Fall: 5}, "---"},
		{"on the way up", HealthLimits{Rise: 5, Fall: 1}, "-++", HealthLimits{Rise: 3, Fall: 1}, "+"},
	} {
		h := StartHealth(InitialFullyUp)
		for _, c := range tt.said {
			o, cause := outcomeOf(c)
			h = h.Observe(o, cause, tt.before)
		}
		state := h.State
		h = h.WithLimits(tt.after)
		for i, c := range tt.more {
			o, cause := outcomeOf(c)
			h = h.Observe(o, cause, tt.after)
			if turned := h.State != state; turned != (i == len(tt.more)-1) {
				t.Errorf("%s: after %d more: %v", tt.name, i+1, h.State)
			}
		}
	}
}

func TestNewLimitsKeepTheProgressOfAnInitialState(t *testing.T) {
	for _, initial := range []Initial{InitialUnknown, InitialUp, InitialDown, InitialFullyUp, InitialFullyDown} {
		want := StartHealth(initial)

		got := want.WithLimits(HealthLimits{Rise: 5, Fall: 5})

		if got != want {
			t.Errorf("initial state %d: got %+v, want %+v", initial, got, want)
		}
	}
}

func TestProgressStaysIncompleteUntilAResultChangesTheState(t *testing.T) {
	h := StartHealth(InitialFullyUp).Observe(check.Fail, check.Refused, HealthLimits{Rise: 1, Fall: 2})

	h = h.WithLimits(HealthLimits{Rise: 1, Fall: 1})

	if h.Progress >= FullProgress {
		t.Errorf("got the progress %d, want less than %d", h.Progress, FullProgress)
	}
}

func TestLimitsAreEqualOnlyIfAllTheirNumbersAre(t *testing.T) {
	timeouts := func(n int) map[check.Cause]int { return map[check.Cause]int{check.Timeout: n} }
	limits := HealthLimits{Rise: 2, Fall: 3, Causes: timeouts(5)}
	for _, tt := range []struct {
		other HealthLimits
		want  bool
	}{
		{HealthLimits{Rise: 2, Fall: 3, Causes: timeouts(5)}, true},
		{HealthLimits{Rise: 1, Fall: 3, Causes: timeouts(5)}, false},
		{HealthLimits{Rise: 2, Fall: 1, Causes: timeouts(5)}, false},
		{HealthLimits{Rise: 2, Fall: 3, Causes: timeouts(1)}, false},
		{HealthLimits{Rise: 2, Fall: 3}, false},
	} {
		if got := limits.Equal(tt.other); got != tt.want {
			t.Errorf("%+v equals %+v: %v, want %v", limits, tt.other, got, tt.want)
		}
	}
}
