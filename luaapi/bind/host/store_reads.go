package host

import (
	"context"
	"maps"
	"strings"
	"sync"

	"luavs/engine/store"
	"luavs/ipvs"
)

// This file remembers what each policy function has read from the store, so that a director can repeat the decisions
// that a job, a handler or another director has made outdated.

// A StoreQuery is a call of store.get, or of store.keys if IsPrefix is true.
type StoreQuery struct {
	Name     string
	IsPrefix bool
}

func (q StoreQuery) result(values *store.Values) string {
	if q.IsPrefix {
		return strings.Join(values.VisibleNames(q.Name), "\x00")
	}
	text, _ := values.Get(q.Name)
	return string(text)
}

func (q StoreQuery) coversAny(names map[string]bool) bool {
	if !q.IsPrefix {
		_, isAmong := names[q.Name]
		return isAmong
	}
	for name := range names {
		if strings.HasPrefix(name, q.Name) {
			return true
		}
	}
	return false
}

// A version tells the results of a query apart even if a value was changed, and then changed back.
type version struct {
	result string
	stamp  int64
}

// A StoreReads has the reads of the policy functions of one policy. Any goroutine may use it.
type StoreReads struct {
	values *store.Values

	mu        sync.Mutex
	byService map[ipvs.ServiceKey]*reads
}

// reads are those of one policy function.
type reads struct {
	// latest has the results of the latest call. That may be in progress, so previous has those of the call before.
	latest, previous map[StoreQuery]string

	// announced has the versions at the last vs:decide().
	announced map[StoreQuery]version
}

// NewStoreReads returns an empty log for the store of a policy.
func NewStoreReads(values *store.Values) *StoreReads {
	return &StoreReads{values: values, byService: map[ipvs.ServiceKey]*reads{}}
}

// A call is a call of a policy function.
type call struct {
	log   *StoreReads
	reads *reads
}

type callKey struct{}

// Begin returns the context for a call of a policy function.
func (l *StoreReads) Begin(ctx context.Context, service ipvs.ServiceKey) context.Context {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.readsOf(service)
	r.previous, r.latest = r.latest, nil
	return context.WithValue(ctx, callKey{}, call{l, r})
}

func (l *StoreReads) readsOf(service ipvs.ServiceKey) *reads {
	if l.byService[service] == nil {
		l.byService[service] = &reads{}
	}
	return l.byService[service]
}

// NoteStoreRead records a query that is about to be made, if ctx is that of a policy function. If the value changes in
// between, the call merely counts as outdated.
func NoteStoreRead(ctx context.Context, q StoreQuery) {
	c, isPolicyFunction := ctx.Value(callKey{}).(call)
	if !isPolicyFunction {
		return
	}
	c.log.mu.Lock()
	defer c.log.mu.Unlock()
	if c.reads.latest == nil {
		c.reads.latest = map[StoreQuery]string{}
	}
	if _, isRepeat := c.reads.latest[q]; !isRepeat {
		c.reads.latest[q] = q.result(c.log.values)
	}
}

// TakeOutdated returns those of the selected virtual servers whose functions would now get other results than in their last
// calls. The caller repeats them, so their next vs:decide() is news even if it restores what this director announced last.
func (l *StoreReads) TakeOutdated(isSelected func(ipvs.ServiceKey) bool) (all []ipvs.ServiceKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for service, r := range l.byService {
		if isSelected(service) && r.isOutdated(l.values) {
			r.announced = nil
			all = append(all, service)
		}
	}
	return all
}

// isOutdated reports whether a query of the latest call would now have another result.
func (r *reads) isOutdated(values *store.Values) bool {
	for q, result := range r.latest {
		if q.result(values) != result {
			return true
		}
	}
	return false
}

// AffectedBy returns the virtual servers whose functions have read a value that some writes have changed. Writing the
// same value again counts only if the function has yet to see it, as after a run that has failed.
func (l *StoreReads) AffectedBy(changed map[string]bool) (all []ipvs.ServiceKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for service, r := range l.byService {
		if r.isAffected(l.values, changed) {
			all = append(all, service)
		}
	}
	return all
}

func (r *reads) isAffected(values *store.Values, changed map[string]bool) bool {
	for q, result := range r.latest {
		isUnseen := q.coversAny(changed) && q.result(values) != result
		if changed[q.Name] || isUnseen {
			return true
		}
	}
	// A call that is in progress will see the change by itself, but the other directors must hear of it.
	for q := range r.previous {
		if changed[q.Name] {
			return true
		}
	}
	return false
}

// NoteDecide records a call of vs:decide(), and reports whether the other directors must hear of it. They must if a value
// that the function reads has been written since the last such call, or if the function has yet to run.
func (l *StoreReads) NoteDecide(service ipvs.ServiceKey) (isNews bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isUnknown := l.byService[service] == nil
	r := l.readsOf(service)

	before := r.announced
	r.announced = map[StoreQuery]version{}
	for _, results := range []map[StoreQuery]string{r.previous, r.latest} {
		for q := range results {
			r.announced[q] = version{result: q.result(l.values), stamp: l.values.Stamp(q.Name)}
		}
	}
	return isUnknown || !maps.Equal(r.announced, before)
}
