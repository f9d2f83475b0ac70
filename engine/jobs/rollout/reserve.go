package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"luavs/engine/model"
)

// defaultKeep applies if neither the roll nor the virtual server has a keep.
const defaultKeep = "50%"

// KeepOf returns the keep for a drain in a virtual server, which is named by its address. A percentage does not shrink
// when a source drops dead servers.
func (r *Roll) KeepOf(service string) string {
	now := r.snapshot.services[service]
	if now == nil {
		return cmp.Or(r.Keep, defaultKeep)
	}
	keep := cmp.Or(r.Keep, now.Keep, defaultKeep)
	parsed, err := model.ParseReserve(keep)
	initial := r.initialSizes[service]
	if err == nil && len(now.Servers) < initial {
		return strconv.Itoa(parsed.Of(initial))
	}
	return keep
}

// A reserve is how many servers must stay in rotation in one virtual server.
type reserve struct {
	service string
	keep    int
}

func (r *Roll) reserveOf(service string) reserve {
	// The drain reports an invalid keep.
	keep, _ := model.ParseReserve(r.KeepOf(service))
	return reserve{service: service, keep: keep.Of(len(r.snapshot.services[service].Servers))}
}

// A shortage describes a virtual server that has too few servers at full weight without a batch.
type shortage struct {
	reserve
	full, inSlowStart, suspects int
}

// shortages ignores a virtual server that is gone, or whose policy has yet to decide after a restart.
func (u batchUpdate) shortages(snap snapshot) (all []shortage) {
	for _, wanted := range u.reserves {
		service := snap.services[wanted.service]
		if service == nil || !service.Settled {
			continue
		}
		left := shortage{reserve: wanted}
		for _, s := range serversIn(service) {
			switch {
			case u.leaving[s.Key()]:
			case s.isBrieflySuspect():
				left.suspects++
			case !s.isInRotation():
			case s.InSlowStart:
				left.inSlowStart++
			default:
				left.full++
			}
		}
		if left.full < left.keep {
			all = append(all, left)
		}
	}
	return all
}

// mustWait reports whether a shortage may end by itself, because it is due to servers that are in slow start or suspect.
// For any other, the daemon refuses the drain.
func (u batchUpdate) mustWait(snap snapshot) bool {
	for _, left := range u.shortages(snap) {
		if left.full+left.inSlowStart+left.suspects >= left.keep {
			return true
		}
	}
	return false
}

// AwaitsSuspect reports whether the roll must wait until a suspect is trusted or has failed, which takes at most
// [model.LastingSuspicion]. That is so if the roll has updated the suspect, or if the draining batch needs it for keep.
func (r *Roll) AwaitsSuspect() bool {
	for k := range r.baselines {
		if s := r.snapshot.server(k); s.IsListed() && s.isBrieflySuspect() {
			return true
		}
	}
	mayEnd := func(left shortage) bool { return left.full+left.suspects >= left.keep }
	return !r.current.isUpdating && slices.ContainsFunc(r.current.shortages(r.snapshot), mayEnd)
}

func (u batchUpdate) checkKeep(snap snapshot) error {
	shortages := u.shortages(snap)
	if len(shortages) == 0 {
		return nil
	}
	left := shortages[0]
	service := snap.services[left.service]
	return fmt.Errorf("%s has only %d of %d servers in rotation at full weight after the drain, but keep is %d",
		cmp.Or(service.Name, service.Service), left.full, len(service.Servers), left.keep)
}
