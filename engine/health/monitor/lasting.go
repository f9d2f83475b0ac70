package monitor

import "context"

// lastingRuns has the contexts of the runs that a reload does not cancel, which are those of built-in checks. If each
// reload began them again, frequent reloads would keep them from ever timing out, and so hide a frozen server.
//
// The runs of the poller last too, but have no context of their own; see [polling.abortStopped].
type lastingRuns struct {
	ctx     context.Context
	cancels map[*Monitor]context.CancelFunc
}

// restart abandons the runs in progress. Cancelling ctx aborts later ones.
func (l *lastingRuns) restart(ctx context.Context, all []*Monitor) {
	for _, m := range all {
		l.end(m)
	}
	*l = lastingRuns{ctx: ctx, cancels: map[*Monitor]context.CancelFunc{}}
}

// newContext returns the context for a run in a goroutine.
func (l *lastingRuns) newContext(m *Monitor) context.Context {
	ctx, cancel := context.WithCancel(l.ctx)
	l.cancels[m] = cancel
	return ctx
}

// end forgets the run of a monitor, and cancels it if it is still in progress. It does nothing for other runs.
func (l *lastingRuns) end(m *Monitor) {
	m.hasLastingRun = false
	if cancel := l.cancels[m]; cancel != nil {
		cancel()
		delete(l.cancels, m)
	}
}
