package joblog

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestOnlyAnErrorOrATimeoutIsAFailureAndAnInterruptionKeepsIt(t *testing.T) {
	for err, want := range map[error]status.JobResult{
		errors.New("no disk"):   status.JobFailed,
		model.ErrJobTimeout:     status.JobTimeout,
		model.ErrJobInterrupted: "",
		nil:                     "",
	} {
		r := disk{}.boot(at(0, 30), hourly(0))
		for i, result := range []error{err, model.ErrJobInterrupted, model.ErrJobInterrupted} {
			r.Begin(at(1+i, 0))
			r.End(result, at(1+i, 1))
			expect(t, fmt.Sprint("failure after ", result), r.Failure().Result, want)
		}
		r.Begin(at(4, 0))
		r.End(nil, at(4, 1))
		expect(t, "failure after a success", r.Failure().Result, "")
	}
}

func TestACrashIsAWarningUnlessTheJobRunsAgainSoon(t *testing.T) {
	for restart, want := range map[time.Time]int{at(1, 49): 1, at(1, 50): 0} {
		d := disk{}
		d.boot(at(0, 30), hourly(0)).Begin(at(1, 0))

		r := d.boot(restart, hourly(0))

		expect(t, "warnings, much later", len(r.log.Problems(r.policy, at(9, 0))), want)
	}
}

func TestWarningsOfHandlersAreLimitedAndDeleted(t *testing.T) {
	d := disk{}
	log := d.boot(at(0, 30), hourly(0)).log
	for i := range 2 * maxWarnings {
		log.Warn("web.lua", model.WorkOrigin{ID: fmt.Sprint(i)}, "interrupted", at(0, 30))
	}
	expect(t, "warnings", len(log.Problems("web.lua", at(1, 29))), maxWarnings)

	log.Tidy(at(1, 30))

	expect(t, "saved warnings", len(d.boot(at(1, 51), hourly(0)).log.warnings), 0)
}

func TestALostRunIsAWarningUntilALaterOneSucceeds(t *testing.T) {
	for name, lose := range map[string]func(now time.Time) *Record{
		"a stop": func(now time.Time) *Record {
			d := disk{}
			d.boot(at(0, 30), hourly(0))
			return d.boot(now, hourly(0))
		},
		"a hung run": func(now time.Time) *Record {
			r := disk{}.boot(at(0, 30), hourly(0))
			r.Begin(at(1, 0))
			r.Begin(now)
			r.End(nil, now)
			return r
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := lose(at(2, 49))
			expect(t, "warnings", len(r.log.Problems(r.policy, at(2, 59))), 1)
			expect(t, "the next run", r.Next(at(2, 49)), at(3, 0))
			r.Begin(at(3, 0))
			r.End(nil, at(3, 1))
			expect(t, "warnings after a success", len(r.log.Problems(r.policy, at(3, 1))), 0)

			r = lose(at(2, 50))
			expect(t, "warnings if the job is due soon", len(r.log.Problems(r.policy, at(2, 59))), 0)
		})
	}
}

func TestARunThatIsCaughtUpOrPausedIsNoWarning(t *testing.T) {
	d := disk{}
	d.boot(at(0, 30), hourly(time.Hour))
	r := d.boot(at(1, 10), hourly(time.Hour))
	r.Begin(at(1, 10))
	r.End(nil, at(1, 11))
	r.SkipPaused(at(2, 0))
	expect(t, "warnings", len(r.log.Problems(r.policy, at(2, 1))), 0)
}
