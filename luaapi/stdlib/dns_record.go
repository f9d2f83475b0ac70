package stdlib

import (
	"cmp"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"golang.org/x/net/dns/dnsmessage"

	"luavs/luaapi/object"
)

// dnsRecords returns records for Lua: strings, and tables with fields. SRV and MX records
// are in the order in which to try them.
func dnsRecords(all []dnsmessage.Resource) (records []any) {
	turns := make([]rankedRecord, len(all))
	for i, r := range all {
		turns[i] = rank(r.Body)
	}
	slices.SortStableFunc(turns, func(a, b rankedRecord) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(a.wait, b.wait))
	})
	for _, t := range turns {
		records = append(records, dnsRecord(t.body))
	}
	return records
}

// A rankedRecord is a record with its place in the order in which to try them.
type rankedRecord struct {
	priority uint16
	wait     float64 // among those of its priority
	body     dnsmessage.ResourceBody
}

// rank gives a record its place. Within a priority, the order is random; SRV
// records come first in proportion to their weights (RFC 2782).
func rank(body dnsmessage.ResourceBody) rankedRecord {
	switch r := body.(type) {
	case *dnsmessage.SRVResource:
		return rankedRecord{r.Priority, rand.ExpFloat64() / max(float64(r.Weight), 0.01), body}
	case *dnsmessage.MXResource:
		return rankedRecord{r.Pref, rand.Float64(), body}
	}
	return rankedRecord{body: body}
}

// dnsRecord returns one record for Lua.
func dnsRecord(body dnsmessage.ResourceBody) any {
	switch r := body.(type) {
	case *dnsmessage.AResource:
		return netip.AddrFrom4(r.A).String()
	case *dnsmessage.AAAAResource:
		return netip.AddrFrom16(r.AAAA).Unmap().String()
	case *dnsmessage.TXTResource:
		return strings.Join(r.TXT, "")
	case *dnsmessage.PTRResource:
		return withoutRootDot(r.PTR)
	case *dnsmessage.CNAMEResource:
		return withoutRootDot(r.CNAME)
	case *dnsmessage.NSResource:
		return withoutRootDot(r.NS)
	case *dnsmessage.MXResource:
		return map[string]any{"host": withoutRootDot(r.MX), "preference": int(r.Pref)}
	case *dnsmessage.SRVResource:
		return map[string]any{"host": withoutRootDot(r.Target), "port": int(r.Port), "priority": int(r.Priority), "weight": int(r.Weight)}
	case *dnsmessage.SOAResource:
		return soaRecord(r.NS.String(), r.MBox.String(), r)
	}
	return ""
}

// soaRecord returns an SOA record for Lua, with the numbers of r.
func soaRecord(primary, mailbox string, r *dnsmessage.SOAResource) map[string]any {
	return map[string]any{
		"host": strings.TrimSuffix(primary, "."), "mailbox": strings.TrimSuffix(mailbox, "."), "serial": int64(r.Serial),
		"refresh": int64(r.Refresh), "retry": int64(r.Retry), "expire": int64(r.Expire), "minimum": int64(r.MinTTL),
	}
}

// withoutRootDot returns a name without its final dot.
func withoutRootDot(name dnsmessage.Name) string { return strings.TrimSuffix(name.String(), ".") }

// recordTable returns a Lua list of records.
func recordTable(L *lua.LState, records []any) *lua.LTable {
	codec := codecOf(L)
	return object.List(L, records, func(r any) lua.LValue { return codec.luaValue(L, r) })
}
