package history

import (
	"cmp"
	"encoding/json"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"luavs/internal/textfmt"
)

const (
	maxNamed   = 20  // subjects of an entry
	maxReasons = 50  // in one window; further ones share an entry
	maxReason  = 500 // bytes

	// window is how long an entry takes in what happens for the same reason.
	window = 10 * time.Second
)

// A Saver saves values by key without waiting for a disk. Nil deletes one.
type Saver interface {
	Save(key string, value any)
	Recall() map[string][]byte // as JSON, what the last process saved
}

// A Log is a list of entries. The zero Log is empty, and saves nothing.
type Log struct {
	mu       sync.Mutex
	saver    Saver
	entries  []*record    // by ID
	counts   [classes]int // of the entries
	details  int          // the size of those of all entries
	revision uint64
	outages  map[string][]Outage
	indexes  map[uint64]*detailIndex // by the ID of the entry
	pruned   time.Time

	now      time.Time // of the present call
	seed     maphash.Seed
	opened   time.Time            // when the window began
	open     map[cause]*record    // of the window
	latest   map[uint64]uint64    // by the hash of a subject: the ID of its last entry in the window
	awaiting map[string][]*record // by service: what its next change is for
}

// A cause is what subjects of one entry have in common.
type cause struct {
	kind       Kind
	reason, by string
	isRoutine  bool // see [Log.AddRoutine]
}

// UseSaver goes on with what a saver has saved. Call it before any other method. Records that cannot be read are
// deleted.
func (j *Log) UseSaver(k Saver) {
	j.saver, j.outages = k, map[string][]Outage{}
	for key, text := range k.Recall() {
		var e record
		var outages []Outage
		switch {
		case strings.HasPrefix(key, outagePrefix) && json.Unmarshal(text, &outages) == nil && len(outages) > 0:
			j.outages[key] = outages
		case json.Unmarshal(text, &e) == nil && key == e.key():
			j.entries, j.revision = append(j.entries, &e), max(j.revision, e.Revision)
			j.counts[e.class()]++
			j.details += e.size()
		default:
			k.Save(key, nil)
		}
	}
	slices.SortFunc(j.entries, func(a, b *record) int { return cmp.Compare(a.ID, b.ID) })
}

func (e *Entry) key() string { return strconv.FormatUint(e.ID, 10) }

// Add records that something happened now. The subject is zero if it happened to the policy.
func (j *Log) Add(policy string, to Subject, kind Kind, reason, by string) {
	j.AddAt(time.Now(), policy, to, kind, reason, by)
}

// AddAt is Add for a caller that has read the clock a moment ago.
func (j *Log) AddAt(now time.Time, policy string, to Subject, kind Kind, reason, by string) {
	j.addAt(now, policy, to, cause{kind: kind, reason: reason, by: by})
}

// AddRoutine is AddAt for what happens to every server, as at a start. Its entry knows only the subjects that it names.
func (j *Log) AddRoutine(now time.Time, policy string, to Subject, kind Kind, reason string) {
	j.addAt(now, policy, to, cause{kind: kind, reason: reason, isRoutine: true})
}

func (j *Log) addAt(now time.Time, policy string, to Subject, c cause) {
	c.reason = textfmt.Printable(c.reason, maxReason)
	j.mu.Lock()
	defer j.mu.Unlock()
	if kinds[c.kind].omitsRepeats && j.isRepeat(to, c) {
		return
	}
	j.advance(now)
	e := j.add(policy, to, c)
	if kinds[c.kind].leadsToChange && !slices.Contains(j.awaiting[to.Service], e) {
		j.awaiting[to.Service] = append(j.awaiting[to.Service], e)
	}
	j.countOutage(to, c.kind)
	j.save(e)
}

// isRepeat reports whether the latest entry about a subject says the same.
func (j *Log) isRepeat(to Subject, c cause) bool {
	for _, e := range slices.Backward(j.entries) {
		if slices.Contains(e.Subjects, to) || slices.Contains(e.Others, to) {
			return e.Kind == c.kind && e.Reason == c.reason
		}
	}
	return false
}

// advance sets the time of new entries, which never goes back.
func (j *Log) advance(now time.Time) {
	if now.After(j.now) {
		j.now = now
	}
}

// Did records a change of a service in the kernel with the entries that it follows, or else as one of its own.
func (j *Log) Did(now time.Time, policy string, service Subject, did string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.advance(now)
	causes := slices.DeleteFunc(j.awaiting[service.Service], j.isPast)
	delete(j.awaiting, service.Service)
	if len(causes) == 0 {
		causes = append(causes, j.add(policy, service, cause{kind: Change, isRoutine: true}))
	}
	for _, e := range causes {
		e.addChange(did)
		if j.keepsDetails(e) {
			e.Results = append(e.Results, result{service.Service, did})
		}
		j.save(e)
	}
}

// AwaitsChange reports whether the next change of a service in the kernel follows from an entry.
func (j *Log) AwaitsChange(service Subject) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.awaiting[service.Service]) > 0
}

// Reacted says that the kernel has all changes that follow from the entries about a service so far, perhaps none.
// A later change is not recorded with them.
func (j *Log) Reacted(service Subject) {
	j.mu.Lock()
	defer j.mu.Unlock()
	delete(j.awaiting, service.Service)
}

// isPast reports whether an entry takes nothing in any more.
func (j *Log) isPast(e *record) bool {
	_, kept := slices.BinarySearchFunc(j.entries, e.ID, func(e *record, id uint64) int { return cmp.Compare(e.ID, id) })
	return !kept || j.now.Sub(e.At) > window+time.Second
}

// add returns the entry that has the subject now. The entries of each subject stay in their order.
func (j *Log) add(policy string, to Subject, c cause) *record {
	if j.now.Sub(j.opened) > window {
		j.beginWindow()
	}
	if j.open[c] == nil && len(j.open) >= maxReasons && c.by == "" && c.reason != "" {
		c.reason = "various reasons"
	}
	e, identity := j.open[c], maphash.Comparable(j.seed, cmp.Or(to, Subject{Name: policy}))
	if e == nil || j.latest[identity] >= e.ID || j.isPast(e) {
		e = &record{Entry: Entry{ID: j.revision + 1, At: j.now, Policy: policy, Kind: c.kind, Reason: c.reason, By: c.by}, isRoutine: c.isRoutine}
		j.open[c] = e
		j.append(e)
	}
	j.latest[identity] = e.ID
	e.Count++
	switch {
	case to == Subject{}:
	case e.Count <= maxNamed:
		e.Subjects = append(e.Subjects, to)
	case j.keepsDetails(e):
		e.Others = append(e.Others, to)
	}
	return e
}

func (j *Log) beginWindow() {
	before := j.awaiting
	j.seed = maphash.MakeSeed()
	j.opened, j.open, j.latest, j.awaiting = j.now, map[cause]*record{}, map[uint64]uint64{}, map[string][]*record{}
	for service, entries := range before {
		entries = slices.DeleteFunc(entries, j.isPast)
		if len(entries) > 0 {
			j.awaiting[service] = entries
		}
	}
	j.pruneOutages()
}

// Tidy releases the memory of a window that has ended, and that of past queries.
func (j *Log) Tidy() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.now = time.Now()
	j.indexes = nil
	if j.now.Sub(j.opened) > window {
		j.beginWindow()
		j.opened = time.Time{} // the next entry begins one
	}
}

func (j *Log) save(e *record) {
	j.revision++
	e.Revision = j.revision
	j.keep(e.key(), *e) // its lists only grow, so the copy never changes
}

func (j *Log) keep(key string, value any) {
	if j.saver != nil {
		j.saver.Save(key, value)
	}
}
