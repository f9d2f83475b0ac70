package history

import (
	"slices"
	"strings"
	"time"
)

// A server flaps from the last of FlapOutages outages that each begin within FlapGap of the one before, until none
// has begun for FlapGap.
const (
	FlapOutages = 5
	FlapGap     = 5 * time.Minute
)

// Flapping returns the Service and the Addr of each server that flaps, in no order. Some may have been removed since.
func (j *Log) Flapping(now time.Time) (servers []Subject) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for key, outages := range j.outages {
		if isFlapping(outages, now) {
			servers = append(servers, subjectOfOutages(key))
		}
	}
	return servers
}

func isFlapping(all []Outage, now time.Time) bool {
	if len(all) < FlapOutages {
		return false
	}
	next := now
	for _, o := range slices.Backward(all[len(all)-FlapOutages:]) {
		if next.Sub(o.Since) > FlapGap {
			return false
		}
		next = o.Since
	}
	return true
}

// subjectOfOutages is the inverse of outageKey.
func subjectOfOutages(key string) Subject {
	words := strings.Fields(strings.TrimPrefix(key, outagePrefix))
	if len(words) == 0 { // the key comes from a file
		return Subject{}
	}
	last := len(words) - 1
	return Subject{Service: strings.Join(words[:last], " "), Addr: words[last]}
}
