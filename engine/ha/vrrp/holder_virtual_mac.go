package vrrp

import (
	"cmp"
	"fmt"
	"slices"
)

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
