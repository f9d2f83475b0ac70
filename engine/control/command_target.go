package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/textfmt"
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
	// settable lists what a command can change of such a server.
	settable []override.Setting
	// nameWarning says that the command's name for the server probably meant something else.
	nameWarning string
	// newWeight is the weight that the command has set, if any.
	newWeight *int
	// activeBefore is how many active connections the server had just before the command. It is nil unless the command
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

// targets returns the servers that the command applies to, each once. It fails if any of the command's names is unknown
// or ambiguous.
func (c command) targets(ctx context.Context, loops loopSet) (all []commandTarget, err error) {
	if handlings[c.Do].scope == wholeService {
		return c.wholeServiceTargets(ctx, loops)
	}
	namesNoServer := c.Server == "" && c.Servers == nil
	if namesNoServer && c.hasTags() {
		return c.taggedTargets(ctx, loops)
	}
	seen := map[serverKey]bool{}
	for _, name := range c.ServerNames() {
		c.Server = name
		found, err := c.namedTargets(ctx, loops)
		if err != nil {
			return nil, err
		}
		warning := c.monitorOnlyWarning(ctx, loops, found)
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

func (c command) hasTags() bool { return len(c.Tags) > 0 }

// matchesTags reports whether a target has the command's tags, if it has any.
func (c command) matchesTags(t commandTarget) bool { return !c.hasTags() || t.tags.Match(c.Tags) }

// matchesService reports whether a target is in the command's service, if it names one.
func (c command) matchesService(t commandTarget) bool {
	return c.Service == "" || t.IsService(c.Service)
}

// tagsText formats the command's tags for an error message. The command must have tags.
func (c command) tagsText() string {
	var pairs []string
	for name, value := range c.Tags {
		pairs = append(pairs, name+"="+value)
	}
	return listNames(pairs, textfmt.OneLine)
}

// visible returns the targets that the command may see: those in the services of [request.Command.Within], and absent
// servers only if it can change them.
func (c command) visible(all []commandTarget) []commandTarget {
	setting := handlings[c.Do].sets
	return filter(all, func(t commandTarget) bool {
		isEligible := !t.absent || slices.Contains(t.settable, setting)
		return isEligible && t.isWithin(c.Within)
	})
}

// taggedTargets returns the servers of a command that has tags instead of names.
func (c command) taggedTargets(ctx context.Context, loops loopSet) ([]commandTarget, error) {
	all, err := collectWith(ctx, loops, everyServer, (*policyLoop).commandTargets)
	if err != nil {
		return nil, err
	}
	inService := filter(c.visible(all), c.matchesService)
	tagged := filter(inService, c.matchesTags)
	switch {
	case len(tagged) > 0:
		return c.narrow(tagged, "each server with "+c.tagsText())
	case c.Service != "":
		return nil, fmt.Errorf("no server in service %q has the tags %s", textfmt.OneLine(c.Service), c.tagsText())
	}
	return nil, fmt.Errorf("no server has the tags %s", c.tagsText())
}

// namedTargets returns the servers that [request.Command.Server] names.
func (c command) namedTargets(ctx context.Context, loops loopSet) ([]commandTarget, error) {
	candidates := (*policyLoop).commandTargets
	resolve := c.resolve
	if handlings[c.Do].scope == newAddress {
		candidates = (*policyLoop).serviceTargets
		resolve = c.resolveNew
	}
	all, err := collectCandidates(ctx, loops, c.Server, func(l *policyLoop, wanted serverFilter) []commandTarget {
		return c.visible(candidates(l, wanted))
	})
	if err != nil {
		return nil, err
	}
	targets, err := resolve(all)
	if errors.Is(err, override.ErrUnknownServer) {
		return nil, explainUnknownServer(ctx, loops, c.Server, c.Within, err)
	}
	return targets, err
}

// resolve returns the candidates that the command names. The same address in several services counts as one server.
func (c command) resolve(candidates []commandTarget) ([]commandTarget, error) {
	named := filter(candidates, func(t commandTarget) bool { return t.IsServer(c.Server) })
	if len(named) == 0 {
		fullName, similar := history.FullName(c.Server, serverNamesOf(candidates))
		named = filter(candidates, func(t commandTarget) bool { return t.IsServer(fullName) })
		if len(named) == 0 {
			return nil, c.unknownServer(candidates, similar)
		}
	}

	inService := filter(named, c.matchesService)
	if len(inService) == 0 {
		return nil, fmt.Errorf("server %s is not in service %q; it is in %s",
			c.Server, textfmt.OneLine(c.Service), listNames(named, commandTarget.serviceLabel))
	}

	declared := filter(inService, func(t commandTarget) bool { return !t.undeclared })
	if len(declared) == 0 {
		return nil, fmt.Errorf("server %s is in %s only because the policy function returned it; "+
			"declare it with real_server, or change the function",
			c.Server, listNames(inService, commandTarget.serviceLabel))
	}

	narrowed, err := c.narrow(declared, "server "+c.Server)
	if err != nil {
		return nil, err
	}
	meant := c.preferListed(narrowed)
	hasSeveralAddrs := slices.ContainsFunc(meant, func(t commandTarget) bool { return t.Addr != meant[0].Addr })
	if hasSeveralAddrs && c.needsOneAddress() {
		matches := listNames(meant, func(t commandTarget) string { return t.serverLabel() + " in " + t.Name })
		return nil, fmt.Errorf("%s matches several servers: %s; "+
			"name one by its address and port or with --service, or add --all", c.Server, matches)
	}
	return meant, nil
}

func (c command) needsOneAddress() bool { return handlings[c.Do].scope == oneAddress && !c.All }

// preferListed omits the former addresses of a listed server, and any unlisted server that would make the command
// ambiguous. An IP means the whole machine, so its drain still reaches a removed port.
func (c command) preferListed(matches []commandTarget) []commandTarget {
	_, err := netip.ParseAddr(c.Server)
	isName := err != nil
	listed := filter(matches, commandTarget.isListed)
	return filter(matches, func(t commandTarget) bool {
		return t.isListed() || !slices.ContainsFunc(listed, func(other commandTarget) bool {
			isSuccessor := isName && other.key.service == t.key.service
			isRival := c.needsOneAddress() && other.Addr != t.Addr
			return isSuccessor || isRival
		})
	})
}

// narrow returns the targets that have the command's tags and, for a resume, something that it can end. Errors refer to
// the targets as subject.
func (c command) narrow(targets []commandTarget, subject string) ([]commandTarget, error) {
	tagged := filter(targets, c.matchesTags)
	if len(tagged) == 0 {
		return nil, fmt.Errorf("%s does not have the tags %s", subject, c.tagsText())
	}
	findBystanders(tagged)
	if handlings[c.Do].scope != resumableMatches {
		return tagged, nil
	}
	return c.resumable(tagged, subject)
}

// resumable returns the targets that have a force or an admin state which the command can end. Errors refer to them as
// subject.
func (c command) resumable(targets []commandTarget, subject string) ([]commandTarget, error) {
	forced := filter(targets, c.endsForce)
	others := filter(targets, func(t commandTarget) bool { return !c.endsForce(t) })
	takenOut, err := c.withResumableAdminStates(others, subject)
	if err != nil && len(forced) == 0 {
		return nil, err
	}
	return append(takenOut, forced...), nil
}

func (c command) withResumableAdminStates(targets []commandTarget, subject string) ([]commandTarget, error) {
	takenOut := filter(targets, func(t commandTarget) bool { return t.adminState.Kind != "" })
	owned := filter(takenOut, func(t commandTarget) bool { return t.adminStates.Of(c.owner()).Kind != "" })
	lacksOwnAdminState := c.endsOwnOnly() && len(owned) == 0
	isOutsideWindow := func(t commandTarget) bool { return t.adminState.Owner.Kind() != model.OwnerWindow }
	isResumable := func(t commandTarget) bool { return len(c.resumed(t.adminStates)) < len(t.adminStates) }
	closed := filter(takenOut, func(t commandTarget) bool { return t.adminState.Owner.Kind() == model.OwnerClosure })
	hasNothingToEnd := len(takenOut) == 0 || lacksOwnAdminState
	switch {
	case c.Repeat && hasNothingToEnd:
		return targets, nil
	case len(takenOut) == 0:
		services := listNames(targets, commandTarget.serviceLabel)
		states := listNames(targets, func(t commandTarget) string { return t.state.String() })
		return nil, fmt.Errorf("%s is neither drained nor in maintenance in %s; it is %s", subject, services, states)
	case lacksOwnAdminState:
		owners := listNames(takenOut, func(t commandTarget) string { return string(t.adminState.Owner) })
		return nil, fmt.Errorf("%s has no drain or maintenance of the owner %q; it is kept out by %s",
			subject, c.Owner, owners)
	case c.endsOwnOnly():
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
func (c command) unknownServer(all []commandTarget, similar []string) error {
	name := textfmt.OneLine(c.Server)
	if len(all) == 0 {
		return fmt.Errorf("%w %q: no policy declares any servers", override.ErrUnknownServer, name)
	}
	if len(similar) > 0 {
		fullNames := listNames(similar, textfmt.OneLine)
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

// resolveNew returns the target of a command that adds a server. The command must select exactly one of the services.
// An address without a port gets the port of that service.
func (c command) resolveNew(services []commandTarget) ([]commandTarget, error) {
	found := filter(services, c.matchesService)
	if len(found) != 1 {
		known := listNames(services, commandTarget.serviceLabel)
		return nil, fmt.Errorf("name one virtual server with --service: %s", known)
	}
	t := &found[0]

	addr, err := parseAddrPort(c.Server, t.key.service.Addr.Port())
	if err != nil {
		return nil, fmt.Errorf(`want an address such as "192.168.0.1:80", got %q; --name gives it a name`,
			textfmt.OneLine(c.Server))
	}
	t.key.addr = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	t.Addr = t.key.addr.String()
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
