package discovery

import (
	"context"
	"fmt"
	"net/netip"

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
