package simulation

import "slices"

// An exception is a situation in which a rule is not applied. Each needs a cause that no design could avoid, and its value
// states that cause. A sentence in the manual is not enough. What a policy asks for is no exception, but an [intent].
type exception string

const (
	// These come from partitions.
	commandOnItsWay exception = "a command cannot reach a director that is stopped or cut off, and either of two rivals may win"
	twoMasters      exception = "a director that does not hear its peer cannot tell whether that is dead"
	workApart       exception = "directors that are cut off, or have lost their state, cannot know of each other's work"
	ownerAway       exception = "only the director of a roll can tell whether its server is ready, and that one is away"
	registryAway    exception = "a director cannot know what a registry lists while that fails"
	receiverAway    exception = "no message reaches a receiver that is cut off, and a sender must pause between retries"
	senderAway      exception = "only the director that has seen a problem can tell that it is over"
	deliveredTwice  exception = "several directors cannot deliver a message exactly once"

	// These come from lost state.
	stateLost exception = "a reinstalled director knows nothing of its drains"
	unsaved   exception = "a crash loses what happened just before it"

	// These come from what a director cannot see or do.
	cannotCheck    exception = "a director without the token or the route for its checks cannot know the health of a server"
	policiesDiffer exception = "a director cannot know whether its policy or that of its peer is the intended one"
	primaryHidden  exception = "a full server cannot name its role"
	mayBeStarting  exception = "a server that joins a registry as unhealthy looks like one that is starting"
	stickyClients  exception = "with persistence, only a deletion keeps the kernel from sending clients to a draining server that has failed"
	tableDisturbed exception = "a director cannot keep a table right that the kernel rejects or another program changes"

	// These come from timing.
	workUnderWay exception = "the site is not calm while a roll or a remedy reboots its servers"
	otherWork    exception = "a restart shifts the checks, so that a roll or a remedy can meet the later steps in another order"
	tie          exception = "a restart shifts the checks, which decide which of two servers comes up first"
)

// excuses reports whether an exception applies, and counts it. The caller holds the lock.
func (w *world) excuses(e exception, applies bool) bool {
	if applies {
		w.outcome.reached.add(excused, string(e))
	}
	return applies
}

// A defect is a way of violating a rule that is told apart from all others, so that it can be listed as known.
type defect string

const (
	forgottenDrain defect = "a server that is deleted and declared again during its update gets clients"
)

// knownViolations are faults of LuaVS that are not fixed yet. They fail no scenario, but TestReach fails once the fixed
// seeds no longer meet one, so a fix has to delete its entry.
var knownViolations = []defect{forgottenDrain}

// violateBy ends the story, unless the defect is known. The caller holds the lock.
func (w *world) violateBy(r rule, d defect) {
	if slices.Contains(knownViolations, d) && *toleratesKnown {
		w.outcome.reached.add(knownViolation, string(d))
		return
	}
	w.violate(r, "%s", d)
}
