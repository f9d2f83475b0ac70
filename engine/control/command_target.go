package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// A commandTarget is a server that an operator's command may apply to, as it was when the targets were collected.
type commandTarget struct {
	serverRef
	key serverKey
	// adminStates holds the drains and maintenance of all owners, and adminState is the one in effect.
	adminState  model.AdminState
	adminStates model.AdminStateSet
	tags        model.Tags
	state       model.State
	// isForced is true for a server that an operator makes count as up.
	isForced bool
	// refuses is [server.Server.RefusesClients], and findBystanders sets isBystander.
	refuses, isBystander bool
	// undeclared is true for an address that the policy function selected although it is no server of the service.
	undeclared bool
	// removed is true for a server that is no longer listed, but has yet to leave.
	removed bool
	// absent is true for a server that service discovery has dropped, and whose commands are kept for its return.
	absent bool
	// closure is that of a target that stands for a whole virtual server, or nil.
	closure *model.Closure
	// settable lists what an order can change of such a server.
	settable []override.Setting
	// nameWarning says that the order's name for the server probably meant something else.
	nameWarning string
	// newWeight is the weight that the order has set, if any.
	newWeight *int
	// activeBefore is how many active connections the server had just before the order. It is nil unless the order
	// can cut them off.
	activeBefore *uint32
	// entryBefore replaces it for a whole virtual server. It is the entry in the kernel, or nil.
	entryBefore *ipvs.Entry
}

func (t commandTarget) isListed() bool { return !t.removed && !t.absent }

// commandTargets returns the servers of the loop that match a filter, including absent and undeclared ones.
func (l *policyLoop) commandTargets(wanted serverFilter) (all []commandTarget) {
	for s := range l.services.inOrder() {
		for _, srv := range s.roster.All() {
			addr := srv.Addr()
			if !wanted(addr, srv.Name()) {
				continue
			}
			// This includes the admin states that wait for a removed server while its sticky clients keep it in the table.
			kept := s.allAdminStates(addr)
			all = append(all, commandTarget{
				serverRef:   l.refOf(s, srv),
				key:         serverKey{s.key(), addr},
				adminState:  cmp.Or(srv.AdminState(), kept.InEffect()),
				adminStates: kept,
				tags:        cmp.Or(srv.Declared().Tags, s.decl.DeclaredTags[addr]),
				state:       srv.State(),
				isForced:    srv.HasForce(),
				refuses:     srv.RefusesClients(),
				removed:     srv.Removed(),
			})
		}
		all = append(all, l.absentTargets(s, wanted)...)
		for _, d := range s.members {
			if wanted(d.Addr, "") && s.roster.Find(d.Addr) == nil {
				ref := l.refOf(s, nil)
				ref.Addr = d.Addr.String()
				all = append(all, commandTarget{serverRef: ref, undeclared: true})
			}
		}
	}
	return all
}

// absentTargets returns the absent servers of a service that match a filter.
func (l *policyLoop) absentTargets(s *service, wanted serverFilter) (all []commandTarget) {
	for _, r := range s.commands.Awaited() {
		if !wanted(r.Server, r.Absence.Name) || s.isRemoved(r.Server) {
			continue
		}
		ref := l.refOf(s, nil)
		ref.Server = r.Absence.Name
		ref.Addr = r.Server.String()
		kept := s.allAdminStates(r.Server)
		all = append(all, commandTarget{
			serverRef:   ref,
			key:         serverKey{s.key(), r.Server},
			adminState:  kept.InEffect(),
			adminStates: kept,
			absent:      true,
			settable:    s.commands.SettableWhileAbsent(r.Server),
		})
	}
	return all
}

// targets returns the servers that the order applies to, each once. It fails if any of the order's names is unknown
// or ambiguous.
func (o Order) targets(ctx context.Context, loops loopSet) (all []commandTarget, err error) {
	if verbOf(o.Do).scope == wholeService {
		return o.wholeServiceTargets(ctx, loops)
	}
	namesNoServer := o.Server == "" && o.Servers == nil
	if namesNoServer && o.hasTags() {
		return o.taggedTargets(ctx, loops)
	}
	seen := map[serverKey]bool{}
	for _, name := range o.serverNames() {
		o.Server = name
		found, err := o.namedTargets(ctx, loops)
		if err != nil {
			return nil, err
		}
		warning := o.monitorOnlyWarning(ctx, loops, found)
		for _, t := range found {
			t.nameWarning = warning
			if !seen[t.key] {
				seen[t.key] = true
				all = append(all, t)
			}
		}
	}
	return all, nil
}

func (o Order) serverNames() []string { return override.Names(o.Server, o.Servers) }

func (o Order) hasTags() bool { return o.Tags != nil && len(*o.Tags) > 0 }

// matchesTags reports whether a target has the order's tags, if it has any.
func (o Order) matchesTags(t commandTarget) bool { return !o.hasTags() || t.tags.Match(*o.Tags) }

// matchesService reports whether a target is in the order's service, if it names one.
func (o Order) matchesService(t commandTarget) bool { return o.Service == "" || t.IsService(o.Service) }

// tagsText formats the order's tags for an error message. The order must have tags.
func (o Order) tagsText() string {
	var pairs []string
	for name, value := range *o.Tags {
		pairs = append(pairs, name+"="+value)
	}
	return listNames(pairs, checks.OneLine)
}

// visible returns the targets that the order may see: those in the services of [Order.Within], and absent servers only
// if it can change them.
func (o Order) visible(all []commandTarget) []commandTarget {
	setting := verbOf(o.Do).sets
	return filter(all, func(t commandTarget) bool {
		isEligible := !t.absent || slices.Contains(t.settable, setting)
		return isEligible && t.isWithin(o.Within)
	})
}

// taggedTargets returns the servers of an order that has tags instead of names.
func (o Order) taggedTargets(ctx context.Context, loops loopSet) ([]commandTarget, error) {
	all, err := collectWith(ctx, loops, everyServer, (*policyLoop).commandTargets)
	if err != nil {
		return nil, err
	}
	inService := filter(o.visible(all), o.matchesService)
	tagged := filter(inService, o.matchesTags)
	switch {
	case len(tagged) > 0:
		return o.narrow(tagged, "each server with "+o.tagsText())
	case o.Service != "":
		return nil, fmt.Errorf("no server in service %q has the tags %s", checks.OneLine(o.Service), o.tagsText())
	}
	return nil, fmt.Errorf("no server has the tags %s", o.tagsText())
}

// namedTargets returns the servers that [Order.Server] names.
func (o Order) namedTargets(ctx context.Context, loops loopSet) ([]commandTarget, error) {
	candidates := (*policyLoop).commandTargets
	resolve := o.resolve
	if verbOf(o.Do).scope == newAddress {
		candidates = (*policyLoop).serviceTargets
		resolve = o.resolveNew
	}
	all, err := collectCandidates(ctx, loops, o.Server, func(l *policyLoop, wanted serverFilter) []commandTarget {
		return o.visible(candidates(l, wanted))
	})
	if err != nil {
		return nil, err
	}
	targets, err := resolve(all)
	if errors.Is(err, override.ErrUnknownServer) {
		return nil, explainUnknownServer(ctx, loops, o.Server, o.Within, err)
	}
	return targets, err
}

// resolve returns the candidates that the order names. The same address in several services counts as one server.
func (o Order) resolve(candidates []commandTarget) ([]commandTarget, error) {
	named := filter(candidates, func(t commandTarget) bool { return t.IsServer(o.Server) })
	if len(named) == 0 {
		fullName, similar := history.FullName(o.Server, serverNamesOf(candidates))
		named = filter(candidates, func(t commandTarget) bool { return t.IsServer(fullName) })
		if len(named) == 0 {
			return nil, o.unknownServer(candidates, similar)
		}
	}

	inService := filter(named, o.matchesService)
	if len(inService) == 0 {
		return nil, fmt.Errorf("server %s is not in service %q; it is in %s",
			o.Server, checks.OneLine(o.Service), listNames(named, commandTarget.serviceLabel))
	}

	declared := filter(inService, func(t commandTarget) bool { return !t.undeclared })
	if len(declared) == 0 {
		return nil, fmt.Errorf("server %s is in %s only because the policy function returned it; "+
			"declare it with real_server, or change the function",
			o.Server, listNames(inService, commandTarget.serviceLabel))
	}

	narrowed, err := o.narrow(declared, "server "+o.Server)
	if err != nil {
		return nil, err
	}
	meant := o.preferListed(narrowed)
	hasSeveralAddrs := slices.ContainsFunc(meant, func(t commandTarget) bool { return t.Addr != meant[0].Addr })
	if hasSeveralAddrs && o.needsOneAddress() {
		matches := listNames(meant, func(t commandTarget) string { return t.serverLabel() + " in " + t.Name })
		return nil, fmt.Errorf("%s matches several servers: %s; "+
			"name one by its address and port or with --service, or add --all", o.Server, matches)
	}
	return meant, nil
}

func (o Order) needsOneAddress() bool { return verbOf(o.Do).scope == oneAddress && !o.All }

// preferListed omits the former addresses of a listed server, and any unlisted server that would make the order
// ambiguous. An IP means the whole machine, so its drain still reaches a removed port.
func (o Order) preferListed(matches []commandTarget) []commandTarget {
	_, err := netip.ParseAddr(o.Server)
	isName := err != nil
	listed := filter(matches, commandTarget.isListed)
	return filter(matches, func(t commandTarget) bool {
		return t.isListed() || !slices.ContainsFunc(listed, func(other commandTarget) bool {
			isSuccessor := isName && other.key.service == t.key.service
			isRival := o.needsOneAddress() && other.Addr != t.Addr
			return isSuccessor || isRival
		})
	})
}

// narrow returns the targets that have the order's tags and, for a resume, something that it can end. Errors refer to the
// targets as subject.
func (o Order) narrow(targets []commandTarget, subject string) ([]commandTarget, error) {
	tagged := filter(targets, o.matchesTags)
	if len(tagged) == 0 {
		return nil, fmt.Errorf("%s does not have the tags %s", subject, o.tagsText())
	}
	findBystanders(tagged)
	if verbOf(o.Do).scope != markedMatches {
		return tagged, nil
	}
	return o.resumable(tagged, subject)
}

// resumable returns the targets that have a force or an admin state which the order can end. Errors refer to them as
// subject.
func (o Order) resumable(targets []commandTarget, subject string) ([]commandTarget, error) {
	forced := filter(targets, o.endsForce)
	others := filter(targets, func(t commandTarget) bool { return !o.endsForce(t) })
	takenOut, err := o.withResumableAdminStates(others, subject)
	if err != nil && len(forced) == 0 {
		return nil, err
	}
	return append(takenOut, forced...), nil
}

func (o Order) withResumableAdminStates(targets []commandTarget, subject string) ([]commandTarget, error) {
	takenOut := filter(targets, func(t commandTarget) bool { return t.adminState.Kind != "" })
	owned := filter(takenOut, func(t commandTarget) bool { return t.adminStates.Of(o.owner()).Kind != "" })
	lacksOwnAdminState := o.endsOwnOnly() && len(owned) == 0
	isOutsideWindow := func(t commandTarget) bool { return t.adminState.Owner.Kind() != model.OwnerWindow }
	isResumable := func(t commandTarget) bool { return len(o.resumed(t.adminStates)) < len(t.adminStates) }
	closed := filter(takenOut, func(t commandTarget) bool { return t.adminState.Owner.Kind() == model.OwnerClosure })
	hasNothingToEnd := len(takenOut) == 0 || lacksOwnAdminState
	switch {
	case o.Repeat && hasNothingToEnd:
		return targets, nil
	case len(takenOut) == 0:
		services := listNames(targets, commandTarget.serviceLabel)
		states := listNames(targets, func(t commandTarget) string { return t.state.String() })
		return nil, fmt.Errorf("%s is neither drained nor in maintenance in %s; it is %s", subject, services, states)
	case lacksOwnAdminState:
		owners := listNames(takenOut, func(t commandTarget) string { return string(t.adminState.Owner) })
		return nil, fmt.Errorf("%s has no drain or maintenance of the owner %q; it is kept out by %s",
			subject, o.Owner, owners)
	case o.endsOwnOnly():
		return owned, nil
	case len(closed) > 0 && !slices.ContainsFunc(takenOut, isResumable):
		return nil, fmt.Errorf("%s is out of rotation because %s is closed; use luavs reopen",
			subject, listNames(closed, commandTarget.serviceLabel))
	case !slices.ContainsFunc(takenOut, isOutsideWindow):
		return nil, fmt.Errorf("%s is kept in maintenance by %s; wait until that expires, or end it with luavs pause",
			subject, takenOut[0].adminState.Owner)
	}
	return takenOut, nil
}

func serverNamesOf(all []commandTarget) (names []string) {
	for _, t := range all {
		names = append(names, t.Server)
	}
	return names
}

// maxKnownListed is up to how many servers the error for an unknown one lists them.
const maxKnownListed = 6

// unknownServer returns the error for a name that matches none of the servers. It suggests the similar names, which
// add a domain to it.
func (o Order) unknownServer(all []commandTarget, similar []string) error {
	name := checks.OneLine(o.Server)
	if len(all) == 0 {
		return fmt.Errorf("%w %q: no policy declares any servers", override.ErrUnknownServer, name)
	}
	if len(similar) > 0 {
		fullNames := listNames(similar, checks.OneLine)
		return fmt.Errorf("%w %q; use the full name: %s", override.ErrUnknownServer, name, fullNames)
	}
	if len(all) > maxKnownListed {
		return fmt.Errorf("%w %q; give a name or an address from luavs status, without wildcards", override.ErrUnknownServer, name)
	}
	return fmt.Errorf("%w %q; known servers: %s", override.ErrUnknownServer, name, listNames(all, commandTarget.serverLabel))
}

// serviceTargets returns a target without a server for each service of the loop.
func (l *policyLoop) serviceTargets(serverFilter) []commandTarget {
	all := make([]commandTarget, 0, len(l.services.declared))
	for key, s := range l.services.declared {
		all = append(all, commandTarget{serverRef: l.refOf(s, nil), key: serverKey{service: key}})
	}
	return all
}

// resolveNew returns the target of an order that adds a server. The order must select exactly one of the services. An
// address without a port gets the port of that service.
func (o Order) resolveNew(services []commandTarget) ([]commandTarget, error) {
	found := filter(services, o.matchesService)
	if len(found) != 1 {
		known := listNames(services, commandTarget.serviceLabel)
		return nil, fmt.Errorf("name one virtual server with --service: %s", known)
	}
	t := &found[0]

	addr, err := parseAddrPort(o.Server, t.key.service.Addr.Port())
	if err != nil {
		return nil, fmt.Errorf(`want an address such as "192.168.0.1:80", got %q; --name gives it a name`,
			checks.OneLine(o.Server))
	}
	t.key.addr = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	t.Addr = t.key.addr.String()
	t.Server = cmp.Or(checks.OneLine(o.Name), t.Addr)
	return found, nil
}

// parseAddrPort parses an address whose port is optional.
func parseAddrPort(text string, defaultPort uint16) (netip.AddrPort, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(ip, defaultPort), nil
	}
	return netip.ParseAddrPort(text)
}
