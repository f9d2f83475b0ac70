package history

import "slices"

// maxDetails is how many subjects and changes all entries together keep beyond what they show.
const maxDetails = 40_000

// details are what an entry knows beyond its lists, for queries about one server or virtual server. They only grow,
// or are dropped as a whole.
type details struct {
	Others  []Subject `json:"other_subjects,omitempty"` // those after the first ones
	Results []result  `json:"results,omitempty"`        // all changes of the kernel
}

// A result is a change of a virtual server in the kernel.
type result struct {
	Service string `json:"service"`
	Did     string `json:"did"`
}

// A record is an entry as the history keeps and saves it.
type record struct {
	Entry
	details
	isRoutine bool // it gets no details, which would displace those of outages
}

func (d *details) size() int { return len(d.Others) + len(d.Results) }

// keepsDetails reports whether there is room for one more detail of an entry. It drops those of older entries for it.
func (j *Log) keepsDetails(r *record) bool {
	if r.isRoutine {
		return false
	}
	if j.details >= maxDetails {
		oldest := j.entries[slices.IndexFunc(j.entries, func(e *record) bool { return e.size() > 0 })]
		if oldest.ID >= r.ID {
			return false
		}
		j.details -= oldest.size()
		oldest.details = details{}
		j.keep(oldest.key(), *oldest)
	}
	j.details++
	return true
}

// subjects returns all that are known, in a new list.
func (r *record) subjects() []Subject { return slices.Concat(r.Subjects, r.Others) }

// focus makes the entry begin with the subjects that a reader has asked about, and show the changes of their virtual
// servers alone. It reports whether there are any.
func (r *record) focus(isWanted func(Subject) bool) bool {
	if !slices.ContainsFunc(r.Subjects, isWanted) && !slices.ContainsFunc(r.Others, isWanted) {
		return false
	}
	var wanted, rest []Subject
	services := map[string]bool{}
	all := r.subjects()
	for _, s := range all {
		if isWanted(s) {
			wanted, services[s.Service] = append(wanted, s), true
		} else if len(rest) < maxNamed {
			rest = append(rest, s)
		}
	}
	r.Subjects = append(wanted, rest...)
	r.Subjects = r.Subjects[:min(maxNamed, len(r.Subjects))]

	// Without complete results, it is not known to which virtual server each change belongs. The changes then stay
	// only if the entry names no other virtual server, or has nothing else to say.
	if len(r.Results) < r.Changes {
		hasOtherService := slices.ContainsFunc(all, func(s Subject) bool { return !services[s.Service] })
		hasOnlyChanges := r.Kind == Change && r.Reason == ""
		if hasOtherService && !hasOnlyChanges {
			r.Changes, r.Did, r.Last = 0, nil, ""
		}
		return true
	}

	r.Changes, r.Did, r.Last = 0, nil, ""
	for _, change := range r.Results {
		if services[change.Service] {
			r.addChange(change.Did)
		}
	}
	return true
}
