package control

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// An operator who wants to take out a whole site may give a command for servers the name or the address of its virtual
// server. That is an error, because an empty shell variable could then do the same. This file says what to do instead.

// A namedService is a virtual server that was given in place of a real server.
type namedService struct {
	serverRef
	key     ipvs.ServiceKey
	servers []string
}

func (s namedService) String() string {
	if len(s.servers) == 0 {
		return s.serviceLabel() + ", which has no servers"
	}
	return s.serviceLabel() + ", which has the servers " + shortList(s.servers)
}

// describeServicesNamed describes the virtual servers with a name, an address or a VIP, together with their servers. It
// is empty if there is none among those that the sender may see, or if the loops do not respond.
func describeServicesNamed(ctx context.Context, loops loopSet, name string, within *[]string) string {
	// Without the description, the caller's own error or result is still right.
	found, _ := collectWith(ctx, loops, everyServer, func(l *policyLoop, _ serverFilter) []namedService {
		return filter(l.servicesNamed(name), func(s namedService) bool { return s.isWithin(within) })
	})
	return strings.Join(sortedNames(found, namedService.String), "; and ")
}

func (l *policyLoop) servicesNamed(name string) (found []namedService) {
	// The error is ignored, because a name need not be an address.
	vip, _ := netip.ParseAddr(history.Canonical(name))
	for s := range l.services.inOrder() {
		named := namedService{serverRef: l.refOf(s, nil), key: s.key()}
		hasVIP := vip.IsValid() && s.key().Addr.Addr() == vip
		isNamed := named.IsService(name) || hasVIP
		if !isNamed || s.key().IsMonitor() {
			continue
		}
		for _, srv := range s.roster.All() {
			if !srv.Removed() {
				named.servers = append(named.servers, l.refOf(s, srv).serverLabel())
			}
		}
		found = append(found, named)
	}
	return found
}

// explainUnknownServer replaces the error for a name that matches no server, if it is that of a virtual server.
func explainUnknownServer(ctx context.Context, loops loopSet, name string, within *[]string, unknown error) error {
	services := describeServicesNamed(ctx, loops, name, within)
	if services == "" {
		return unknown
	}
	return fmt.Errorf("%w %q: that is the virtual server %s; name real servers instead, or use luavs close or luavs reopen",
		override.ErrUnknownServer, textfmt.OneLine(name), services)
}

// monitorOnlyWarning warns of a command that seems to take clients from a virtual server, but reaches only the monitors
// that watch its address. A command with a service has chosen the monitor on purpose.
func (c command) monitorOnlyWarning(ctx context.Context, loops loopSet, targets []commandTarget) string {
	mayTakeClients := c.TakesOut() || c.Do == request.DoWeight || c.Do == request.DoRemove
	hasRealServer := slices.ContainsFunc(targets, func(t commandTarget) bool { return !t.key.service.IsMonitor() })
	if !mayTakeClients || hasRealServer || c.Service != "" {
		return ""
	}
	services := describeServicesNamed(ctx, loops, c.Server, c.Within)
	if services == "" {
		return ""
	}
	return "this changes only a monitor, and the virtual server keeps its clients: " + services
}
