package vrrp

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"syscall"
	"time"
)

// A holder first adopts what an earlier process has left in the kernel. It then makes the kernel follow each wish of its
// instance: a master has all that the spec declares, and a backup none of it.

const (
	// retryEvery is how often a backup tests whether the kernel still rejects an address.
	retryEvery = 5 * time.Second

	// trialLifetime limits how long the address of such a test stays if the process dies during it.
	trialLifetime = time.Second
)

// A wish is the kernel state that an instance asks its holder for. Each one renews the VIPs, and restores whatever is
// missing.
type wish struct {
	spec  Spec
	links links
	holds bool

	// lifetime is how long the kernel keeps the VIPs without a renewal. Zero means for ever.
	lifetime time.Duration

	// announcements grows whenever the VIPs should be announced. Unlike a flag, a counter is not lost when a newer wish
	// replaces one that the holder has not received.
	announcements int
}

// differsFrom reports whether a wish asks for more than a renewal of the last one.
func (w wish) differsFrom(last wish) bool {
	return w.holds != last.holds || w.lifetime != last.lifetime || w.announcements != last.announcements
}

// An outcome is what a holder has achieved.
type outcome struct {
	holds bool

	// silence is how long the adopted VIPs had not been renewed when the holder started.
	silence time.Duration

	// rejection says why the kernel refuses a VIP, which makes the director ineligible. announceProblem says why the
	// last announcement failed, and problem describes any other failure.
	rejection       string
	announceProblem string
	problem         string

	// done is true once the holder has followed its last wish.
	done bool
}

// A holder makes the kernel follow the wishes of one instance. It runs in a goroutine of its own.
type holder struct {
	net    network
	syncer *syncer

	outcome

	// held has the settings that may be in the kernel, in the order in which they were added.
	held []setting

	// virtual is the interface with the virtual MAC, or zero.
	virtual link

	// protected has the indexes of the interfaces on which promote_secondaries is set.
	protected map[int]bool

	// announcements is the counter of the last wish that caused an announcement.
	announcements int

	// rejected is the VIP that the outcome's rejection is about. A backup tries it again at retryAt.
	rejected Address
	retryAt  time.Time
}

func newHolder(net network, syncer *syncer) *holder {
	return &holder{net: net, syncer: syncer, protected: map[int]bool{}}
}

// run adopts what the kernel has of the first wish, and then follows the others until their channel is closed. It
// reports the outcome of the adoption, and every change of it.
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
	if w.holds {
		h.hold(w)
	} else {
		h.release(w)
	}
}

func (h *holder) hold(w wish) {
	h.setHolds(true)
	h.place(w)
	if w.announcements != h.announcements {
		h.announcements = w.announcements
		h.announce(w)
	}
}

func (h *holder) release(w wish) {
	h.removeAll()
	h.announceProblem = ""
	h.retryRejected(w)
	clear(h.protected)
	h.setHolds(false)
}

// setHolds returns once the sync daemons suit the new state. Call it before adding the VIPs, and after removing them.
func (h *holder) setHolds(holds bool) {
	if h.holds != holds {
		h.holds = holds
		h.syncer.noteHolder(holds)
	}
}

// place adds or renews all that a spec declares, and removes the rest.
func (h *holder) place(w wish) {
	h.rejection = ""
	h.problem = ""
	wanted := h.placeVirtualLink(w)
	alreadyPlaced := len(wanted)
	for _, a := range w.spec.Addresses {
		carrier := w.spec.carrier(a, w.links, h.virtual)
		if !carrier.exists() {
			continue
		}
		h.protectOwnAddresses(a, carrier)
		wanted = append(wanted, w.spec.addressOn(a, carrier, w.links))
		wanted = append(wanted, w.spec.subnetRoutes(a, carrier)...)
	}
	wanted = append(wanted, w.spec.routingSettings(w.links)...)

	h.keepOnly(wanted)
	for _, s := range wanted[alreadyPlaced:] {
		h.add(s, w.lifetime)
	}
}

// add adds or renews a setting, and records a failure unless there is an earlier one.
func (h *holder) add(s setting, lifetime time.Duration) {
	err := h.net.add(s, lifetime)
	if err == nil {
		return
	}
	a, isAddress := s.(address)
	if isAddress && isRejection(err) {
		h.noteRejection(a.Address, s, err)
	} else if h.problem == "" {
		h.problem = fmt.Sprintf("add %v: %v", s, err)
	}
}

// isRejection reports whether the kernel has refused a request. It is false for a timeout, and for an interface that
// has just disappeared.
func isRejection(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && errno != syscall.ENODEV
}

// noteRejection records that the kernel has refused a setting that a VIP needs. The first rejection is kept.
func (h *holder) noteRejection(vip Address, s setting, err error) {
	if h.rejection != "" {
		return
	}
	h.rejection = fmt.Sprintf("cannot add %v: %v", s, err)
	h.rejected = vip
	h.retryAt = time.Now().Add(retryEvery)
}

// retryRejected briefly adds the VIP that made a backup ineligible, to find out whether the kernel accepts it now.
func (h *holder) retryRejected(w wish) {
	if !slices.Contains(w.spec.Addresses, h.rejected) {
		h.rejection = ""
	}
	if h.rejection == "" || time.Now().Before(h.retryAt) {
		return
	}
	w.spec.Addresses = []Address{h.rejected}
	w.spec.Routes = nil
	w.spec.Rules = nil
	w.lifetime = trialLifetime
	h.place(w)
	h.removeAll()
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

// keepOnly removes all other settings, the newest first. One that cannot be removed is recorded as a problem, and the
// next call tries again.
func (h *holder) keepOnly(wanted []setting) {
	if slices.Equal(h.held, wanted) {
		return
	}
	isWanted := map[setting]bool{}
	for _, s := range wanted {
		isWanted[s] = true
	}
	remaining := slices.Clone(wanted)
	for _, s := range slices.Backward(h.held) {
		if isWanted[s] {
			continue
		}
		if err := h.net.remove(s); err != nil {
			h.problem = fmt.Sprintf("remove %v: %v", s, err)
			remaining = append(remaining, s)
		}
	}
	h.held = remaining
}

// removeAll removes every setting, and forgets the problems of adding them.
func (h *holder) removeAll() {
	h.problem = ""
	h.keepOnly(nil)
}

// announce sends gratuitous ARP or neighbour advertisements for the VIPs.
func (h *holder) announce(w wish) {
	h.announceProblem = ""
	for range max(1, w.spec.GARP.Count) {
		h.announceOnce(w)
	}
}

// announceOnce sends one packet for each address.
func (h *holder) announceOnce(w wish) {
	for _, a := range w.spec.Addresses {
		carrier := w.spec.carrier(a, w.links, h.virtual)
		isRejected := h.rejection != "" && a == h.rejected
		if !carrier.up || isRejected {
			continue
		}
		if err := h.net.announce(carrier, a.Prefix.Addr()); err != nil {
			h.announceProblem = fmt.Sprintf("announce %v to the neighbours: %v; LuaVS needs CAP_NET_RAW and AF_PACKET",
				a, err)
		}
	}
}

// unknownSilence is so long that the instance listens for another master before it advertises.
const unknownSilence time.Duration = math.MaxInt64

// adopt takes over what an earlier process has left in the kernel. If that includes a VIP, or the wish says that
// the process is master, the holder completes the spec. Otherwise, it removes the leftovers. lastPulse is when that
// process last renewed a VIP, by the kernel's clock.
func (h *holder) adopt(w wish, lastPulse uint32) {
	h.held = w.spec.leftovers(w.links)
	vip, found := firstAddress(h.held)
	if !found && !w.holds {
		h.removeAll()
		return
	}
	h.setHolds(true)
	h.place(w)
	if found {
		h.silence = h.silenceSince(lastPulse, w.spec, vip)
	}
}

// silenceSince returns the time since lastPulse. It reads the kernel's clock from a VIP that has just been renewed.
func (h *holder) silenceSince(lastPulse uint32, spec Spec, vip Address) time.Duration {
	all, err := h.net.read()
	if err != nil {
		return unknownSilence
	}
	carrier := spec.carrier(vip, all, all.get(h.virtual.name))
	present, found := carrier.find(vip.Prefix.Addr())
	if !found {
		return unknownSilence
	}
	return time.Duration(present.renewed-lastPulse) * centisecond
}

// leftovers returns the interface and the addresses of a spec that the kernel has, and the routes and rules that it
// may have.
func (s Spec) leftovers(all links) []setting {
	var found []setting
	v := s.virtualLink(all)
	virtual, hasVirtual := all.byName[v.name]
	if hasVirtual {
		found = append(found, v)
	}
	for _, a := range s.Addresses {
		found = append(found, s.presentOn(a, all, all.get(a.Interface), virtual)...)
		if carrier := s.carrier(a, all, virtual); carrier.exists() {
			found = append(found, s.subnetRoutes(a, carrier)...)
		}
	}
	return append(found, s.routingSettings(all)...)
}

// presentOn returns an address as some interfaces have it. An earlier version of the policy may have declared it with
// another prefix length.
func (s Spec) presentOn(a Address, all links, candidates ...link) []setting {
	var found []setting
	for _, l := range candidates {
		if present, ok := l.find(a.Prefix.Addr()); ok {
			a.Prefix = present.prefix
			found = append(found, s.addressOn(a, l, all))
		}
	}
	return found
}

func firstAddress(all []setting) (Address, bool) {
	for _, s := range all {
		if a, isAddress := s.(address); isAddress {
			return a.Address, true
		}
	}
	return Address{}, false
}

// Values of the options of an interface.
const (
	answerOwnAddresses = 1 // arp_ignore
	askFromOwnAddress  = 2 // arp_announce
	looseFilter        = 2 // rp_filter
)

// placeVirtualLink creates the interface with the virtual MAC, and returns it if the spec needs one.
func (h *holder) placeVirtualLink(w wish) []setting {
	v := w.spec.virtualLink(w.links)
	first := slices.IndexFunc(w.spec.Addresses, w.spec.isOnVirtualLink)
	if first < 0 || v.parent == 0 {
		h.virtual = link{}
		return nil
	}
	err := h.createVirtualLink(v, w.links.get(w.spec.Interface))
	if isRejection(err) {
		h.virtual = link{}
		h.noteRejection(w.spec.Addresses[first], v, err)
	} else if err != nil {
		h.problem = fmt.Sprintf("add %v: %v", v, err)
	}
	return []setting{v}
}

// createVirtualLink also makes sure that the neighbours learn each address with one MAC only. Replies leave
// through the parent, which a strict reverse path filter would not allow.
func (h *holder) createVirtualLink(v virtualLink, parent link) error {
	if err := h.net.add(v, 0); err != nil {
		return err
	}
	virtual, err := h.net.lookUp(v.name)
	if err != nil {
		return err
	}
	h.virtual = virtual
	return cmp.Or(
		h.net.raise(parent, arpIgnore, answerOwnAddresses),
		h.net.raise(parent, arpAnnounce, askFromOwnAddress),
		h.net.raise(virtual, arpIgnore, answerOwnAddresses),
		h.net.raise(virtual, rpFilter, looseFilter),
	)
}
