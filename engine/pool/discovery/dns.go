package discovery

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/internal/dns"
	"luavs/ipvs"
)

// DNS lists the addresses in the A or AAAA records of a name, or the targets of its SRV records
// with their ports and weights (RFC 2782). A list is valid for the shortest time to live of its
// records.
type DNS struct {
	// Name is fully qualified. No search domain is added.
	Name string

	// Type is "A", "AAAA" or "SRV".
	Type string

	// Port goes with the addresses of A and AAAA records. Zero stands for the port of the virtual server.
	Port uint16

	// Family is the address family of the targets of SRV records. Zero stands for INET.
	Family ipvs.Family

	// Resolver is the name server. The zero AddrPort selects those in /etc/resolv.conf.
	Resolver netip.AddrPort
}

// String returns the settings as text, such as "web.example.org A port 8080 @192.0.2.53:53".
func (d DNS) String() string {
	text := d.Name + " " + d.Type
	if d.Port > 0 {
		text += fmt.Sprint(" port ", d.Port)
	}
	if d.Family == ipvs.INET6 {
		text += " inet6"
	}
	if d.Resolver.IsValid() {
		text += " @" + d.Resolver.String()
	}
	return text
}

// List implements [model.Source].
func (d DNS) List(ctx context.Context) (model.Listing, error) {
	name, err := dns.NewName(d.Name)
	if err != nil {
		return model.Listing{}, fmt.Errorf("%q is not a domain name: %w", d.Name, err)
	}
	names := Names{Family: d.Family, Resolver: d.Resolver, areTargets: true}
	resolver, err := names.resolver()
	if err != nil {
		return model.Listing{}, err
	}
	answer, err := resolver.Lookup(ctx, name, dns.TypeOf(d.Type))
	if err != nil {
		return model.Listing{}, err
	}
	var listing model.Listing
	if d.Type == "SRV" {
		listing, err = resolveTargets(ctx, answer, names)
	} else {
		entry := Entry{DynamicServer: model.DynamicServer{Weight: 1}}
		entry.SetPort(d.Port)
		listing.Members = entry.serversAt(addresses(answer))
	}
	if len(answer.Records) == 0 {
		listing.WhyEmpty = d.whyEmpty()
	}
	if answer.TTL > 0 || len(answer.Records) > 0 {
		listing.TTL = shorter(listing.TTL, answer.TTL)
	}
	return listing, err
}

// whyEmpty explains an answer without records.
func (d DNS) whyEmpty() string {
	why := fmt.Sprintf("the name %s does not exist in DNS, or has no %s record", d.Name, d.Type)
	if d.Type == "SRV" {
		return why
	}
	return fmt.Sprintf("%s; to use /etc/hosts and search domains, write source.lua { function() return { %q } end }", why, d.entry())
}

// entry returns the name and the port as other sources list them.
func (d DNS) entry() string {
	if d.Port == 0 {
		return d.Name
	}
	return fmt.Sprintf("%s:%d", d.Name, d.Port)
}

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
