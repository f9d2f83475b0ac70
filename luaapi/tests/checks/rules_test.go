package checks_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/policytest"
)

// The field "rules" gives a check the timing and the thresholds of another load balancer, for users who migrate.

// delayAfter returns the time until the next run of a check whose results so far have led to health.
func delayAfter(check model.Check, current model.Health) time.Duration {
	if current.Deciding() && check.Fast > 0 {
		return check.Fast
	}
	return time.Duration(check.Schedule.(schedule.Every))
}

// A keepalivedChecker is a model of a health checker in keepalived. Its settings have keepalived's names.
type keepalivedChecker struct {
	retry            int
	delayLoop        time.Duration
	delayBeforeRetry time.Duration

	isUp        bool
	retriesUsed int
}

// observe records a result, and returns the time until the next run. One pass brings the server up, and a failure
// takes it down once no retries are left.
func (c *keepalivedChecker) observe(outcome check.Outcome) time.Duration {
	if outcome == check.Pass {
		c.isUp = true
		c.retriesUsed = 0
		return c.delayLoop
	}
	if c.isUp && c.retriesUsed < c.retry {
		c.retriesUsed++
		return c.delayBeforeRetry
	}
	c.isUp = false
	return c.delayLoop
}

// expectSameAsKeepalived gives a check and the model the same random results, and compares them after each one.
func expectSameAsKeepalived(t *testing.T, decl model.Check, keepalived keepalivedChecker, seed uint64) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	current := model.StartHealth(decl.Initial)
	keepalived.isUp = current.State == model.StateUp
	// keepalived starts with its retries used up, so that the first result decides.
	keepalived.retriesUsed = keepalived.retry

	var outcomes []check.Outcome
	for range 30 {
		outcome := check.Fail
		if random.IntN(2) == 0 {
			outcome = check.Pass
		}
		outcomes = append(outcomes, outcome)

		current = current.Observe(outcome, check.NoCause, decl.Limits)
		wantDelay := keepalived.observe(outcome)

		if isUp := current.State == model.StateUp; isUp != keepalived.isUp {
			t.Fatalf("after %v: got the state %v, want up = %v", outcomes, current.State, keepalived.isUp)
		}
		if got := delayAfter(decl, current); got != wantDelay {
			t.Fatalf("after %v: the next run is in %v, want %v", outcomes, got, wantDelay)
		}
	}
}

func TestKeepalivedRulesDecideAndRetryAsKeepalivedDoes(t *testing.T) {
	tests := []struct {
		check string
		want  keepalivedChecker
	}{
		{
			check: `check.tcp { rules = "keepalived" }`,
			want:  keepalivedChecker{retry: 1, delayLoop: time.Minute, delayBeforeRetry: time.Second},
		},
		{
			check: `check.http { rules = "keepalived" }`,
			want:  keepalivedChecker{retry: 1, delayLoop: time.Minute, delayBeforeRetry: 3 * time.Second},
		},
		{
			check: `check.exec { "true", rules = "keepalived" }`,
			want:  keepalivedChecker{retry: 0, delayLoop: time.Minute},
		},
		{
			check: `check.exec { "true", rules = "keepalived", fall = 3 }`,
			want:  keepalivedChecker{retry: 2, delayLoop: time.Minute, delayBeforeRetry: time.Second},
		},
		{
			check: `check.tcp { rules = "keepalived", fall = 4, every = "10s" }`,
			want:  keepalivedChecker{retry: 3, delayLoop: 10 * time.Second, delayBeforeRetry: time.Second},
		},
		{
			// This is what keepalived calls alpha mode.
			check: `check.tcp { rules = "keepalived", initial = "down" }`,
			want:  keepalivedChecker{retry: 1, delayLoop: time.Minute, delayBeforeRetry: time.Second},
		},
	}
	for _, tt := range tests {
		t.Run(tt.check, func(t *testing.T) {
			check := policytest.DeclaredCheck(t, tt.check)

			for seed := range uint64(200) {
				expectSameAsKeepalived(t, check, tt.want, seed)
			}
		})
	}
}

func TestHAProxyRulesTakeAServerDownIfItsFirstCheckFails(t *testing.T) {
	decl := policytest.DeclaredCheck(t, `check.tcp { rules = "haproxy" }`)
	current := model.StartHealth(decl.Initial)

	current = current.Observe(check.Fail, check.Refused, decl.Limits)

	if current.State != model.StateDown {
		t.Errorf("got the state %v, want down", current.State)
	}
}

func TestLdirectordRulesLetEachResultDecide(t *testing.T) {
	decl := policytest.DeclaredCheck(t, `check.tcp { rules = "ldirectord" }`)
	current := model.StartHealth(decl.Initial)
	steps := []struct {
		outcome check.Outcome
		want    model.State
	}{
		{check.Pass, model.StateUp},
		{check.Fail, model.StateDown},
		{check.Pass, model.StateUp},
	}

	for i, step := range steps {
		current = current.Observe(step.outcome, check.NoCause, decl.Limits)

		if current.State != step.want {
			t.Errorf("after result %d (%v): got the state %v, want %v", i+1, step.outcome, current.State, step.want)
		}
	}
}

func TestARunThatIsLongerThanTheIntervalDelaysTheNextOne(t *testing.T) {
	const src = `
		runs, running, max_running = 0, 0, 0
		virtual_server "10.0.0.1:80" {
			check = check.lua { every = "1s", timeout = "5s", function()
				runs = runs + 1
				running = running + 1
				max_running = math.max(max_running, running)
				sleep("2500ms")
				running = running - 1
				return true
			end },
			real_server "192.168.0.1:80",
		}`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(30 * time.Second)

		l.ExpectLua("concurrent runs", `return max_running`, "1")
		l.ExpectLua("there is a run about every three seconds", `return runs >= 9 and runs <= 11`, "true")
		l.ExpectMembers("despite the slow runs", "192.168.0.1:80*1")
	})
}
