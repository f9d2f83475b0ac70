package operator

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// A command has targets only if each of its names is known and unambiguous. Its errors name only the services that the
// sender may see.

// A Target is a server that a command may apply to, as it was when the targets were collected. One that stands for a
// virtual server has no server in its Subject.
type Target struct {
	history.Subject
	Policy     string
	ServiceKey ipvs.ServiceKey
	// Address is that of the server, or [override.AllServers] for a virtual server that is closed or reopened.
	Address netip.AddrPort

	// AdminStates holds the drains and maintenance of all owners, and AdminState is the one in effect.
	AdminState  model.AdminState
	AdminStates model.AdminStateSet
	Tags        model.Tags
	State       model.State
	// IsForced is true for a server that an operator makes count as up.
	IsForced bool
	// Refuses is [server.Server.RefusesClients].
	Refuses bool
	// Undeclared is true for an address that the policy function selected although it is no server of the service.
	Undeclared bool
	// Removed is true for a server that is no longer listed, but has yet to leave.
	Removed bool
	// Absent is true for a server that service discovery has dropped, and whose commands are kept for its return.
	// Settable lists what a command can change of it.
	Absent   bool
	Settable []override.Setting

	// Closure is nil unless the target is a closed virtual server. Members has the labels of the servers of a virtual
	// server.
	Closure *model.Closure
	Members []string

	// NameWarning says that the command's name for the server probably meant something else.
	NameWarning string
	// isBystander is set by findBystanders.
	isBystander bool
}

func (t Target) isListed() bool { return !t.Removed && !t.Absent }

// A Directory lists what the policies have, in no particular order.
type Directory interface {
	// Servers returns the servers that match a filter, including absent and undeclared ones.
	Servers(context.Context, Filter) ([]Target, error)
	// Services returns each virtual server and monitor, with only its names, its policy and its key.
	Services(context.Context) ([]Target, error)
	// ServicesNamed returns the virtual servers with a name, an address or a VIP, with their members and closures.
	ServicesNamed(ctx context.Context, name string) ([]Target, error)
}

// Targets returns the servers that the command applies to, each once. It fails if any of the command's names is unknown
// or ambiguous.
func (c Command) Targets(ctx context.Context, d Directory) (all []Target, err error) {
	if c.IsForWholeService() {
		return c.wholeServiceTargets(ctx, d)
	}
	namesNoServer := c.Server == "" && c.Servers == nil
	if namesNoServer && c.hasTags() {
		return c.taggedTargets(ctx, d)
	}
	type key struct {
		service ipvs.ServiceKey
		server  netip.AddrPort
	}
	seen := map[key]bool{}
	for _, name := range c.ServerNames() {
		c.Server = name
		found, err := c.namedTargets(ctx, d)
		if err != nil {
			return nil, err
		}
		warning := c.monitorOnlyWarning(ctx, d, found)
		for _, t := range found {
			t.NameWarning = warning
			if k := (key{t.ServiceKey, t.Address}); !seen[k] {
				seen[k] = true
				all = append(all, t)
			}
		}
	}
	return all, nil
}

func (c Command) hasTags() bool { return len(c.Tags) > 0 }

// matchesTags reports whether a target has the command's tags, if it has any.
func (c Command) matchesTags(t Target) bool { return !c.hasTags() || t.Tags.Match(c.Tags) }

// matchesService reports whether a target is in the command's service, if it names one.
func (c Command) matchesService(t Target) bool {
	return c.Service == "" || t.IsService(c.Service)
}

// tagsText formats the command's tags for an error message. The command must have tags.
func (c Command) tagsText() string {
	var pairs []string
	for name, value := range c.Tags {
		pairs = append(pairs, name+"="+value)
	}
	return phrase.ListNames(pairs, textfmt.OneLine)
}

// visible returns the targets that the command may see: those in the services of [request.Submission.Within], and absent
// servers only if it can change them.
func (c Command) visible(all []Target) []Target {
	return filter(all, func(t Target) bool {
		isEligible := !t.Absent || slices.Contains(t.Settable, c.Sets())
		return isEligible && t.IsWithin(c.Within)
	})
}

// taggedTargets returns the servers of a command that has tags instead of names.
func (c Command) taggedTargets(ctx context.Context, d Directory) ([]Target, error) {
	all, err := d.Servers(ctx, everyServer)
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
func (c Command) namedTargets(ctx context.Context, d Directory) ([]Target, error) {
	if handlings[c.Do].scope == newAddress {
		return c.newTarget(ctx, d)
	}
	all, err := Candidates(c.Server, func(wanted Filter) ([]Target, error) {
		found, err := d.Servers(ctx, wanted)
		return c.visible(found), err
	})
	if err != nil {
		return nil, err
	}
	targets, err := c.resolve(all)
	if errors.Is(err, override.ErrUnknownServer) {
		return nil, ExplainUnknownServer(ctx, d, c.Server, c.Within, err)
	}
	return targets, err
}

// ResumesServer reports whether a name stands for a server to which the resume applies.
func (c Command) ResumesServer(ctx context.Context, d Directory, name string) bool {
	c.Server = name
	// The error only explains why there is none.
	targets, _ := c.namedTargets(ctx, d)
	return len(targets) > 0
}

// A Filter reports whether a server might match a request. It is a cheap first selection, which avoids formatting
// the addresses of all servers.
type Filter func(addr netip.AddrPort, name string) bool

func everyServer(netip.AddrPort, string) bool { return true }

// Candidates returns what find returns for the name or address of a server. If there are none, it
// returns the candidates for all servers, so that the error message can list them. The caller must therefore match the
// result against the name before it acts on any candidate.
func Candidates[T any](nameOrAddr string, find func(Filter) ([]T, error)) ([]T, error) {
	// The errors are ignored, because a name need not be an address.
	withPort, _ := netip.ParseAddrPort(nameOrAddr)
	ip, _ := netip.ParseAddr(nameOrAddr)
	matches := func(addr netip.AddrPort, name string) bool {
		isSameAddr := addr == withPort || addr.Addr() == ip
		hasAddr := addr.IsValid() && isSameAddr
		return hasAddr || name == nameOrAddr
	}
	found, err := find(matches)
	if err != nil || len(found) > 0 {
		return found, err
	}
	return find(everyServer)
}

// resolve returns the candidates that the command names. The same address in several services counts as one server.
func (c Command) resolve(candidates []Target) ([]Target, error) {
	named := filter(candidates, func(t Target) bool { return t.IsServer(c.Server) })
	if len(named) == 0 {
		fullName, similar := history.FullName(c.Server, serverNamesOf(candidates))
		named = filter(candidates, func(t Target) bool { return t.IsServer(fullName) })
		if len(named) == 0 {
			return nil, c.unknownServer(candidates, similar)
		}
	}

	inService := filter(named, c.matchesService)
	if len(inService) == 0 {
		return nil, fmt.Errorf("server %s is not in service %q; it is in %s",
			c.Server, textfmt.OneLine(c.Service), phrase.ListNames(named, Target.ServiceLabel))
	}

	declared := filter(inService, func(t Target) bool { return !t.Undeclared })
	if len(declared) == 0 {
		return nil, fmt.Errorf("server %s is in %s only because the policy function returned it; "+
			"declare it with real_server, or change the function",
			c.Server, phrase.ListNames(inService, Target.ServiceLabel))
	}

	narrowed, err := c.narrow(declared, "server "+c.Server)
	if err != nil {
		return nil, err
	}
	meant := c.preferListed(narrowed)
	hasSeveralAddrs := slices.ContainsFunc(meant, func(t Target) bool { return t.Addr != meant[0].Addr })
	if hasSeveralAddrs && c.needsOneAddress() {
		matches := phrase.ListNames(meant, func(t Target) string { return t.ServerLabel() + " in " + t.Name })
		return nil, fmt.Errorf("%s matches several servers: %s; "+
			"name one by its address and port or with --service, or add --all", c.Server, matches)
	}
	return meant, nil
}

func (c Command) needsOneAddress() bool { return handlings[c.Do].scope == oneAddress && !c.All }

// preferListed omits the former addresses of a listed server, and any unlisted server that would make the command
// ambiguous. An IP means the whole machine, so its drain still reaches a removed port.
func (c Command) preferListed(matches []Target) []Target {
	_, err := netip.ParseAddr(c.Server)
	isName := err != nil
	listed := filter(matches, Target.isListed)
	return filter(matches, func(t Target) bool {
		return t.isListed() || !slices.ContainsFunc(listed, func(other Target) bool {
			isSuccessor := isName && other.ServiceKey == t.ServiceKey
			isRival := c.needsOneAddress() && other.Addr != t.Addr
			return isSuccessor || isRival
		})
	})
}

// narrow returns the targets that have the command's tags and, for a resume, something that it can end. Errors refer to
// the targets as subject.
func (c Command) narrow(targets []Target, subject string) ([]Target, error) {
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

// findBystanders notes which matches of one name, or of tags, a force is not meant for: those that refuse connections
// while others do not.
func findBystanders(matches []Target) {
	someAccept := slices.ContainsFunc(matches, func(t Target) bool { return t.isListed() && !t.Refuses })
	hasSeveralAddrs := slices.ContainsFunc(matches, func(t Target) bool { return t.Addr != matches[0].Addr })
	for i, t := range matches {
		matches[i].isBystander = t.Refuses && someAccept && hasSeveralAddrs
	}
}

// resumable returns the targets that have a force or an admin state which the command can end. Errors refer to them as
// subject.
func (c Command) resumable(targets []Target, subject string) ([]Target, error) {
	forced := filter(targets, c.EndsForce)
	others := filter(targets, func(t Target) bool { return !c.EndsForce(t) })
	takenOut, err := c.withResumableAdminStates(others, subject)
	if err != nil && len(forced) == 0 {
		return nil, err
	}
	return append(takenOut, forced...), nil
}

func (c Command) withResumableAdminStates(targets []Target, subject string) ([]Target, error) {
	takenOut := filter(targets, func(t Target) bool { return t.AdminState.Kind != "" })
	owned := filter(takenOut, func(t Target) bool { return t.AdminStates.Of(c.owner()).Kind != "" })
	lacksOwnAdminState := c.endsOwnOnly() && len(owned) == 0
	isOutsideWindow := func(t Target) bool { return t.AdminState.Owner.Kind() != model.OwnerWindow }
	isResumable := func(t Target) bool { return len(c.Resumed(t.AdminStates)) < len(t.AdminStates) }
	closed := filter(takenOut, func(t Target) bool { return t.AdminState.Owner.Kind() == model.OwnerClosure })
	hasNothingToEnd := len(takenOut) == 0 || lacksOwnAdminState
	switch {
	case c.Repeat && hasNothingToEnd:
		return targets, nil
	case len(takenOut) == 0:
		services := phrase.ListNames(targets, Target.ServiceLabel)
		states := phrase.ListNames(targets, func(t Target) string { return t.State.String() })
		return nil, fmt.Errorf("%s is neither drained nor in maintenance in %s; it is %s", subject, services, states)
	case lacksOwnAdminState:
		owners := phrase.ListNames(takenOut, func(t Target) string { return string(t.AdminState.Owner) })
		return nil, fmt.Errorf("%s has no drain or maintenance of the owner %q; it is kept out by %s",
			subject, c.Owner, owners)
	case c.endsOwnOnly():
		return owned, nil
	case len(closed) > 0 && !slices.ContainsFunc(takenOut, isResumable):
		return nil, fmt.Errorf("%s is out of rotation because %s is closed; use luavs reopen",
			subject, phrase.ListNames(closed, Target.ServiceLabel))
	case !slices.ContainsFunc(takenOut, isOutsideWindow):
		return nil, fmt.Errorf("%s is kept in maintenance by %s; wait until that expires, or end it with luavs pause",
			subject, takenOut[0].AdminState.Owner)
	}
	return takenOut, nil
}

func serverNamesOf(all []Target) (names []string) {
	for _, t := range all {
		names = append(names, t.Server)
	}
	return names
}

// maxKnownListed is up to how many servers the error for an unknown one lists them.
const maxKnownListed = 6

// unknownServer returns the error for a name that matches none of the servers. It suggests the similar names, which
// add a domain to it.
func (c Command) unknownServer(all []Target, similar []string) error {
	name := textfmt.OneLine(c.Server)
	if len(all) == 0 {
		return fmt.Errorf("%w %q: no policy declares any servers", override.ErrUnknownServer, name)
	}
	if len(similar) > 0 {
		fullNames := phrase.ListNames(similar, textfmt.OneLine)
		return fmt.Errorf("%w %q; use the full name: %s", override.ErrUnknownServer, name, fullNames)
	}
	if len(all) > maxKnownListed {
		return fmt.Errorf("%w %q; give a name or an address from luavs status, without wildcards", override.ErrUnknownServer, name)
	}
	return fmt.Errorf("%w %q; known servers: %s", override.ErrUnknownServer, name, phrase.ListNames(all, Target.ServerLabel))
}

// filter returns a new slice with the targets for which keep returns true.
func filter(all []Target, keep func(Target) bool) []Target {
	return slices.DeleteFunc(slices.Clone(all), func(t Target) bool { return !keep(t) })
}
