package discovery

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/internal/dns"
	"luavs/ipvs"
)

const (
	// hostsFileTTL is how long an address from /etc/hosts is valid.
	hostsFileTTL = 10 * time.Second

	// failureTTL is how long after a failure a name is looked up again.
	failureTTL = 5 * time.Second

	// maxHostTTL overrules a longer TTL, because a name can move before that ends, as that of a container does.
	maxHostTTL = 10 * time.Second
)

var errNoAddress = errors.New("the name has no address")

// settledAnswers belongs to the process, as knownHosts does.
var settledAnswers dns.Settled

// Names says how host names are resolved.
type Names struct {
	// Family is that of the addresses. Zero stands for INET.
	Family ipvs.Family

	// Resolver is the name server. The zero AddrPort selects /etc/hosts, and then /etc/resolv.conf with its
	// search domains.
	Resolver netip.AddrPort

	// Once is true if no later lookup will correct the result, which therefore must not be that of an earlier one.
	Once bool

	// areTargets is true for the targets of SRV records. They are looked up only in DNS, whenever the records are.
	areTargets bool
}

func (n Names) resolver() (r dns.Resolver, err error) {
	if n.Resolver.IsValid() {
		r.Servers = []netip.AddrPort{n.Resolver}
	} else {
		r, err = dns.System()
	}
	r.Whole = true
	if !n.Once {
		r.Settled = &settledAnswers
	}
	return r, err
}

// lookup returns the addresses of a name, and for how long the result is valid, even if it is an error.
func (n Names) lookup(ctx context.Context, name string) ([]netip.Addr, time.Duration, error) {
	usesHostsFile := !n.Resolver.IsValid() && !n.areTargets
	if !usesHostsFile {
		return n.lookupInDNS(ctx, name)
	}
	addrs, err := dns.Hosts(name)
	if err != nil {
		return nil, failureTTL, err
	}
	wantsIPv6 := n.Family == ipvs.INET6
	addrs = slices.DeleteFunc(addrs, func(ip netip.Addr) bool { return ip.Is6() != wantsIPv6 })
	if len(addrs) == 0 {
		return n.lookupInDNS(ctx, name)
	}
	return distinct(addrs), hostsFileTTL, nil
}

func (n Names) lookupInDNS(ctx context.Context, name string) ([]netip.Addr, time.Duration, error) {
	recordType := "A"
	if n.Family == ipvs.INET6 {
		recordType = "AAAA"
	}
	resolver, err := n.resolver()
	if err != nil {
		return nil, failureTTL, err
	}
	answer, err := resolver.Find(ctx, name, dns.TypeOf(recordType))
	if err != nil {
		return nil, failureTTL, err
	}
	if len(answer.Records) == 0 {
		return nil, failureTTL, fmt.Errorf("%w of type %s", errNoAddress, recordType)
	}
	if n.areTargets {
		// The interval of their source is their limit.
		return addresses(answer), answer.TTL, nil
	}
	return addresses(answer), min(answer.TTL, maxHostTTL), nil
}

// addresses returns the addresses in an answer.
func addresses(a dns.Answer) (all []netip.Addr) {
	for _, r := range a.Records {
		all = append(all, r.Addr)
	}
	return distinct(all)
}

func distinct(addrs []netip.Addr) []netip.Addr {
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}
