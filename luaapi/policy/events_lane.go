package policy

import (
	"net/netip"
	"strings"

	"luavs/engine/model"
	"luavs/ipvs"
)

// remedyLibrary is the library of the handlers that are remedies.
const remedyLibrary = "remedy"

// library returns the field of a [work.Lane] for the handler. The files of one directory share a lane.
func (h *handler) library() string {
	file, isShipped := libraryFileOf(h.f)
	if !isShipped {
		return ""
	}
	name, _, _ := strings.Cut(file, ".")
	return name
}

// An eventSubject identifies what an event concerns: a real server, a virtual server or a VIP. The zero value stands
// for the whole policy.
type eventSubject struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
	vip     string
}

// subjectOf returns what an event concerns.
func subjectOf(e model.Event) eventSubject {
	subject := eventSubject{vip: e.VIP}
	if e.Service != nil {
		subject.service = e.Service.Spec.ServiceKey
	}
	if e.Server != nil {
		subject.server = e.Server.Destination.Addr
	}
	return subject
}
