package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// Close, reopen, add and the lease of a roll look for a virtual server. Other commands reject its name in place of a
// server's, because an empty shell variable could then take out a whole site. That error says what to do instead.

// wholeServiceTargets returns a target for each virtual server that a command closes or reopens, each once. It fails if
// the command cannot be carried out for one of its names.
func (c Command) wholeServiceTargets(ctx context.Context, d Directory) (all []Target, err error) {
	needsClosure := c.Do == request.DoReopen && !c.Repeat
	for _, name := range c.ServiceNames() {
		named, err := c.wholeServicesNamed(ctx, d, name)
		if err == nil && needsClosure {
			err = checkReopenable(named)
		}
		if err != nil {
			return nil, err
		}
		for _, t := range named {
			isSame := func(other Target) bool { return other.ServiceKey == t.ServiceKey }
			if !slices.ContainsFunc(all, isSame) {
				all = append(all, t)
			}
		}
	}
	if !needsClosure {
		return all, nil
	}

	// One that is open already is as the operator wants it, and must not keep the others closed.
	closed := filter(all, isClosedByCommand)
	if len(closed) == 0 {
		return nil, fmt.Errorf("%s is not closed", phrase.ListNames(all, Target.ServiceLabel))
	}
	return closed, nil
}

// wholeServicesNamed returns a target for each virtual server that a name stands for, or an error if there is none.
func (c Command) wholeServicesNamed(ctx context.Context, d Directory, name string) ([]Target, error) {
	named, err := d.ServicesNamed(ctx, name)
	named = c.visible(named)
	if err == nil && len(named) == 0 {
		return nil, fmt.Errorf("unknown virtual server %q; give a name, an address or a VIP from luavs status", textfmt.OneLine(name))
	}
	return named, err
}

func isClosedByCommand(t Target) bool { return len(t.AdminStates) > 0 }

// checkReopenable returns an error if only windows close the virtual servers of one name, because reopen cannot end those.
func checkReopenable(named []Target) error {
	if slices.ContainsFunc(named, isClosedByCommand) {
		return nil
	}
	for _, t := range named {
		if t.Closure != nil {
			return fmt.Errorf("%s is closed by %s; wait until that expires, or end it with luavs pause", t.ServiceLabel(), t.Closure.Owner)
		}
	}
	return nil
}

// newTarget returns the target of a command that adds a server. The command must select exactly one of the services.
// An address without a port gets the port of that service.
func (c Command) newTarget(ctx context.Context, d Directory) ([]Target, error) {
	services, err := d.Services(ctx)
	if err != nil {
		return nil, err
	}
	services = c.visible(services)
	found := filter(services, c.matchesService)
	if len(found) != 1 {
		known := phrase.ListNames(services, Target.ServiceLabel)
		return nil, fmt.Errorf("name one virtual server with --service: %s", known)
	}
	t := &found[0]

	addr, err := parseAddrPort(c.Server, t.ServiceKey.Addr.Port())
	if err != nil {
		return nil, fmt.Errorf(`want an address such as "192.168.0.1:80", got %q; --name gives it a name`,
			textfmt.OneLine(c.Server))
	}
	t.Address = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	t.Addr = t.Address.String()
	t.Server = cmp.Or(textfmt.OneLine(c.Name), t.Addr)
	return found, nil
}

// parseAddrPort parses an address whose port is optional.
func parseAddrPort(text string, defaultPort uint16) (netip.AddrPort, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(ip, defaultPort), nil
	}
	return netip.ParseAddrPort(text)
}

// LeaseTarget returns the virtual server of a command for which [Command.IsLease] is true.
func (c Command) LeaseTarget(ctx context.Context, d Directory) (Target, error) {
	if !c.owner().IsRunningRoll() || len(c.Owner) > model.MaxOwnerName {
		return Target{}, errors.New("claim: want the owner of a running luavs roll")
	}
	services, err := d.Services(ctx)
	if err != nil {
		return Target{}, err
	}
	found := filter(c.visible(services), c.matchesService)
	if len(found) != 1 {
		return Target{}, fmt.Errorf("claim: want one virtual server, but %q matches %d", textfmt.OneLine(c.Service), len(found))
	}
	return found[0], nil
}

// ExplainUnknownServer replaces the error for a name that matches no server, if it is that of a virtual server.
func ExplainUnknownServer(ctx context.Context, d Directory, name string, within []string, unknown error) error {
	services := describeServicesNamed(ctx, d, name, within)
	if services == "" {
		return unknown
	}
	return fmt.Errorf("%w %q: that is the virtual server %s; name real servers instead, or use luavs close or luavs reopen",
		override.ErrUnknownServer, textfmt.OneLine(name), services)
}

// monitorOnlyWarning warns of a command that seems to take clients from a virtual server, but reaches only the monitors
// that watch its address. A command with a service has chosen the monitor on purpose.
func (c Command) monitorOnlyWarning(ctx context.Context, d Directory, targets []Target) string {
	mayTakeClients := c.TakesOut() || c.Do == request.DoWeight || c.Do == request.DoRemove
	hasRealServer := slices.ContainsFunc(targets, func(t Target) bool { return !t.ServiceKey.IsMonitor() })
	if !mayTakeClients || hasRealServer || c.Service != "" {
		return ""
	}
	services := describeServicesNamed(ctx, d, c.Server, c.Within)
	if services == "" {
		return ""
	}
	return "this changes only a monitor, and the virtual server keeps its clients: " + services
}

// describeServicesNamed describes the virtual servers with a name, an address or a VIP, together with their servers. It
// is empty if there is none among those that the sender may see, or if the policies do not respond.
func describeServicesNamed(ctx context.Context, d Directory, name string, within []string) string {
	// Without the description, the caller's own error or result is still right.
	named, _ := d.ServicesNamed(ctx, name)
	visible := filter(named, func(t Target) bool { return t.IsWithin(within) })
	return strings.Join(phrase.SortedNames(visible, describeService), "; and ")
}

func describeService(t Target) string {
	if len(t.Members) == 0 {
		return t.ServiceLabel() + ", which has no servers"
	}
	return t.ServiceLabel() + ", which has the servers " + phrase.ShortList(t.Members)
}
