package stdlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/dns"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// The module dns looks names up, and returns SRV and MX records in the order in which to try them.

const maxName = 255 // bytes of a name (RFC 1035, 2.3.4)

// A dnsQuestion has the arguments of dns.lookup.
type dnsQuestion struct {
	name, kind string
	server     netip.AddrPort // zero for the machine's name servers
	timeout    time.Duration
}

// newDNS returns the module dns.
func newDNS(h *host.Host, L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"lookup": func(L *lua.LState) int {
			h.RequireActive(L, "dns.lookup")
			q := readQuestion(L, "dns.lookup")
			var found dnsAnswer
			var err error
			vm.Wait(L, func(ctx context.Context) {
				err = h.Limits.Sockets.Use(func() (err error) { found, err = lookUp(ctx, h.Mocks, q); return err })
			})
			if err != nil {
				return host.ReturnError(L, err)
			}
			L.Push(recordTable(L, found.records))
			L.Push(lua.LNumber(found.ttl.Seconds()))
			return 2
		},
	})
}

// readQuestion reads the arguments of dns.lookup.
func readQuestion(L *lua.LState, what string) dnsQuestion {
	f := args.Optional(L, 2, what)
	q := dnsQuestion{
		name:    object.ArgText(L, 1, what),
		kind:    f.Enum("type", "A", "A", "AAAA", "SRV", "TXT", "PTR", "MX", "NS", "CNAME", "SOA"),
		server:  settings.ReadNameServer(f, "server"),
		timeout: readTimeout(f),
	}
	if _, err := netip.ParseAddr(q.name); q.kind == "PTR" && err != nil {
		f.Mistake("", `argument 1: want an address for type "PTR", got %q`, q.name)
	}
	if len(q.name) > maxName {
		f.Mistake("", "argument 1: a name has at most %d bytes, got %d", maxName, len(q.name))
	}
	f.Raise()
	return q
}

// A dnsAnswer is the result of a lookup.
type dnsAnswer struct {
	records []any // strings, and tables with fields
	ttl     time.Duration
}

// ask looks the name up. Its error has one line.
func (q dnsQuestion) ask(ctx context.Context) (dnsAnswer, error) {
	host.SetProgress(ctx, func() string { return "no answer about " + q.name })
	ctx, cancel := context.WithTimeout(ctx, q.timeout)
	defer cancel()
	if !q.server.IsValid() {
		if known, err := q.localAnswer(); err != nil || len(known) > 0 {
			return dnsAnswer{records: known}, err
		}
	}
	if _, err := dns.NewName(q.queryName()); err != nil {
		return dnsAnswer{}, &host.Failure{Cause: check.Status, Reason: q.name + " is not a domain name: " + err.Error()}
	}
	resolver, err := q.resolver()
	if err != nil {
		return dnsAnswer{}, &host.Failure{Cause: check.Local, Reason: err.Error()}
	}
	found, err := resolver.Find(ctx, q.queryName(), dns.TypeOf(q.kind))
	if err != nil {
		return dnsAnswer{}, q.failure(err)
	}
	if len(found.Records) == 0 {
		return dnsAnswer{}, q.noRecords()
	}
	return dnsAnswer{dnsRecords(found.Records), found.TTL}, nil
}

func (q dnsQuestion) noRecords() error {
	return &host.Failure{Cause: check.Status, Reason: fmt.Sprintf("%s has no %s records", q.name, q.kind)}
}

// resolver returns a resolver for the given server, or for the machine's. It always uses
// the machine's search domains.
func (q dnsQuestion) resolver() (dns.Resolver, error) {
	r, err := dns.System()
	if q.server.IsValid() {
		r.Servers, err = []netip.AddrPort{q.server}, nil
	}
	return r, err
}

// queryName returns the name to look up; for PTR, that of the address.
func (q dnsQuestion) queryName() string {
	if ip, err := netip.ParseAddr(q.name); err == nil && q.kind == "PTR" {
		return dns.Reverse(ip)
	}
	return q.name
}

// localAnswer returns what needs no name server: an IP for itself, and names in
// /etc/hosts.
func (q dnsQuestion) localAnswer() (records []any, err error) {
	ip, wrong := netip.ParseAddr(q.name)
	all := []netip.Addr{ip}
	switch {
	case q.kind == "PTR":
		names, err := dns.HostNames(ip)
		for _, name := range names {
			records = append(records, name)
		}
		return records, err
	case q.kind != "A" && q.kind != "AAAA":
		return nil, nil
	case wrong != nil:
		all, err = dns.Hosts(q.name)
	}
	for _, ip := range all {
		if ip.Is4() == (q.kind == "A") {
			records = append(records, ip.String())
		}
	}
	return records, err
}

// failure returns the reason and the cause of a failed lookup.
func (q dnsQuestion) failure(err error) error {
	if errors.Is(err, dns.ErrSilent) {
		return &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no answer about %s within %v", q.name, q.timeout)}
	}
	cause, reason := check.Protocol, err.Error()
	var e *net.OpError
	if errors.As(err, &e) {
		cause, reason = check.Blame(err)
	}
	return &host.Failure{Cause: cause, Reason: textfmt.OneLine(q.name + ": " + reason)}
}

// dnsRecords returns records for Lua: strings, and tables with fields. SRV and MX records
// are in the order in which to try them.
func dnsRecords(all []dns.Record) (records []any) {
	turns := make([]rankedRecord, len(all))
	for i, r := range all {
		turns[i] = rank(r)
	}
	slices.SortStableFunc(turns, func(a, b rankedRecord) int {
		return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.wait, b.wait))
	})
	for _, t := range turns {
		records = append(records, dnsRecord(t.Record))
	}
	return records
}

// A rankedRecord is a record with its place in the order in which to try them.
type rankedRecord struct {
	dns.Record
	wait float64 // among those of its priority
}

// rank gives a record its place. Within a priority, the order is random; SRV
// records come first in proportion to their weights (RFC 2782).
func rank(r dns.Record) rankedRecord {
	switch r.Type {
	case dns.SRV:
		return rankedRecord{r, rand.ExpFloat64() / max(float64(r.Weight), 0.01)}
	case dns.MX:
		return rankedRecord{r, rand.Float64()}
	}
	return rankedRecord{Record: r}
}

// dnsRecord returns one record for Lua.
func dnsRecord(r dns.Record) any {
	host := withoutRootDot(r.Host)
	switch r.Type {
	case dns.A, dns.AAAA:
		return r.Addr.Unmap().String()
	case dns.TXT:
		return r.Text
	case dns.MX:
		return map[string]any{"host": host, "preference": int(r.Priority)}
	case dns.SRV:
		return map[string]any{"host": host, "port": int(r.Port), "priority": int(r.Priority), "weight": int(r.Weight)}
	case dns.SOA:
		return map[string]any{
			"host": host, "mailbox": withoutRootDot(r.Mailbox), "serial": int64(r.Serial),
			"refresh": int64(r.Refresh), "retry": int64(r.Retry), "expire": int64(r.Expire), "minimum": int64(r.Minimum),
		}
	}
	return host
}

// withoutRootDot returns a name without its final dot.
func withoutRootDot(name dns.Name) string { return strings.TrimSuffix(string(name), ".") }

// recordTable returns a Lua list of records.
func recordTable(L *lua.LState, records []any) *lua.LTable {
	codec := codecOf(L)
	return object.List(L, records, func(r any) lua.LValue { return codec.luaValue(L, r) })
}
