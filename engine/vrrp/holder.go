package vrrp

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"
)

// A holder makes the kernel's addresses follow what an instance wants.
type holder struct {
	mu   sync.Mutex
	held []Address // which the kernel may have
}

// hold adds or renews the addresses that the instance wants now, and removes the others.
func (in *instance) hold() {
	h := &in.holder
	h.mu.Lock()
	defer h.mu.Unlock()
	s := in.read()
	var wanted []Address
	if s.holds {
		wanted = s.Spec.Addresses
	}
	failed := ""
	next := slices.Clone(wanted)
	for _, a := range h.held {
		if slices.Contains(wanted, a) {
			continue
		}
		if err := in.net.remove(s.links[a.Interface], a.Prefix); err != nil {
			failed, next = fmt.Sprintf("remove %v: %v", a, err), append(next, a)
		}
	}
	for _, a := range wanted {
		if l := s.links[a.Interface]; l.index != 0 {
			if err := in.net.add(l, a.Prefix, s.lifetime); err != nil {
				failed = cmp.Or(failed, fmt.Sprintf("add %v: %v", a, err))
			}
		}
	}
	h.held = next
	in.report(addressProblem, failed)
}

// adopt takes over the addresses that an earlier process has left, and returns how long ago it renewed
// them. The kernel tells that by a clock of its own, which a renewal shows.
func (in *instance) adopt() (silence time.Duration, found bool) {
	s := in.read()
	for _, a := range s.Spec.Addresses {
		before, there := s.links[a.Interface].renewed(a)
		if !there {
			continue
		}
		in.change(func(s *shared) { s.holds = true })
		in.hold()
		l, _ := in.net.link(a.Interface)
		if now, ok := l.renewed(a); ok {
			return time.Duration(now-before) * centisecond, true
		}
		return math.MaxInt64, true
	}
	return 0, false
}

func (l link) renewed(a Address) (uint32, bool) {
	for _, has := range l.addrs {
		if has.prefix == a.Prefix {
			return has.renewed, true
		}
	}
	return 0, false
}

// announce tells the neighbours that some addresses are here, if they are.
func (in *instance) announce(all []Address) {
	s, failed := in.read(), ""
	for _, a := range all {
		if l := s.links[a.Interface]; s.holds && l.up {
			if err := in.net.announce(l, a.Prefix.Addr()); err != nil {
				failed = fmt.Sprintf("tell the neighbours of %v: %v; LuaVS needs CAP_NET_RAW and AF_PACKET", a, err)
			}
		}
	}
	in.report(neighbourProblem, failed)
}
