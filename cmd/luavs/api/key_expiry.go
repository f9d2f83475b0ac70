package api

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"luavs/engine/model/problem"
)

const (
	// minWatchedLifetime is the shortest lifetime of a key whose expiry is a problem. Shorter ones are meant to expire.
	minWatchedLifetime = 7 * 24 * time.Hour

	// expiredFor is how long an expired key remains a problem.
	expiredFor = 7 * 24 * time.Hour

	// usualLifetime is assumed for an API key that an earlier release has saved without its creation time.
	usualLifetime = 90 * 24 * time.Hour
)

// A savedKey is a key with what only the daemon needs to know of it.
type savedKey struct {
	Key
	Created time.Time `json:"created,omitzero"`
}

// Problems returns one for each name whose last key expires soon. Nil keys have none.
func (k *Keys) Problems(now time.Time) (all []problem.Problem) {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	last := map[string]savedKey{}
	for _, key := range k.byHash {
		if key.Until.After(last[key.Name].Until) {
			last[key.Name] = key.savedKey
		}
	}
	for _, name := range slices.Sorted(maps.Keys(last)) {
		all = append(all, last[name].expiry(now)...)
	}
	return all
}

func (k savedKey) expiry(now time.Time) []problem.Problem {
	isLiveAPIKey := k.Role != "" && !now.After(k.Until)
	mayBeShortLived := k.Created.IsZero() && !isLiveAPIKey
	created := cmp.Or(k.Created, k.Until.Add(-usualLifetime))
	if mayBeShortLived || k.Until.Sub(created) < minWatchedLifetime || now.Sub(k.Until) > expiredFor {
		return nil
	}
	return problem.ExpiryProblems(problem.KeyExpiring, fmt.Sprintf("the key %q", k.Name), created, k.Until, now)
}
