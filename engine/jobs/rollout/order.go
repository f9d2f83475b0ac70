package rollout

import (
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/engine/status"
)

// A rank says when a machine is updated. Those that serve no clients come first, because a failure there costs no
// capacity. A machine on which a virtual server depends comes last, such as a primary, even in a roll of its read VIP.
type rank int

const (
	rankLeftOut rank = iota
	rankUnhealthy
	rankStandby
	rankServing
	rankSoleStandby
	rankSoleServing
)

func (r *Roll) rankOf(m machine, sole map[status.ServerKey]bool) rank {
	isSole := slices.ContainsFunc(m.servers(), func(s server) bool { return sole[s.Key()] })
	switch {
	case r.isLeftOut(m.server):
		return rankLeftOut
	case m.Standby && isSole:
		return rankSoleStandby
	case m.Standby:
		return rankStandby
	case m.State != model.StateUp, m.IsForcedButDead():
		return rankUnhealthy
	case isSole:
		return rankSoleServing
	}
	return rankServing
}

// soleServers returns the servers that are the only ones in rotation in their virtual servers.
func (snap snapshot) soleServers() map[status.ServerKey]bool {
	sole := map[status.ServerKey]bool{}
	for _, service := range snap.services {
		serving := slices.DeleteFunc(serversIn(service), func(s server) bool { return !s.isInRotation() })
		if len(serving) == 1 {
			sole[serving[0].Key()] = true
		}
	}
	return sole
}

// isLeftover reports whether an earlier roll of the same kind has left a drain behind, which this one takes over.
func (r *Roll) isLeftover(m model.AdminState) bool {
	if r.isJob() {
		return override.IsRollJob(m.Owner)
	}
	return m.Owner == model.OwnerOperator.Named(model.StoppedRoll)
}

func (r *Roll) isLeftOut(s server) bool { return slices.ContainsFunc(s.AdminStates(), r.isLeftover) }

// otherOwner returns who keeps a server out of rotation apart from an earlier roll, or "".
func (r *Roll) otherOwner(s server) model.Owner {
	for _, m := range s.AdminStates() {
		if !r.isLeftover(m) {
			return m.Owner
		}
	}
	return ""
}

// stoppedWhyPrefix and the name of the rolled virtual server are the reason of the drains that "luavs roll" leaves
// behind. Earlier releases give no name, and any roll takes over their drains.
const stoppedWhyPrefix = "a roll stopped at this server while updating "

// StoppedWhy returns the reason for those drains.
func (r *Roll) StoppedWhy() string { return stoppedWhyPrefix + r.snapshot.rolled.Name }

// keeperOf returns the owner because of which a machine is skipped, or "". That includes a roll of another virtual
// server that has stopped there, because this roll would resume the broken release without repairing it.
func (r *Roll) keeperOf(m machine) model.Owner {
	for _, s := range m.servers() {
		for _, state := range s.AdminStates() {
			if r.isLeftover(state) && strings.HasPrefix(state.Why, stoppedWhyPrefix) && state.Why != r.StoppedWhy() {
				return state.Owner
			}
		}
	}
	return r.otherOwner(m.server)
}

// skipFunc is documented at [Roll.Next].
type skipFunc = func([]history.Subject, model.Owner)

// currentQueue returns the queue in its present state and order, because the primary may have moved.
func (r *Roll) currentQueue(skip skipFunc) []machine {
	present := r.machines()
	isPresent := keysOf(present)
	for _, m := range r.queue {
		if !isPresent[m.Key()] {
			skip(m.subjects(), "")
		}
	}
	isQueued := keysOf(r.queue)
	return slices.DeleteFunc(present, func(m machine) bool { return !isQueued[m.Key()] })
}

func keysOf(machines []machine) map[status.ServerKey]bool {
	keys := make(map[status.ServerKey]bool, len(machines))
	for _, m := range machines {
		keys[m.Key()] = true
	}
	return keys
}

// firstBatch splits a queue. The release has to prove itself on broken servers before it reaches a standby, and on
// standbys before it reaches a server with clients.
func (r *Roll) firstBatch(queue []machine, skip skipFunc) (batch, remaining []machine) {
	for i, m := range queue {
		if len(batch) == r.Batch {
			return batch, queue[i:]
		}
		if owner := r.keeperOf(m); owner != "" {
			skip(m.subjects(), owner)
			continue
		}
		hasOtherRank := len(batch) > 0 && m.rank != batch[0].rank
		if hasOtherRank && m.rank >= rankStandby {
			return batch, queue[i:]
		}
		batch = append(batch, m)
	}
	return batch, nil
}
