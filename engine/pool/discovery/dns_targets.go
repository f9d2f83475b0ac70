package discovery

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/internal/dns"
)

// resolveTargets returns the servers that SRV records name. An address with several priorities gets the lowest.
func resolveTargets(ctx context.Context, answer dns.Answer, names Names) (model.Listing, error) {
	entries := Entries{List: targetEntries(targets(answer)), Names: names}
	listing, err := entries.resolve(ctx)
	listing.Members = firstAtEachAddr(listing.Members)

	// The SRV records expire too, so only a new poll can renew the list.
	listing.Renew = nil
	return listing, err
}

// targetEntries converts sorted SRV records. Each priority after the lowest gets the tag tier, counted from 1.
func targetEntries(records []dns.Record) []Entry {
	var entries []Entry
	var tags model.Tags
	tier := 0
	for i, srv := range records {
		if i > 0 && srv.Priority != records[i-1].Priority {
			tier++
			// A number is always a valid tag.
			tags, _ = model.NewTags(map[string]any{"tier": tier})
		}
		// A weight of 0 means "no preference" here, but "no connections" in IPVS.
		weight := max(1, int(srv.Weight))
		entry := Entry{Host: string(srv.Host), DynamicServer: model.DynamicServer{Weight: weight, Tags: tags}}
		entry.SetPort(srv.Port)
		entries = append(entries, entry)
	}
	return entries
}

// firstAtEachAddr deletes the servers that have the address of an earlier one.
func firstAtEachAddr(servers []model.DynamicServer) []model.DynamicServer {
	seen := map[netip.AddrPort]bool{}
	return slices.DeleteFunc(servers, func(m model.DynamicServer) bool {
		isRepeated := seen[m.Addr]
		seen[m.Addr] = true
		return isRepeated
	})
}

// targets returns SRV records by priority, in an order that does not depend on that of the answer. It leaves out
// those that say that the service is not available.
func targets(answer dns.Answer) []dns.Record {
	const notAvailable = "."
	var records []dns.Record
	for _, srv := range answer.Records {
		if srv.Host != notAvailable {
			records = append(records, srv)
		}
	}
	slices.SortFunc(records, func(a, b dns.Record) int {
		return cmp.Or(
			cmp.Compare(a.Priority, b.Priority),
			cmp.Compare(a.Host, b.Host),
			cmp.Compare(a.Port, b.Port),
			cmp.Compare(b.Weight, a.Weight),
		)
	})
	return records
}
