package vrrp

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// retryEvery is how often a backup tries whether it still cannot add an address.
const retryEvery = 5 * time.Second

// A wish is what an instance wants of the kernel. Each one renews the addresses and restores what is missing.
type wish struct {
	spec          Spec
	links         links
	holds         bool
	lifetime      time.Duration
	announcements int // the neighbours are told whenever it differs
}

// An outcome is what a holder has achieved.
type outcome struct {
	holds     bool
	silence   time.Duration // of the first outcome: since an earlier process renewed the addresses
	cannotAdd string        // why the kernel rejects an address
	problem   string        // with anything else
	unheard   string        // why the neighbours were not told
	done      bool
}

// A holder makes the kernel follow the wishes of one instance.
type holder struct {
	net    network
	syncer *syncer

	outcome
	held          []setting // which the kernel may have, in the order of adding
	virtual       link
	protected     map[int]bool // by index, the interfaces that promote secondary addresses
	announcements int
	rejected      Address // that cannotAdd is about
	retry         time.Time
}

// run adopts what the first wish declares, and follows the others. It reports the outcomes that differ.
func (h *holder) run(first wish, lastPulse uint32, wishes <-chan wish, report func(outcome)) {
	h.adopt(first, lastPulse)
	report(h.outcome)
	for w := range wishes {
		before := h.outcome
		h.follow(w)
		if h.outcome != before {
			report(h.outcome)
		}
	}
	h.done = true
	report(h.outcome)
}

func (h *holder) follow(w wish) {
	if !w.holds {
		h.problem, h.unheard = h.keepOnly(nil), ""
		h.retryRejected(w)
		clear(h.protected)
		h.setHolds(false)
		return
	}
	h.setHolds(true)
	h.place(w)
	if w.announcements != h.announcements {
		h.announcements = w.announcements
		h.announce(w)
	}
}

func (h *holder) setHolds(holds bool) {
	if h.holds != holds {
		h.holds = holds
		h.syncer.noteHolder(holds)
	}
}

// place adds or renews all that a spec declares, and removes the rest.
func (h *holder) place(w wish) {
	h.cannotAdd, h.problem = "", ""
	placed := h.placeVirtualLink(w)
	wanted := slices.Clone(placed)
	for _, a := range w.spec.Addresses {
		if on := w.spec.carrier(a, w.links, h.virtual); on.index != 0 {
			h.protectOwnAddresses(a, on)
			wanted = append(wanted, address{a, on.index})
			wanted = append(wanted, w.spec.subnetRoutes(a, on)...)
		}
	}
	wanted = append(wanted, w.spec.routingSettings(w.links)...)
	h.problem = cmp.Or(h.keepOnly(wanted), h.problem)
	for _, s := range wanted[len(placed):] {
		err := h.net.add(s, w.lifetime)
		if a, isAddress := s.(address); isAddress && isRejection(err) {
			h.reject(a.Address, s, err)
		} else if err != nil && h.problem == "" {
			h.problem = fmt.Sprintf("add %v: %v", s, err)
		}
	}
}

// isRejection tells a refusal from a kernel that is slow, and from an interface that has just gone.
func isRejection(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && errno != syscall.ENODEV
}

func (h *holder) reject(a Address, s setting, err error) {
	if h.cannotAdd == "" {
		h.rejected, h.retry = a, time.Now().Add(retryEvery)
		h.cannotAdd = fmt.Sprintf("cannot add %v: %v", s, err)
	}
}

// retryRejected finds out whether a backup could add the address that made it unfit.
func (h *holder) retryRejected(w wish) {
	if !slices.Contains(w.spec.Addresses, h.rejected) {
		h.cannotAdd = ""
	}
	if h.cannotAdd == "" || time.Now().Before(h.retry) {
		return
	}
	w.spec.Addresses, w.spec.Routes, w.spec.Rules = []Address{h.rejected}, nil, nil
	w.lifetime = time.Second
	h.place(w)
	h.problem = h.keepOnly(nil)
}

// protectOwnAddresses prepares an interface for an IPv4 address with a subnet. If that is or becomes the
// primary one, the kernel would otherwise remove the director's own addresses with it.
func (h *holder) protectOwnAddresses(a Address, on link) {
	if a.Prefix.Addr().Is6() || a.Prefix.IsSingleIP() || h.protected[on.index] {
		return
	}
	if err := h.net.raise(on, promoteSecondaries, 1); err != nil {
		h.problem = fmt.Sprintf("set promote_secondaries on %s: %v", a.Interface, err)
		return
	}
	h.protected[on.index] = true
}

// keepOnly removes the other settings, the newest first, and returns why one of them is still there.
func (h *holder) keepOnly(wanted []setting) (problem string) {
	if slices.Equal(h.held, wanted) {
		return ""
	}
	isWanted := map[setting]bool{}
	for _, s := range wanted {
		isWanted[s] = true
	}
	next := slices.Clone(wanted)
	for _, s := range slices.Backward(h.held) {
		if isWanted[s] {
			continue
		}
		if err := h.net.remove(s); err != nil {
			problem = fmt.Sprintf("remove %v: %v", s, err)
			next = append(next, s)
		}
	}
	h.held = next
	return problem
}

// announce tells the neighbours that the addresses are here.
func (h *holder) announce(w wish) {
	h.unheard = ""
	for range max(1, w.spec.GARP.Count) {
		h.announceOnce(w)
	}
}

// announceOnce sends one packet for each address.
func (h *holder) announceOnce(w wish) {
	for _, a := range w.spec.Addresses {
		on := w.spec.carrier(a, w.links, h.virtual)
		if !on.up || h.cannotAdd != "" && a == h.rejected {
			continue
		}
		if err := h.net.announce(on, a.Prefix.Addr()); err != nil {
			h.unheard = fmt.Sprintf("announce %v to the neighbours: %v; LuaVS needs CAP_NET_RAW and AF_PACKET", a, err)
		}
	}
}
