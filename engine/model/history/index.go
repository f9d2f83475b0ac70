package history

import (
	"slices"
	"strings"
)

// One entry can concern thousands of virtual servers, and luavs why queries each of them. An index lets such a query
// skip the details of all others, so that the queries together take linear time.

// A detailIndex finds the details of one virtual server in a record. It is immutable.
type detailIndex struct {
	// revision and size identify the state of the record.
	revision uint64
	size     int

	// others has the positions in Others by each text for which [Subject.IsService] can be true.
	others map[string][]int
	// results has the positions in Results by service.
	results map[string][]int
}

// indexOf returns the index of a record. The history keeps it until [Log.Tidy].
func (j *Log) indexOf(r *record) *detailIndex {
	index := j.indexes[r.ID]
	if index != nil && index.revision == r.Revision && index.size == r.size() {
		return index
	}
	index = &detailIndex{revision: r.Revision, size: r.size(), others: map[string][]int{}, results: map[string][]int{}}
	for i, s := range r.Others {
		for _, name := range s.serviceNames() {
			index.others[name] = append(index.others[name], i)
		}
	}
	for i, change := range r.Results {
		index.results[change.Service] = append(index.results[change.Service], i)
	}
	if j.indexes == nil {
		j.indexes = map[uint64]*detailIndex{}
	}
	j.indexes[r.ID] = index
	return index
}

// serviceNames returns the name of the virtual server, and its key with and without the words in front.
func (s Subject) serviceNames() []string {
	names := []string{s.Name}
	for key, hasMore := s.Service, true; hasMore; _, key, hasMore = strings.Cut(key, " ") {
		names = append(names, key)
	}
	return names
}

// narrow removes the details from a copy of the record that cannot affect a query for a virtual server.
func (x *detailIndex) narrow(r *record, service string) {
	positions := slices.Concat(x.others[service], x.others[Canonical(service)])
	// One subject of another virtual server stays, because a query asks whether there is any.
	other := slices.IndexFunc(r.Others, func(s Subject) bool { return !s.IsService(service) })
	if other >= 0 {
		positions = append(positions, other)
	}
	r.Others = pick(r.Others, positions)

	hasAllResults := len(r.Results) >= r.Changes
	if !hasAllResults {
		return
	}
	positions = nil
	isPicked := map[string]bool{}
	for _, s := range r.subjects() {
		if !isPicked[s.Service] && s.IsService(service) {
			isPicked[s.Service] = true
			positions = append(positions, x.results[s.Service]...)
		}
	}
	r.Results = pick(r.Results, positions)
	r.Changes = len(r.Results)
}

// pick returns the items at some positions, each once and in their order.
func pick[T any](all []T, positions []int) (picked []T) {
	slices.Sort(positions)
	for _, i := range slices.Compact(positions) {
		picked = append(picked, all[i])
	}
	return picked
}
