package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"luavs/engine/model"
)

const (
	// lookupsAtOnce is how many host names of a list are resolved concurrently.
	lookupsAtOnce = 16

	// defaultResolveTime limits all lookups for a list if the context has no deadline.
	defaultResolveTime = 5 * time.Second
)

type noLookups struct{}

// WithoutLookups returns a context in which a list with host names fails, and no name server is asked. It is for
// rehearsals, which must not use the network.
func WithoutLookups(ctx context.Context) context.Context {
	return context.WithValue(ctx, noLookups{}, true)
}

// Resolve returns the servers of the entries, with one for each address of a host name. If a lookup fails, the
// name keeps its last addresses, or else is skipped. If there was no time to ask for each name, it returns no
// servers and the reason in Skipped, because a part must not be taken for the whole.
func (e Entries) Resolve(ctx context.Context) model.Listing {
	listing, err := e.resolve(ctx)
	if err != nil {
		return model.Listing{Skipped: []string{err.Error()}}
	}
	return listing
}

func (e Entries) resolve(ctx context.Context) (model.Listing, error) {
	now := time.Now()
	hosts, err := e.Names.findAll(ctx, e.List, now)
	if err != nil {
		return model.Listing{}, err
	}
	listing := model.Listing{Members: make([]model.DynamicServer, 0, len(e.List))}
	if len(hosts) > 0 {
		// This copies e, before the failures of the present lookups are added to it.
		listing.Renew = e.resolve
		listing.Unresolved = map[string]bool{}
	}
	hasOnlyValidEntries := len(e.List) > 0 && len(e.Skipped) == 0
	e.Skipped = slices.Clone(e.Skipped)
	for _, entry := range e.List {
		if entry.Host == "" {
			listing.Members = append(listing.Members, entry.DynamicServer)
			continue
		}
		h := hosts[entry.Host]
		if h.err != nil {
			e.Skip(entry.Host, h.problem())
		}
		if errors.Is(h.err, errNoAddress) {
			// The list is probably about to name a replacement, which only a poll can find.
			listing.Renew = nil
		}
		if !h.isAnswer() && len(h.addrs) == 0 {
			listing.Unresolved[entry.serverName()] = true
		}
		listing.TTL = shorter(listing.TTL, h.expires.Sub(now))
		listing.Members = append(listing.Members, entry.serversAt(h.addrs)...)
		if len(listing.Members) > model.MaxMembers {
			return model.Listing{}, errTooManyEntries
		}
	}
	listing.Vanished = hasOnlyValidEntries && len(listing.Members) == 0 && len(listing.Unresolved) == 0
	listing.Skipped = e.Skipped
	return listing, nil
}

// serverName returns the name of the entry, or else that of its host.
func (e Entry) serverName() string { return cmp.Or(e.Name, strings.TrimSuffix(e.Host, ".")) }

// serversAt returns a server like the entry at each address.
func (e Entry) serversAt(addrs []netip.Addr) (all []model.DynamicServer) {
	m := e.DynamicServer
	m.Name = e.serverName()
	for _, ip := range addrs {
		m.Addr = netip.AddrPortFrom(ip, e.Addr.Port())
		all = append(all, m)
	}
	return all
}

// shorter limits keep, for which zero is no limit, to a time to live.
func shorter(keep, ttl time.Duration) time.Duration {
	if keep > 0 && keep < ttl {
		return keep
	}
	return max(ttl, time.Nanosecond)
}

// findAll returns what is known about each host name of a list, after asking for those that are due.
func (n Names) findAll(ctx context.Context, list []Entry, now time.Time) (map[string]host, error) {
	var names []string
	for _, entry := range list {
		if entry.Host != "" {
			names = append(names, entry.Host)
		}
	}
	if len(names) > 0 && ctx.Value(noLookups{}) != nil {
		return nil, errors.New("host names are not resolved in a simulation; in a test, set the servers with t:source")
	}
	slices.Sort(names)
	names = slices.Compact(names)
	n.refresh(ctx, n.due(names, now), now)
	hosts := knownHosts.get(n, names)
	if len(hosts) < len(names) {
		return nil, fmt.Errorf("%d of %d host names were resolved in time; %w", len(hosts), len(names), model.ErrShort)
	}
	return hosts, nil
}

// due returns the names to ask for. New ones come first and failed ones last, so that a few silent names cannot
// use up the time of the others in every run.
func (n Names) due(names []string, now time.Time) []string {
	var unknown, expired, failed []string
	hosts := knownHosts.get(n, names)
	for _, name := range names {
		h, isKnown := hosts[name]
		isFresh := isKnown && !n.areTargets && now.Before(h.expires)
		if isFresh {
			continue
		}
		switch {
		case !isKnown:
			unknown = append(unknown, name)
		case h.err != nil:
			failed = append(failed, name)
		default:
			expired = append(expired, name)
		}
	}
	return slices.Concat(unknown, expired, failed)
}

// refresh looks names up, and remembers the results. It ends before the deadline of ctx, so that the caller can
// still deliver its list, and gives no name more than half of the time.
func (n Names) refresh(ctx context.Context, names []string, now time.Time) {
	limit := defaultResolveTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline) * 4 / 5
	}
	end := time.Now().Add(limit)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	// A socket can notice the deadline before the context does.
	isOver := func() bool { return ctx.Err() != nil || !time.Now().Before(end) }
	var lookups errgroup.Group
	lookups.SetLimit(lookupsAtOnce)
	for _, name := range names {
		if isOver() {
			break
		}
		lookups.Go(func() error {
			limited, cancel := context.WithTimeout(ctx, limit/2)
			defer cancel()
			addrs, ttl, err := n.lookup(limited, name)
			wasCutShort := err != nil && isOver()
			if !wasCutShort {
				knownHosts.put(n, name, host{addrs: addrs, expires: now.Add(ttl), err: err})
			}
			return nil
		})
	}
	lookups.Wait()
}
