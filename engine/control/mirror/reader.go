package mirror

import (
	"log/slog"
	"slices"
	"time"

	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
)

// A Reader reads a loop's services from the kernel when they are due: all at each resync, those with drains up to once a
// second, and others on request. It requests no other services.
type Reader struct {
	Env
	// Problem says why the last reading failed. It is empty after a success.
	Problem string

	// allRequested makes the next cycle read all services.
	allRequested bool
	// later holds the services that the current resync has yet to read, one batch in each cycle.
	later []ipvs.ServiceKey
	// sysctls holds the kernel's settings, which are read only once for all batches of a resync.
	sysctls hostcheck.Sysctls

	// drainTimer sets drainsAreDue, which makes the next cycle read the services with draining destinations.
	drainTimer   schedule.Func
	drainsAreDue bool
}

// An Env is what a [Reader] needs of its loop.
type Env struct {
	Log   *slog.Logger
	Queue *schedule.Queue
	Table *Table
	// ResyncInterval is how soon a failed reading is repeated.
	ResyncInterval time.Duration

	// Keys returns the loop's services, and Draining those with draining destinations. Has reports whether it has one.
	Keys, Draining func() []ipvs.ServiceKey
	Has            func(ipvs.ServiceKey) bool

	// Found gets each service that was read, with its entry or nil. Failed gets the problem of each failed reading.
	Found  func(ipvs.ServiceKey, *ipvs.Entry, hostcheck.Sysctls, time.Time)
	Failed func(problem string)
}

const (
	// BatchSize is how many services one cycle reads from the kernel during a resync. It is small enough that the
	// services are requested individually, without listing the whole table.
	BatchSize = 64

	// drainPollInterval is how often the connections of draining destinations are read.
	drainPollInterval = time.Second

	// After reading the draining services, the loop waits at least drainReadRestFactor times as long as the reading
	// took. That bounds the share of the loop's time that these readings take, in case there are thousands of services.
	drainReadRestFactor = 20
)

// ReadDue reads the services that are due, at the beginning of a cycle.
func (r *Reader) ReadDue() {
	switch {
	case r.allRequested:
		r.readAll()
	case r.drainsAreDue:
		r.readDrains()
	case len(r.later) > 0:
		r.readNext()
	}
}

// HasMore reports whether the next cycle should begin immediately to continue reading.
func (r *Reader) HasMore() bool { return r.allRequested || len(r.later) > 0 }

// RequestAll makes the next cycle read all services.
func (r *Reader) RequestAll() { r.allRequested = true }

// WillReadAll reports whether the next cycle reads all services.
func (r *Reader) WillReadAll() bool { return r.allRequested }

func (r *Reader) readAll() {
	// This reading satisfies all other requests, so they are dropped.
	r.allRequested = false
	r.later = nil
	r.drainsAreDue = false
	r.Read(r.Keys())
}

// StartResync schedules a reading of all services. If there are many, they are read in batches, so that checks and
// reloads need not wait for thousands of them.
func (r *Reader) StartResync() {
	keys := r.Keys()
	switch {
	case len(keys) <= BatchSize || r.Problem != "":
		r.allRequested = true
	case len(r.later) == 0:
		r.later = keys
		r.sysctls = hostcheck.ReadSysctls(r.Table.Raw)
	}
}

// readNext reads the next batch of a resync. If that fails, it abandons the resync.
func (r *Reader) readNext() {
	keys := make([]ipvs.ServiceKey, 0, BatchSize)
	for len(r.later) > 0 && len(keys) < BatchSize {
		if key := r.later[0]; r.Has(key) {
			keys = append(keys, key)
		}
		r.later = r.later[1:]
	}
	ok := r.Read(keys)
	if !ok {
		r.later = nil
	}
}

// PollDrains begins to read the services with draining destinations, unless that has begun. It ends when no drain is
// left.
func (r *Reader) PollDrains(now time.Time) {
	isScheduled := r.drainTimer.Index().Taken()
	if isScheduled {
		return
	}
	r.drainTimer.Run = func(now time.Time) {
		r.drainsAreDue = true
		r.Queue.Schedule(&r.drainTimer, now.Add(drainPollInterval))
	}
	r.Queue.Schedule(&r.drainTimer, now.Add(drainPollInterval))
}

func (r *Reader) readDrains() {
	r.drainsAreDue = false
	keys := r.Draining()
	if len(keys) == 0 {
		r.Queue.Remove(&r.drainTimer)
		return
	}
	started := time.Now()
	r.Read(keys)
	now := time.Now()
	rest := max(drainPollInterval, drainReadRestFactor*now.Sub(started))
	r.Queue.Schedule(&r.drainTimer, now.Add(rest))
}

// Read reads some services from the kernel now, and passes on the result. It returns false if the reading failed.
func (r *Reader) Read(keys []ipvs.ServiceKey) (ok bool) {
	if len(keys) == 0 {
		return true
	}
	// A monitor is a service that only runs checks, and has no entry in the kernel.
	inKernel := slices.DeleteFunc(slices.Clone(keys), ipvs.ServiceKey.IsMonitor)
	var table ipvs.Table
	if len(inKernel) > 0 {
		var err error
		table, err = r.Table.Table(inKernel...)
		if err != nil {
			r.fail(err)
			return false
		}
	}

	if r.Problem != "" {
		r.Log.Info("IPVS table can be read again")
	}
	r.Problem = ""
	r.deliver(keys, table)
	return true
}

// fail records why the kernel could not be read, and logs it once.
func (r *Reader) fail(err error) {
	if r.Problem != err.Error() {
		r.Log.Error("cannot read the IPVS table; will retry", "every", r.ResyncInterval, "err", err,
			"fix", "run modprobe ip_vs, or grant CAP_NET_ADMIN")
	}
	r.Problem = err.Error()
	r.Failed(r.Problem)
}

// deliver passes each of some services its entry from a reading of the kernel.
func (r *Reader) deliver(keys []ipvs.ServiceKey, table ipvs.Table) {
	entries := make(map[ipvs.ServiceKey]*ipvs.Entry, len(table))
	for _, e := range table {
		// This points to a copy, so that a service that keeps its entry does not keep the whole table in memory.
		entries[e.ServiceKey] = &e
	}
	// While a resync has batches left, the settings that it read at its start are used.
	sysctls := r.sysctls
	if len(r.later) == 0 {
		sysctls = hostcheck.ReadSysctls(r.Table.Raw)
	}

	now := time.Now()
	for _, key := range keys {
		r.Found(key, entries[key], sysctls, now)
	}
}
