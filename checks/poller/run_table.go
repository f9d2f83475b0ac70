package poller

// A runID is how a batch or an event of the epoll refers to a run. An event can outlive its run: it is fetched without
// the lock, and a forked child keeps a closed socket in the epoll until it has started its program. The serial number
// tells such an event from those of the next run in the slot.
type runID struct{ slot, serial int32 }

// A runTable holds the runs that are in flight, each in a slot of its own.
type runTable struct {
	// slots is nil at each of the freeSlots.
	slots     []*run
	freeSlots []int32
	inFlight  int

	// lastSerial is the serial number of the latest run. It may wrap around.
	lastSerial int32

	// spare holds ended runs, so that new ones need no allocation.
	spare []*run
}

// spareLimit is how many ended runs are kept for their memory.
const spareLimit = 1024

// add returns a new run, in a slot of its own.
func (t *runTable) add() *run {
	r := t.takeSpare()
	t.lastSerial++
	id := runID{slot: t.takeSlot(), serial: t.lastSerial}
	*r = run{runID: id, socket: noSocket, heapIndex: notInHeap}
	t.slots[r.slot] = r
	t.inFlight++
	return r
}

// takeSpare returns an ended run, or allocates one.
func (t *runTable) takeSpare() *run {
	if len(t.spare) == 0 {
		return new(run)
	}
	last := len(t.spare) - 1
	r := t.spare[last]
	t.spare = t.spare[:last]
	return r
}

// takeSlot returns a free slot, and grows the table if there is none.
func (t *runTable) takeSlot() int32 {
	if len(t.freeSlots) == 0 {
		t.slots = append(t.slots, nil)
		return int32(len(t.slots) - 1)
	}
	last := len(t.freeSlots) - 1
	slot := t.freeSlots[last]
	t.freeSlots = t.freeSlots[:last]
	return slot
}

func (t *runTable) remove(r *run) {
	t.slots[r.slot] = nil
	t.freeSlots = append(t.freeSlots, r.slot)
	t.inFlight--
	*r = run{}
	if len(t.spare) < spareLimit {
		t.spare = append(t.spare, r)
	}
}

// find returns a run, or nil if it has ended.
func (t *runTable) find(id runID) *run {
	r := t.slots[id.slot]
	if r == nil || r.runID != id {
		return nil
	}
	return r
}

// contains reports whether a run is still in flight. That is valid only until the next add, which may reuse the run.
func (t *runTable) contains(r *run) bool { return t.slots[r.slot] == r }

// each calls f for each run; f may remove it.
func (t *runTable) each(f func(*run)) {
	for _, r := range t.slots {
		if r != nil {
			f(r)
		}
	}
}
