package engine

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/health"
	"luavs/engine/internal/marks"
	"luavs/engine/internal/replica"
	"luavs/engine/model"
)

// commandTarget is a server that an order may be for.
type commandTarget struct {
	serverRef
	key        serverKey
	mark       model.Mark
	marks      marks.Set // of all owners
	tags       model.Tags
	state      health.State
	undeclared bool // the policy function selected it, but it does not belong to the service
	absent     bool // its source has dropped it, and marks wait for it
}

// commandTargets returns the servers of the loop that a filter lets pass, such members that are not
// declared, and such absent servers.
func (l *policyLoop) commandTargets(wanted serverFilter) (all []commandTarget) {
	for _, key := range l.services.sequence {
		s := l.services.declared[key]
		for _, srv := range s.servers {
			if wanted(srv.Addr(), srv.Name()) {
				all = append(all, commandTarget{
					serverRef: l.refOf(s, srv), key: serverKey{key, srv.Addr()}, mark: srv.Mark(), marks: s.marks[srv.Addr()],
					tags: cmp.Or(srv.Declared().Tags, s.decl.DeclaredTags[srv.Addr()]), state: srv.State(),
				})
			}
		}
		all = append(all, l.absentTargets(s, wanted)...)
		for _, d := range s.members {
			if wanted(d.Addr, "") && s.serverOrRemoved(d.Addr) == nil {
				at := l.refOf(s, nil)
				at.Addr = d.Addr.String()
				all = append(all, commandTarget{serverRef: at, undeclared: true})
			}
		}
	}
	return all
}

// absentTargets returns the servers for which marks wait.
func (l *policyLoop) absentTargets(s *service, wanted serverFilter) (all []commandTarget) {
	seen := map[netip.AddrPort]bool{}
	for _, a := range s.absent {
		if seen[a.Addr] || !wanted(a.Addr, a.Name) {
			continue
		}
		seen[a.Addr] = true
		at, waiting := l.refOf(s, nil), s.absentMarks(a.Addr)
		at.Server, at.Addr = a.Name, a.Addr.String()
		all = append(all, commandTarget{serverRef: at, key: serverKey{s.key(), a.Addr}, mark: waiting.InEffect(), marks: waiting, absent: true})
	}
	return all
}

// targets returns the servers that the order is for, each once. It fails if any of its names does.
func (o Order) targets(ctx context.Context, loops loopSet) (all []commandTarget, err error) {
	if o.Server == "" && o.Servers == nil && o.hasTags() {
		return o.taggedTargets(ctx, loops)
	}
	seen := map[serverKey]bool{}
	for _, name := range o.serverNames() {
		o.Server = name
		found, err := o.namedTargets(ctx, loops)
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			if !seen[s.key] {
				seen[s.key] = true
				all = append(all, s)
			}
		}
	}
	return all, nil
}

func (o Order) serverNames() []string {
	switch {
	case o.Servers == nil:
		return []string{o.Server}
	case o.Server == "":
		return *o.Servers
	}
	return append([]string{o.Server}, *o.Servers...)
}

func (o Order) hasTags() bool { return o.Tags != nil && len(*o.Tags) > 0 }

// tagsText returns the tags of an order that has some, for an error.
func (o Order) tagsText() string {
	var pairs []string
	for name, value := range *o.Tags {
		pairs = append(pairs, name+"="+value)
	}
	return commaSeparated(names(pairs, checks.OneLine))
}

// visible returns the targets in the services that the order is restricted to. Absent servers have only marks.
func (o Order) visible(all []commandTarget) []commandTarget {
	if verbOf(o.Do).sets != replica.Marks {
		all = slices.DeleteFunc(all, func(s commandTarget) bool { return s.absent })
	}
	if o.Within == nil {
		return all
	}
	return slices.DeleteFunc(all, func(s commandTarget) bool { return !slices.ContainsFunc(*o.Within, s.IsService) })
}

// taggedTargets returns the servers of an order that has tags instead of names.
func (o Order) taggedTargets(ctx context.Context, loops loopSet) ([]commandTarget, error) {
	all, err := collectWith(ctx, loops, everyServer, (*policyLoop).commandTargets)
	if err != nil {
		return nil, err
	}
	tagged := slices.DeleteFunc(o.visible(all), func(s commandTarget) bool {
		return o.Service != "" && !s.IsService(o.Service) || !s.tags.Match(*o.Tags)
	})
	switch {
	case len(tagged) > 0:
		return o.narrow(tagged, "each server with "+o.tagsText())
	case o.Service != "":
		return nil, fmt.Errorf("no server in service %q has the tags %s", checks.OneLine(o.Service), o.tagsText())
	}
	return nil, fmt.Errorf("no server has the tags %s", o.tagsText())
}

// namedTargets returns the servers that [Order.Server] stands for.
func (o Order) namedTargets(ctx context.Context, loops loopSet) ([]commandTarget, error) {
	candidates, resolve := (*policyLoop).commandTargets, o.resolve
	if verbOf(o.Do).scope == newAddress {
		candidates, resolve = (*policyLoop).serviceTargets, o.resolveNew
	}
	all, err := collect(ctx, loops, o.Server, func(l *policyLoop, wanted serverFilter) []commandTarget {
		return o.visible(candidates(l, wanted))
	})
	if err != nil {
		return nil, err
	}
	return resolve(all)
}

// resolve returns the servers that the order names. The same address in several services is one server.
func (o Order) resolve(all []commandTarget) ([]commandTarget, error) {
	known := slices.DeleteFunc(slices.Clone(all), func(s commandTarget) bool { return !s.IsServer(o.Server) })
	found := known
	if o.Service != "" {
		found = slices.DeleteFunc(slices.Clone(known), func(s commandTarget) bool { return !s.IsService(o.Service) })
	}
	belong := slices.DeleteFunc(slices.Clone(found), func(s commandTarget) bool { return s.undeclared })
	scope := verbOf(o.Do).scope
	service := commandTarget.serviceLabel
	switch {
	case len(known) == 0:
		return nil, o.unknownServer(all)
	case len(found) == 0:
		return nil, fmt.Errorf("server %s is not in service %q; it is in %s", o.Server, checks.OneLine(o.Service), commaSeparated(names(known, service)))
	case len(belong) == 0:
		return nil, fmt.Errorf("server %s is in %s only because the policy function returned it; declare it with real_server, or change the function",
			o.Server, commaSeparated(names(found, service)))
	case scope == oneAddress && !o.All && slices.ContainsFunc(belong, func(s commandTarget) bool { return s.Addr != belong[0].Addr }):
		return nil, fmt.Errorf("%s matches several servers: %s; name one by its address and port or with --service, or add --all", o.Server,
			commaSeparated(names(belong, func(s commandTarget) string { return s.serverLabel() + " in " + s.Name })))
	}
	return o.narrow(belong, "server "+o.Server)
}

// narrow returns those of some servers that have the order's tags and, for a resume, something that it can end.
// Subject names the servers in errors.
func (o Order) narrow(all []commandTarget, subject string) ([]commandTarget, error) {
	tagged := slices.DeleteFunc(slices.Clone(all), func(s commandTarget) bool { return o.hasTags() && !s.tags.Match(*o.Tags) })
	marked := slices.DeleteFunc(slices.Clone(tagged), func(s commandTarget) bool { return s.mark.Kind == "" })
	owned := slices.DeleteFunc(slices.Clone(marked), func(s commandTarget) bool { return s.marks.Of(o.owner()).Kind == "" })
	switch {
	case len(tagged) == 0:
		return nil, fmt.Errorf("%s does not have the tags %s", subject, o.tagsText())
	case verbOf(o.Do).scope != markedMatches, o.Repeat && (len(marked) == 0 || o.endsOwnOnly() && len(owned) == 0):
		return tagged, nil
	case len(marked) == 0:
		return nil, fmt.Errorf("%s is neither drained nor in maintenance in %s; it is %s", subject,
			commaSeparated(names(tagged, commandTarget.serviceLabel)), commaSeparated(names(tagged, func(s commandTarget) string { return s.state.String() })))
	case o.endsOwnOnly() && len(owned) == 0:
		return nil, fmt.Errorf("%s has no drain or maintenance of the owner %q; it is kept out by %s", subject, o.Owner,
			commaSeparated(names(marked, func(s commandTarget) string { return string(s.mark.Owner) })))
	case o.endsOwnOnly():
		return owned, nil
	case !slices.ContainsFunc(marked, func(s commandTarget) bool { return s.mark.Owner.Kind() != model.OwnerWindow }):
		return nil, fmt.Errorf("%s is kept in maintenance by %s; wait until that expires, or change it in the policy", subject, marked[0].mark.Owner)
	}
	return marked, nil
}

func (o Order) unknownServer(all []commandTarget) error {
	known := names(all, commandTarget.serverLabel)
	if len(known) == 0 {
		return fmt.Errorf("unknown server %q: no policy declares any servers", checks.OneLine(o.Server))
	}
	similar := slices.DeleteFunc(slices.Clone(all), func(s commandTarget) bool { return !strings.HasPrefix(s.Server, o.Server+".") })
	if len(similar) > 0 {
		fullNames := names(similar, func(s commandTarget) string { return s.Server })
		return fmt.Errorf("unknown server %q; use the full name: %s", checks.OneLine(o.Server), commaSeparated(fullNames))
	}
	return fmt.Errorf("unknown server %q; known servers: %s", checks.OneLine(o.Server), commaSeparated(known))
}

// serviceTargets returns a target without a server for each service of the loop.
func (l *policyLoop) serviceTargets(serverFilter) []commandTarget {
	all := make([]commandTarget, 0, len(l.services.declared))
	for key, s := range l.services.declared {
		all = append(all, commandTarget{serverRef: l.refOf(s, nil), key: serverKey{service: key}})
	}
	return all
}

// resolveNew returns the server that the order adds to one of the services.
func (o Order) resolveNew(services []commandTarget) ([]commandTarget, error) {
	found := slices.DeleteFunc(slices.Clone(services), func(s commandTarget) bool { return o.Service != "" && !s.IsService(o.Service) })
	if len(found) != 1 {
		return nil, fmt.Errorf("name one virtual server with --service: %s", commaSeparated(names(services, commandTarget.serviceLabel)))
	}
	s := &found[0]
	addr, err := netip.ParseAddrPort(o.Server)
	if ip, withPort := netip.ParseAddr(o.Server); withPort == nil {
		addr, err = netip.AddrPortFrom(ip, s.key.service.Addr.Port()), nil
	}
	if err != nil {
		return nil, fmt.Errorf(`want an address such as "192.168.0.1:80", got %q; --name gives it a name`, checks.OneLine(o.Server))
	}
	s.key.addr = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	s.Addr = s.key.addr.String()
	s.Server = cmp.Or(checks.OneLine(o.Name), s.Addr)
	return found, nil
}

// commaSeparated lists at most maxListed words.
func commaSeparated(words []string) string { return check.ShortList(words, maxListed, ", ") }
