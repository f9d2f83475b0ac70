package history

import (
	"cmp"
	"slices"
	"time"
)

// Outages are kept for a week, at most MaxOutages for each of maxServers.
const (
	Week       = 7 * 24 * time.Hour
	MaxOutages = 50
	maxServers = 20_000
)

const outagePrefix = "outages "

// An Outage is a time in which a server was down.
type Outage struct {
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"` // zero: it still is
}

func (o Outage) isOld() bool { return !o.Until.IsZero() && time.Since(o.Until) > Week }

func outageKey(s Subject) string { return outagePrefix + s.Service + " " + s.Addr }

// countOutage begins or ends an outage if the kind of an entry says so.
func (j *Log) countOutage(s Subject, kind Kind) {
	if kind != Down && len(j.outages) == 0 {
		return
	}
	key := outageKey(s)
	all := slices.Clone(j.outages[key]) // the saver has the last one
	hasRoom := all != nil || len(j.outages) < maxServers
	switch down := len(all) > 0 && all[len(all)-1].Until.IsZero(); {
	case kind == Down && !down && hasRoom:
		all = append(all[max(0, len(all)+1-MaxOutages):], Outage{Since: time.Now()})
	case down && kinds[kind].endsOutage:
		all[len(all)-1].Until = time.Now()
	default:
		return
	}
	if j.outages == nil {
		j.outages = map[string][]Outage{}
	}
	j.outages[key] = all
	j.keep(key, all)
}

// pruneOutages forgets servers without a recent outage, once an hour. One that has been down for a month
// was most likely removed.
func (j *Log) pruneOutages() {
	if time.Since(j.pruned) < time.Hour {
		return
	}
	j.pruned = time.Now()
	for key, all := range j.outages {
		last := all[len(all)-1]
		isAbandoned := last.Until.IsZero() && time.Since(last.Since) > 4*Week
		if last.isOld() || isAbandoned {
			delete(j.outages, key)
			j.keep(key, nil)
		}
	}
}

// Downtime returns how long outages have lasted together, in the week before now.
func Downtime(all []Outage, now time.Time) (total time.Duration) {
	for _, o := range all {
		until := cmp.Or(o.Until, now)
		total += min(until.Sub(o.Since), until.Sub(now.Add(-Week)))
	}
	return total
}
