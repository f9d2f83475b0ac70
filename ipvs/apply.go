package ipvs

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
)

// Changes go to the kernel in batches, and each gets its own result.

// maxBatch is the highest number of changes in one datagram. If all of them
// fail, their error messages must fit the socket's receive buffer (socketMemory).
const maxBatch = 250

// Apply makes the changes in order. A change that fails does not stop the later
// ones. Apply returns nil if all were made; otherwise a list as long as changes,
// with nil for each change that was made.
//
// Invalid changes are not sent. After ErrNoAnswer, read the table to learn
// whether the change was made.
//
// Old kernels silently turn an encapsulation they do not know into plain IPIP.
// Apply therefore reads a destination back, until it has seen that GUE or GRE works.
func (c *Client) Apply(changes []Change) []error {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := applyRun{client: c, changes: changes, errs: make([]error, len(changes))}
	valid := make([]int, 0, len(changes))
	for i, change := range changes {
		if f := cmp.Or(change.fault(byKernel), change.kernelFault()); f != nil {
			run.errs[i] = f.error(change.String())
			continue
		}
		valid = append(valid, i)
	}
	for batch := range slices.Chunk(valid, maxBatch) {
		run.applyBatch(batch)
	}
	run.verifyTunnel(GUE)
	run.verifyTunnel(GRE)
	if slices.ContainsFunc(run.errs, func(err error) bool { return err != nil }) {
		return run.errs
	}
	return nil
}

// An applyRun is one call of Apply. A batch is a list of indexes of changes.
type applyRun struct {
	client  *Client
	changes []Change

	// errs has the result of each change.
	errs []error

	// stopCause is the failure because of which no more batches are sent, or nil.
	stopCause error
}

// applyBatch sends a batch. ENOENT may mean that the module was reloaded, and IPVS has a new family number. In that
// case, the changes that failed with it are sent once more.
func (run *applyRun) applyBatch(batch []int) {
	if run.stopCause != nil {
		run.failUnanswered(batch, fmt.Errorf("not sent, because an earlier request failed: %w", run.stopCause))
		return
	}
	notFound := run.sendBatch(batch)
	if len(notFound) == 0 || run.stopCause != nil {
		return
	}
	isNewFamily, err := run.client.resolveFamily()
	switch {
	case err != nil:
		run.stopCause = err
		for _, i := range notFound {
			run.errs[i] = familyError(run.changes[i].String(), err)
		}
	case isNewFamily:
		for _, i := range notFound {
			run.errs[i] = nil
		}
		run.sendBatch(notFound)
	}
}

// sendBatch sends a batch in one datagram, and returns the changes that failed with ENOENT. The kernel answers only
// the changes that fail, and the sentinel at the end.
func (run *applyRun) sendBatch(batch []int) (notFound []int) {
	c := run.client
	c.request.reset()
	for _, i := range batch {
		c.request.addChange(c.family, run.changes[i])
	}
	c.request.addSentinel()

	err := c.exchange(func(m message) error {
		if !m.isFinal() {
			return fmt.Errorf("message of type %d in answer to a change", m.typ)
		}
		errno, err := m.errno()
		if err != nil {
			return err
		}
		isSentinel := m.seq == c.request.last
		if errno == 0 || isSentinel {
			return nil
		}
		i := batch[c.request.indexOf(m.seq)]
		run.errs[i] = changeError(run.changes[i], errno)
		if errno == syscall.ENOENT {
			notFound = append(notFound, i)
		}
		return nil
	})
	if err == nil {
		return notFound
	}
	run.failUnanswered(batch, err)
	socketStillWorks := errors.Is(err, syscall.ENOBUFS)
	if !socketStillWorks {
		run.stopCause = err
	}
	return notFound
}

// failUnanswered records ErrNoAnswer for the changes of a batch that the kernel is not known to have rejected.
func (run *applyRun) failUnanswered(batch []int, cause error) {
	for _, i := range batch {
		if run.errs[i] == nil {
			run.errs[i] = noAnswerError(run.changes[i].String(), cause)
		}
	}
}

// verifyTunnel finds out whether the kernel supports an encapsulation, unless that is known. It reads back the last
// destination that was set to it. If that one has been changed since, the question is left to the next Apply.
func (run *applyRun) verifyTunnel(want TunnelType) {
	if run.client.knownTunnels[want] || run.stopCause != nil {
		return
	}
	last, found := run.lastToSetTunnel(want)
	if !found || run.isOverwritten(last) {
		return
	}
	change := run.changes[last]
	got, found := run.client.readTunnelType(change.Service.ServiceKey, change.Destination.Addr)
	if !found {
		return
	}
	if got != want {
		run.failTunnels(want, got)
		return
	}
	run.client.knownTunnels[want] = true
}

func (run *applyRun) lastToSetTunnel(t TunnelType) (index int, found bool) {
	for i := len(run.changes) - 1; i >= 0; i-- {
		if run.hasSetTunnel(i, t) {
			return i, true
		}
	}
	return 0, false
}

// hasSetTunnel reports whether change i has set a destination to the encapsulation, and the kernel has accepted it.
func (run *applyRun) hasSetTunnel(i int, t TunnelType) bool {
	change := &run.changes[i]
	return change.Op.writesDestination() && change.Destination.Encapsulation.Type == t && run.errs[i] == nil
}

// isOverwritten reports whether a change after i affects the same destination.
func (run *applyRun) isOverwritten(i int) bool {
	change := run.changes[i]
	return slices.ContainsFunc(run.changes[i+1:], func(later Change) bool {
		if later.Service.ServiceKey != change.Service.ServiceKey {
			return false
		}
		if later.Op.hasDestination() {
			return later.Destination.Addr == change.Destination.Addr
		}
		return later.Op == DelService
	})
}

// failTunnels records an error for each change that has set an encapsulation that the kernel does not support.
func (run *applyRun) failTunnels(want, got TunnelType) {
	reason := fmt.Sprintf("this kernel created a tunnel of type %v instead: gue needs Linux 5.2, gre 5.3", got)
	for i, change := range run.changes {
		if run.hasSetTunnel(i, want) {
			run.errs[i] = &Error{Op: change.String(), Errno: syscall.EOPNOTSUPP, Reason: reason}
		}
	}
}

// readTunnelType returns the encapsulation of a destination. It reports false if that is no tunnel, or cannot be read.
func (c *Client) readTunnelType(key ServiceKey, addr netip.AddrPort) (t TunnelType, found bool) {
	list, err := c.destinations(key)
	if err != nil {
		return 0, false
	}
	for _, d := range list {
		if d.Addr == addr {
			return d.Encapsulation.Type, d.Forward == Tunnel
		}
	}
	return 0, false
}
