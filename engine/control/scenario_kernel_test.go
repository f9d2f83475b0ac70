package control

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// This file has the kernel of scenarios (see TestScenarios), and the commands that concern it.

// faultyKernel is a simulated kernel that can fail on demand. It also counts the changes that it is asked for, and
// remembers the order in which destinations were added.
type faultyKernel struct {
	*ipvs.Memory

	// beforeApply is called with each batch of changes, and afterChange with each successful change. Both may be nil.
	beforeApply func([]ipvs.Change)
	afterChange func(ipvs.Change)

	// mu guards the fields below it.
	mu     sync.Mutex
	faults kernelFaults

	// changes counts the requested changes since the last call of takeChanges.
	changes int

	// rate is the number of new connections a second that each service reports.
	rate uint64

	// added has the destinations of each service, in the order of their latest addition.
	added map[ipvs.ServiceKey][]netip.AddrPort
}

// kernelFaults say how a faultyKernel fails. With the zero value, it works.
type kernelFaults struct {
	isUnreadable bool

	// losesReplies makes it apply changes, but report them as unanswered.
	losesReplies bool

	// reject returns the error for a change, or nil to accept it. The function may be nil.
	reject func(ipvs.Change) error
}

func (k *faultyKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.faults.isUnreadable {
		return nil, errors.New("the kernel has no IPVS")
	}
	table, err := k.Memory.Table(keys...)
	for i := range table {
		table[i].Stats.ConnectionRate = k.rate
	}
	return table, err
}

func (k *faultyKernel) Apply(changes []ipvs.Change) []error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.changes += len(changes)
	if k.beforeApply != nil {
		k.beforeApply(changes)
	}
	return ipvs.ApplyEach(changes, k.applyUnlessRejected)
}

func (k *faultyKernel) applyUnlessRejected(c ipvs.Change) error {
	if k.faults.reject != nil {
		if err := k.faults.reject(c); err != nil {
			return fmt.Errorf("%v: %w", c, err)
		}
	}
	err := k.applyOne(c)
	if k.faults.losesReplies {
		return fmt.Errorf("%v: %w", c, ipvs.ErrNoAnswer)
	}
	return err
}

// applyOne makes a change regardless of faults. The caller holds the lock.
func (k *faultyKernel) applyOne(c ipvs.Change) error {
	errs := k.Memory.Apply([]ipvs.Change{c})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if c.Op == ipvs.AddDestination {
		k.recordAddition(c.Service.ServiceKey, c.Destination.Addr)
	}
	if k.afterChange != nil {
		k.afterChange(c)
	}
	return nil
}

func (k *faultyKernel) recordAddition(key ipvs.ServiceKey, addr netip.AddrPort) {
	if k.added == nil {
		k.added = map[ipvs.ServiceKey][]netip.AddrPort{}
	}
	others := slices.DeleteFunc(k.added[key], func(other netip.AddrPort) bool { return other == addr })
	k.added[key] = append(others, addr)
}

// InsertionOrder returns the destinations of a service in the order of their addition. In a persistent service, each
// connection also counts as a persistence template, as if it came from a different client.
func (k *faultyKernel) InsertionOrder(key ipvs.ServiceKey) ([]ipvs.DestinationEntry, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	table, err := k.Memory.Table(key)
	if err != nil {
		return nil, err
	}

	entry := plan.ByKey(table)[key]
	var ordered []ipvs.DestinationEntry
	for _, addr := range k.added[key] {
		d := plan.DestinationAt(entry, addr)
		if d == nil {
			continue // It has been deleted since.
		}
		if entry.Persistence > 0 {
			d.Persistent = d.Active + d.Inactive
		}
		ordered = append(ordered, *d)
	}
	return ordered, nil
}

// wantOrder returns an error unless a service has the servers with these numbers, added in this order.
func (k *faultyKernel) wantOrder(key ipvs.ServiceKey, want ...string) error {
	ordered, err := k.InsertionOrder(key)
	if err != nil {
		return err
	}
	var got []string
	for _, d := range ordered {
		got = append(got, ipvstest.ServerName(d.Addr))
	}
	return wantWords(got, want)
}

func (k *faultyKernel) setFaults(faults kernelFaults) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.faults = faults
}

// takeChanges returns how many changes were requested since its last call.
func (k *faultyKernel) takeChanges() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	n := k.changes
	k.changes = 0
	return n
}

// breakKernel implements "break reads|writes" and "break additions [SERVICE]", which make these requests fail until the
// command repair. An addition is a change that gives a server a weight above 0.
func (s *scenario) breakKernel(args []string) error {
	service := optionalArg(args, 1)
	rejectAll := func(ipvs.Change) error { return syscall.EPERM }
	rejectAdditions := func(c ipvs.Change) error {
		setsDestination := c.Op == ipvs.AddDestination || c.Op == ipvs.SetDestination
		isAddition := setsDestination && c.Destination.Weight > 0
		isSelected := service == "" || c.Service.ServiceKey == s.keys[service]
		if isAddition && isSelected {
			return syscall.EINVAL
		}
		return nil
	}

	switch args[0] {
	case "reads":
		s.kernel.setFaults(kernelFaults{isUnreadable: true})
	case "writes":
		s.kernel.setFaults(kernelFaults{reject: rejectAll})
	case "additions":
		s.kernel.setFaults(kernelFaults{reject: rejectAdditions})
	default:
		return errors.New("no such fault")
	}
	return nil
}

// repairKernel implements "repair".
func (s *scenario) repairKernel([]string) error {
	s.kernel.setFaults(kernelFaults{})
	return nil
}

// expectTable implements "kernel [FILE]", which compares the table with a file in the format of `ipvsadm -S`. Without a
// file, the table must be empty.
func (s *scenario) expectTable(args []string) error {
	want := s.files[optionalArg(args, 0)]
	if diff := cmp.Diff(want, s.kernel.String()); diff != "" {
		return fmt.Errorf("the table differs (-want +got):\n%s", diff)
	}
	if s.onCompare != nil {
		s.onCompare(mustTable(s.t, s.kernel.Memory))
	}
	return nil
}

// expectChanges implements "steps N", which expects that the engine has requested N changes since its last use.
func (s *scenario) expectChanges(args []string) error {
	return wantNumber(s.kernel.takeChanges(), args[0])
}

// expectOrder implements "order SERVICE [SERVER...]", which expects that the servers were added in this order.
func (s *scenario) expectOrder(args []string) error {
	return s.kernel.wantOrder(s.keys[args[0]], args[1:]...)
}

// ipvsadm implements "ipvsadm ARGS", by which another program changes the table.
func (s *scenario) ipvsadm(args []string) error {
	c, err := ipvs.ParseChange(strings.Join(args, " "))
	if err != nil {
		return err
	}
	s.kernel.mu.Lock()
	defer s.kernel.mu.Unlock()
	return s.kernel.applyOne(c)
}

// setConnections implements "connections SERVICE SERVER|page ACTIVE INACTIVE", where "page" is the sorry page.
func (s *scenario) setConnections(args []string) error {
	key := s.keys[args[0]]
	addr := sorrypage.Destination(key).Addr
	if args[1] != "page" {
		addr = ipvstest.RIP(s.number(args[1]))
	}
	active, inactive := s.number(args[2]), s.number(args[3])
	return s.kernel.SetConnections(key, addr, uint32(active), uint32(inactive))
}

// setRate implements "rate N", after which each service reports N new connections a second.
func (s *scenario) setRate(args []string) error {
	s.kernel.mu.Lock()
	defer s.kernel.mu.Unlock()
	s.kernel.rate = uint64(s.number(args[0]))
	return nil
}

// setSysctl implements "sysctl NAME VALUE".
func (s *scenario) setSysctl(args []string) error { return s.kernel.SetSysctl(args[0], args[1]) }
