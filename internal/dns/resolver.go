package dns

import (
	"context"
	"net/netip"
	"time"

	miekg "github.com/miekg/dns"
)

// A Resolver asks name servers.
type Resolver struct {
	Servers []netip.AddrPort // tried in this order; at least one
	Search  []string         // domains in which [Resolver.Find] searches names; not the root
	Dots    int              // names with fewer dots are searched in Search first

	// Whole is for answers that must have all records. Some servers send a part over UDP and do not say so;
	// an answer that may be one is requested again over TCP, and is an error if it is cut there too.
	Whole bool

	// Settled, if it is not nil, keeps a spare server from overruling a slow one.
	Settled *Settled
}

// An Answer is the result of a lookup.
type Answer struct {
	Records []Record      // of the requested type; none if the name does not exist
	TTL     time.Duration // the shortest time to live of Records and of the CNAME records that lead to them
}

// Lookup returns the records of a complete name. It asks each server up to twice, and
// ends with ctx, which should have a deadline. The error names the server that was
// asked last; it wraps [ErrSilent] if that did not respond.
func (r Resolver) Lookup(ctx context.Context, name Name, kind Type) (Answer, error) {
	q := NewQuery(name, kind)
	ask := func(ctx context.Context, to netip.AddrPort) ([]Record, error) { return r.askServer(ctx, to, q) }
	got := exchange(ctx, r.Servers, ask)
	if r.Settled != nil && len(r.Servers) > 1 {
		got = r.Settled.review(question{r.Servers[0], name, kind}, got, ask)
	}
	a := Answer{}
	for i, record := range got.records {
		if i == 0 || record.TTL < a.TTL {
			a.TTL = record.TTL
		}
		if record.Type == kind {
			a.Records = append(a.Records, record)
		}
	}
	return a, got.err
}

// Find returns the records of a name as people write it. Without a last dot it is also
// searched in the domains of Search (resolv.conf(5)). The first name with records of
// the type counts; if there is none, so does the first error.
func (r Resolver) Find(ctx context.Context, text string, kind Type) (a Answer, err error) {
	for _, full := range r.candidates(text) {
		name, wrong := NewName(full)
		if wrong == nil {
			a, wrong = r.Lookup(ctx, name, kind)
		}
		if wrong == nil && len(a.Records) > 0 {
			return a, nil
		}
		if err == nil {
			err = wrong
		}
		if ctx.Err() != nil {
			break
		}
	}
	return Answer{}, err
}

// candidates returns the complete names that text may mean, in the order to try them.
func (r Resolver) candidates(text string) []string {
	config := miekg.ClientConfig{Search: r.Search, Ndots: r.Dots}
	return config.NameList(text)
}
