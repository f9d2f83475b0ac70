package plan

import (
	"log/slog"
	"time"

	"luavs/ipvs"
)

// A StepLog logs at most [MaxLogged] accepted and as many rejected steps, until it is flushed.
type StepLog struct {
	Log *slog.Logger

	accepted, warned int
}

// Add logs accepted and rejected steps, and returns how many there were. Of each service it logs only
// the first rejection, because others mostly follow from it, and only if isNews returns true for it.
func (l *StepLog) Add(r ApplyResult, again time.Duration, isNews func(Step, error) bool) (accepted, rejected uint64) {
	seen := map[ipvs.ServiceKey]bool{}
	for i, step := range r.Steps {
		err, key := r.Errs[i], step.Service.ServiceKey
		if err == nil {
			accepted++
			l.accepted++
			if l.accepted <= MaxLogged {
				l.Log.Info("kernel updated", "change", step)
			}
			continue
		}
		rejected++
		first := !seen[key]
		seen[key] = true
		if !first || !isNews(step, err) {
			continue
		}
		l.warned++
		if l.warned <= MaxLogged {
			l.Log.Warn("kernel rejected a change; will retry", "every", again, "change", step, "err", err)
		}
	}
	return accepted, rejected
}

// Flush logs how many steps were omitted, and starts to count again.
func (l *StepLog) Flush() {
	if l.accepted > MaxLogged {
		l.Log.Info("kernel updated", "changes", l.accepted, "omitted", l.accepted-MaxLogged)
	}
	if l.warned > MaxLogged {
		l.Log.Warn("kernel rejected changes to many services", "services", l.warned, "omitted", l.warned-MaxLogged)
	}
	l.accepted, l.warned = 0, 0
}
