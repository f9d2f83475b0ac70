package engine

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"syscall"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/sorrypage"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// faultyKernel is a simulated kernel that counts requested changes, and can reject them.
type faultyKernel struct {
	*ipvs.Memory
	before func(changes []ipvs.Change) // called before changes are made; nil: nothing
	after  func(ipvs.Change)           // called after each change that was made; nil: nothing

	mu         sync.Mutex
	changes    int                             // since the last call of takeChanges
	unreadable bool                            // Table fails
	rejects    func(ipvs.Change) syscall.Errno // 0: the change is accepted; nil: all are

	added map[ipvs.ServiceKey][]netip.AddrPort // in the order of their last addition
}

func (k *faultyKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.unreadable {
		return nil, errors.New("the kernel has no IPVS")
	}
	return k.Memory.Table(keys...)
}

func (k *faultyKernel) Apply(changes []ipvs.Change) []error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.changes += len(changes)
	if k.before != nil {
		k.before(changes)
	}
	return ipvs.ApplyEach(changes, k.applyOne)
}

func (k *faultyKernel) applyOne(c ipvs.Change) error {
	if k.rejects != nil {
		if errno := k.rejects(c); errno != 0 {
			return fmt.Errorf("%v: %w", c, errno)
		}
	}
	if err := errors.Join(k.Memory.Apply([]ipvs.Change{c})...); err != nil {
		return err
	}
	k.recordOrder(c)
	if k.after != nil {
		k.after(c)
	}
	return nil
}

func (k *faultyKernel) setFaults(unreadable bool, rejects func(ipvs.Change) syscall.Errno) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.unreadable, k.rejects = unreadable, rejects
}

func (k *faultyKernel) takeChanges() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	n := k.changes
	k.changes = 0
	return n
}

func (s *story) breakKernel(args []string) error {
	switch args[0] {
	case "reads":
		s.kernel.setFaults(true, nil)
	case "writes":
		s.kernel.setFaults(false, func(ipvs.Change) syscall.Errno { return syscall.EPERM })
	case "additions":
		of := append(args, "")[1]
		s.kernel.setFaults(false, func(c ipvs.Change) syscall.Errno {
			setsDestination := c.Op == ipvs.AddDestination || c.Op == ipvs.SetDestination
			isOtherService := of != "" && c.Service.ServiceKey != s.keys[of]
			if !setsDestination || c.Destination.Weight == 0 || isOtherService {
				return 0
			}
			return syscall.EINVAL
		})
	default:
		return errors.New("no such fault")
	}
	return nil
}

func (s *story) repair([]string) error {
	s.kernel.setFaults(false, nil)
	return nil
}

func (s *story) table(args []string) error {
	want := ""
	if len(args) > 0 {
		want = s.files[args[0]]
	}
	if diff := cmp.Diff(want, s.kernel.String()); diff != "" {
		return fmt.Errorf("the table differs (-want +got):\n%s", diff)
	}
	if s.compared != nil {
		table, err := s.kernel.Memory.Table()
		s.compared(table)
		return err
	}
	return nil
}

func (s *story) steps(args []string) error {
	return wantWords([]string{fmt.Sprint(s.kernel.takeChanges())}, args)
}

func (s *story) ipvsadm(args []string) error {
	c, err := ipvs.ParseChange(strings.Join(args, " "))
	if err != nil {
		return err
	}
	if errs := s.kernel.Memory.Apply([]ipvs.Change{c}); errs != nil {
		return errs[0]
	}
	s.kernel.mu.Lock()
	s.kernel.recordOrder(c)
	s.kernel.mu.Unlock()
	if s.kernel.after != nil {
		s.kernel.after(c)
	}
	return nil
}

func (s *story) connections(args []string) error {
	to := sorrypage.Destination(s.keys[args[0]]).Addr
	if args[1] != "page" {
		to = tabletest.RIP(s.number(args[1]))
	}
	return s.kernel.SetConnections(s.keys[args[0]], to, uint32(s.number(args[2])), uint32(s.number(args[3])))
}

func (s *story) sysctl(args []string) error { return s.kernel.SetSysctl(args[0], args[1]) }
