package history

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

	// Within has the only virtual servers that the reader may learn about. Nil: all.
	Within *[]Subject
}

// Found is the answer to a query.
type Found struct {
	Entries  []Entry  `json:"entries"` // the oldest first
	Revision uint64   `json:"revision"`
	Outages  []Outage `json:"outages,omitempty"` // of the last week, if the query has the key of a service and an address
}

// Find returns the entries that a query selects. If it names a server or a virtual server, each entry begins with that.
func (j *Log) Find(q Query) Found {
	j.mu.Lock()
	found, records := Found{Revision: j.revision, Entries: []Entry{}}, make([]record, 0, len(j.entries))
	if q.After > j.revision { // it is of a process that saved nothing
		q.After = 0
	}
	for _, e := range j.entries {
		if e.Revision > q.After && !e.At.Before(q.Since) {
			records = append(records, j.copyFor(q, e))
		}
	}
	j.mu.Unlock() // loops need not wait for the search

	for _, r := range slices.Backward(records) {
		if q.Limit > 0 && len(found.Entries) == q.Limit {
			break
		}
		whole := r // focus shortens the lists of r.
		if !q.restrict(&r) {
			continue
		}
		selectsAll := q.Service == "" && q.Server == ""
		if selectsAll || r.focus(q.selects) {
			q.dropOtherServices(&r, whole)
			found.Entries = append(found.Entries, r.Entry)
		}
	}
	slices.Reverse(found.Entries)
	server := Subject{Service: Canonical(q.Service), Addr: Canonical(q.Server)}
	if q.Within == nil || slices.ContainsFunc(*q.Within, func(s Subject) bool { return s.Service == server.Service }) {
		found.Outages = j.Outages(server)
	}
	return found
}

// copyFor returns a copy of a record that has at least what a query needs.
func (j *Log) copyFor(q Query, r *record) record {
	copied := *r
	if q.Service != "" && q.Within == nil && r.size() > 0 {
		j.indexOf(r).narrow(&copied, q.Service)
	}
	return copied
}

// Outages returns those of the last week, of the server with the Service and the Addr of a subject.
func (j *Log) Outages(of Subject) []Outage {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(j.outages[outageKey(of)]), Outage.isOld)
}

func (q Query) selects(s Subject) bool {
	if q.Service != "" && !s.IsService(q.Service) {
		return false
	}
	return q.Server == "" || s.IsServer(q.Server)
}

// restrict leaves of an entry what the reader may see, and reports whether that is anything. An entry that is also
// about other virtual servers loses those, and what may be theirs: the policy and the changes.
func (q Query) restrict(r *record) bool {
	if q.Within == nil {
		return true
	}
	isHidden := func(s Subject) bool { return !slices.Contains(*q.Within, Subject{Service: s.Service, Name: s.Name}) }
	visible := slices.DeleteFunc(r.subjects(), isHidden)
	if len(visible) < r.Count {
		r.Count = len(visible)
		r.Policy, r.Changes, r.Did, r.Last, r.Results = "", 0, nil, "", nil
	}
	named := min(maxNamed, len(visible))
	r.Subjects, r.Others = visible[:named], visible[named:]
	return named > 0
}

// dropOtherServices removes the subjects of other virtual servers than the one in the query from a focused record. It
// counts the remaining ones in the whole record, because an entry names only its first subjects.
func (q Query) dropOtherServices(focused *record, whole record) {
	isOther := func(s Subject) bool { return !s.IsService(q.Service) }
	if q.Service == "" || !slices.ContainsFunc(whole.subjects(), isOther) {
		return
	}
	focused.Subjects = slices.DeleteFunc(focused.Subjects, isOther)
	focused.Count = len(slices.DeleteFunc(whole.subjects(), isOther))
}
