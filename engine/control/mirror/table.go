package mirror

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/engine/rotation/localnode"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A Table is the IPVS table as a VRRP master would have it. A backup may pin services to its own server, which neither a
// reading nor a step shows; see package localnode.
type Table struct {
	*localnode.Kernel
	// Raw is the table as it is, with its pins.
	Raw plan.Kernel

	log *slog.Logger
	// pinProblems says for each service why the last attempt to pin or unpin it failed. An entry stays until an attempt
	// succeeds or the service is forgotten.
	pinProblems map[ipvs.ServiceKey]string
}

// NewTable returns a table in which no service is known to be pinned yet. It takes over the pins that it finds, with the
// declared settings of their services.
func NewTable(raw plan.Kernel, declared func(ipvs.ServiceKey) ipvs.Service, log *slog.Logger) Table {
	return Table{Kernel: localnode.NewKernel(raw, declared), Raw: raw, log: log, pinProblems: map[ipvs.ServiceKey]string{}}
}

// ApplySteps applies the steps of a plan: first those that add capacity, then those that remove it.
// If the kernel rejects a new server or a higher weight, the removals of healthy servers from that
// service are postponed until it accepts that.
func (t *Table) ApplySteps(steps []plan.Step, placed map[ipvs.ServiceKey]*rotation.Rotation) plan.ApplyResult {
	firstRemoval := slices.IndexFunc(steps, plan.Step.RemovesCapacity)
	if firstRemoval < 0 {
		firstRemoval = len(steps)
	}
	var result plan.ApplyResult
	result.Apply(t, steps[:firstRemoval])

	lacksCapacity := result.FailedAdditions()
	result.Deferred = map[ipvs.ServiceKey]bool{}
	removals := make([]plan.Step, 0, len(steps)-firstRemoval)
	for _, step := range steps[firstRemoval:] {
		key := step.Service.ServiceKey
		if lacksCapacity[key] && placed[key].MustWait(step) {
			result.Deferred[key] = true
			continue
		}
		removals = append(removals, step)
	}
	result.Apply(t, removals)
	return result
}

// HasOrder reports whether the kernel keeps destinations in the order in which they were added, and tells that order.
func (t *Table) HasOrder() bool {
	_, hasOrder := t.Raw.(plan.HashOrderKernel)
	return hasOrder
}

// Sort restores the order of a service's destinations, or records in its entry why that has to wait. It needs
// [Table.HasOrder]. If it returns false, the kernel has rejected a step, and the service must be read again.
func (t *Table) Sort(decl *model.Service, e *Entry, isDraining func(netip.AddrPort) bool) (ok bool) {
	// A VRRP backup that is pinned to its local server hashes nothing, and moving a destination would break the pin.
	actual := e.Actual
	if t.PinnedTo(decl.Spec.ServiceKey).IsValid() {
		actual = nil
	}
	hintBefore := e.HashOrder.Hint()
	moved, err := e.HashOrder.Sort(t.Raw.(plan.HashOrderKernel), actual, isDraining)
	if err != nil {
		if e.HashOrder.Hint() != hintBefore {
			t.log.Warn("cannot restore the hash order; will retry", "service", decl.Name, "err", err)
		}
		// A rejected step of sorting may have left a destination deleted.
		e.uncertain = true
		e.Error = err.Error()
		return false
	}
	if moved > 0 {
		t.log.Info("hash order restored", "service", decl.Name, "moved", moved)
	}
	return true
}

// SetPin pins a service to the local server, or unpins it if local is the zero Destination. It reports whether it had to
// try a change, and logs each new failure once.
func (t *Table) SetPin(decl *model.Service, e *Entry, local ipvs.Destination) (hasTried bool) {
	key := decl.Spec.ServiceKey
	old := t.PinnedTo(key)
	if old == local.Addr {
		delete(t.pinProblems, key)
		return false
	}

	// A pin raises its server's weight. The Maglev scheduler (mh) keeps hash slots for any server that has ever had a
	// weight, so HashOrder, which keeps the hashing of all directors alike, must learn that this server has had one.
	if old.IsValid() {
		e.HashOrder.RecordWeight(old)
	}

	err := t.movePin(decl, e, local)
	if err == nil {
		delete(t.pinProblems, key)
		return true
	}
	problem := fmt.Sprintf("cannot adapt the IPVS table to this director's VRRP state: %v", err)
	if problem != t.pinProblems[key] {
		t.log.Error("cannot adapt the IPVS table to this director's VRRP state; will retry", "service", decl.Name, "err", err)
	}
	t.pinProblems[key] = problem
	return true
}

// movePin removes the old pin first, because a pin cannot be moved to another local server. If the new one then fails,
// the service is balanced as on a master until the retry, just as when a first pin fails.
func (t *Table) movePin(decl *model.Service, e *Entry, local ipvs.Destination) error {
	if err := t.Unpin(decl.Spec.ServiceKey); err != nil {
		return err
	}
	if !local.Addr.IsValid() {
		t.log.Info("balancing connections over all servers again", "service", decl.Name)
		return nil
	}
	if err := t.Pin(e.Actual, local); err != nil {
		return err
	}
	t.log.Info("backup director delivers all connections to its own server", "service", decl.Name, "server", local.Addr)
	return nil
}

// PinProblem says why the last attempt to pin or unpin a service has failed. It is empty after a success.
func (t *Table) PinProblem(key ipvs.ServiceKey) string { return t.pinProblems[key] }

// Forget drops what is known of a service. The kernel is not changed.
func (t *Table) Forget(key ipvs.ServiceKey) {
	t.Kernel.Forget(key)
	delete(t.pinProblems, key)
}
