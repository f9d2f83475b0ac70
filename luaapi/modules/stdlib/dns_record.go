package stdlib

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/dns"
	"luavs/luaapi/bind/object"
)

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
