package ipvs

import (
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// A Connection is an entry of the kernel's connection table. Connections of a
// deleted destination stay there until they end; one-packet connections never
// appear. It is comparable.
type Connection struct {
	// Protocol is zero for the template of a firewall mark.
	Protocol Protocol

	Client      netip.AddrPort
	Virtual     netip.AddrPort // the address of the service; zero for the template of a firewall mark
	Destination netip.AddrPort // of another family than Client in a mixed tunnel

	// State is one of ConnectionStates.
	State string

	// Expires is the time until it expires if no more packets arrive.
	Expires time.Duration

	// Template marks a persistence template, which sends further connections of
	// a client to the same destination. Its client is a network, by the netmask
	// of the service, with port 0. Its state is ASSURED once a connection was
	// established.
	Template bool
	FWMark   uint32 // of the template of a firewall mark's service

	// PE is the persistence engine and PEData what it identifies the client by,
	// such as the Call-ID for sip. Both are empty without an engine.
	PE, PEData string
}

// Family returns the family of the client and the service.
func (c Connection) Family() Family { return FamilyOf(c.Client.Addr()) }

// ConnectionStates returns the names of the states of TCP, UDP, SCTP and
// templates, sorted (net/netfilter/ipvs/ip_vs_proto_tcp.c, _udp.c, _sctp.c and
// ip_vs_conn.c).
func ConnectionStates() []string { return slices.Clone(connectionStates) }

var connectionStates = []string{
	"ASSURED", "CLOSE", "CLOSED", "CLOSE_WAIT", "COOKIE", "COOKIE_ECHOED", "COOKIE_REPLIED", "COOKIE_SENT",
	"COOKIE_WAIT", "ESTABLISHED", "FIN_WAIT", "INIT", "INIT1", "LAST_ACK", "LISTEN", "NONE", "REJECTED",
	"SHUTDOWN_ACK_SENT", "SHUTDOWN_RECEIVED", "SHUTDOWN_SENT", "SYNACK", "SYN_RECV", "SYN_SENT", "TIME_WAIT", "UDP",
}

// A ConnectionFilter selects connections. The zero value selects all. Each field
// that is not zero must match; port 0 of an address matches every port.
type ConnectionFilter struct {
	Protocol             Protocol
	Client               netip.Prefix
	Virtual, Destination netip.AddrPort
	State                string // one of ConnectionStates

	// Service selects the connections of a service. For a firewall mark these are
	// only its templates: the kernel does not show the mark of other connections.
	Service ServiceKey

	// Templates selects templates, other connections, or both.
	Templates TemplateFilter
}

// A TemplateFilter selects or excludes persistence templates.
type TemplateFilter uint8

// The filters for templates.
const (
	WithTemplates TemplateFilter = iota
	WithoutTemplates
	OnlyTemplates
)

// Validate returns an [*Error] for a filter that cannot match any connection.
func (f ConnectionFilter) Validate() error { return f.fault().error("list connections") }

// fault finds errors in a filter that would make it match nothing.
func (f ConnectionFilter) fault() *fault {
	switch {
	case f.Client != netip.Prefix{} && !f.Client.IsValid():
		return invalid("client %v is not a network", f.Client)
	case f.Client.IsValid() && f.Client != f.Client.Masked():
		return invalid("client %v has bits behind its prefix; write %v", f.Client, f.Client.Masked())
	case f.State != "" && !slices.Contains(connectionStates, f.State):
		return invalid("state %q is not one of %s", f.State, strings.Join(connectionStates, ", "))
	case f.Templates > OnlyTemplates:
		return invalid("unknown choice %d about templates", f.Templates)
	case f.Protocol > math.MaxUint8:
		return invalid("%v is not a protocol number", f.Protocol)
	}
	for _, a := range []netip.Addr{f.Client.Addr(), f.Virtual.Addr(), f.Destination.Addr()} {
		if !a.IsValid() {
			continue
		}
		if found := addrFault(a); found != nil {
			return found
		}
	}
	if f.Service != (ServiceKey{}) {
		return f.Service.fault()
	}
	return nil
}

// Matches reports whether the filter selects the connection.
func (f ConnectionFilter) Matches(c Connection) bool {
	switch {
	case f.Protocol != 0 && f.Protocol != c.Protocol,
		f.State != "" && f.State != c.State,
		f.Templates == WithoutTemplates && c.Template,
		f.Templates == OnlyTemplates && !c.Template,
		f.Client.IsValid() && !f.Client.Contains(c.Client.Addr()):
		return false
	}
	return matchesAddr(f.Virtual, c.Virtual) && matchesAddr(f.Destination, c.Destination) && f.matchesService(c)
}

// matchesAddr reports whether got is selected by want, in which a missing address or port is a wildcard.
func matchesAddr(want, got netip.AddrPort) bool {
	switch {
	case !want.Addr().IsValid():
		return true
	case want.Port() == 0:
		return want.Addr() == got.Addr()
	}
	return want == got
}

func (f ConnectionFilter) matchesService(c Connection) bool {
	k := f.Service
	switch {
	case k == ServiceKey{}:
		return true
	case k.FWMark > 0:
		return k.FWMark == c.FWMark && k.Family == c.Family()
	}
	return c.Protocol == k.Protocol && matchesAddr(k.Addr, c.Virtual)
}
