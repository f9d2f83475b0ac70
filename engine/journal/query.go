package journal

import (
	"slices"
	"time"
)

// A Query selects entries. Zero fields select all.
type Query struct {
	Service, Server string // see [Subject.IsService] and [Subject.IsServer]
	Since           time.Time
	After           uint64 // a revision: only what is new or has changed since
	Limit           int    // the newest ones
}

// Found is the answer to a query.
type Found struct {
	Entries  []Entry  `json:"entries"` // the oldest first
	Revision uint64   `json:"revision"`
	Outages  []Outage `json:"outages,omitempty"` // of the last week, if the query has the key of a service and an address
}

// Find returns the entries that a query selects.
func (j *Journal) Find(q Query) Found {
	j.mu.Lock()
	found := Found{Revision: j.revision, Entries: make([]Entry, 0, len(j.entries))}
	if q.After > j.revision { // it is of a process that saved nothing
		q.After = 0
	}
	for _, e := range j.entries {
		if e.Revision > q.After && !e.At.Before(q.Since) {
			found.Entries = append(found.Entries, *e)
		}
	}
	found.Outages = slices.Clone(j.outages[outageKey(Subject{Service: q.Service, Addr: q.Server})])
	j.mu.Unlock() // loops need not wait for the search

	found.Outages = slices.DeleteFunc(found.Outages, Outage.isOld)
	if q.Service != "" || q.Server != "" {
		found.Entries = slices.DeleteFunc(found.Entries, func(e Entry) bool { return !slices.ContainsFunc(e.Subjects, q.selects) })
	}
	if q.Limit > 0 {
		found.Entries = slices.Clone(found.Entries[max(0, len(found.Entries)-q.Limit):])
	}
	return found
}

func (q Query) selects(s Subject) bool {
	return (q.Service == "" || s.IsService(q.Service)) && (q.Server == "" || s.IsServer(q.Server))
}
