package halib

import (
	"math"
	"net/netip"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

const (
	maxRouting          = 1024  // routes, and rules
	defaultRulePriority = 16384 // between the local and the main table
	defaultRoute        = "default"
)

func readRouting(f *args.Fields, allow host.Permissions) ([]vrrp.Route, []vrrp.Rule) {
	for _, field := range []string{"routes", "rules"} {
		if f.Has(field) && !allow.Routes {
			f.Mistake(field, "changing the host's routing is not allowed here: start luavs with --allow-routes")
		}
	}
	return readTables(f, "routes", `{ "10.2.0.0/24", via = "10.0.0.254" }`, readRoute),
		readTables(f, "rules", `{ from = "10.0.0.1", table = 100 }`, readRule)
}

// readTables reads a field that is a list of tables.
func readTables[T any](f *args.Fields, field, example string, read func(*args.Fields) T) (all []T) {
	list := f.Sub(field)
	if list == nil {
		return nil
	}
	items := list.List()
	if len(items) > maxRouting {
		f.Mistake(field, "want at most %d, got %d", maxRouting, len(items))
		return nil
	}
	for i, item := range items {
		if table := list.Item(i + 1); table != nil {
			all = append(all, read(table))
		} else {
			list.Mistake(strconv.Itoa(i+1), "want a table such as %s, got %s", example, args.Show(item))
		}
	}
	return all
}

func readRoute(f *args.Fields) vrrp.Route {
	r := vrrp.Route{
		Via: readIP(f, "via"), Source: readIP(f, "source"), Interface: readInterface(f, "interface", ""),
		Table: readNumber(f, "table", 0), Metric: uint32(f.Int("metric", 0, 0, math.MaxInt32)), Blackhole: f.Bool("blackhole", false),
		OnLink: f.Bool("onlink", false),
	}
	items := f.List()
	switch {
	case len(items) != 1:
		f.Mistake("", `want one destination first, such as "10.2.0.0/24" or %q`, defaultRoute)
	case items[0] == lua.LString(defaultRoute):
		r.To = everything(r.Via.Is6() || r.Source.Is6())
	default:
		r.To = parseNetwork(f, "1", items[0].String())
	}
	for field, ip := range map[string]netip.Addr{"via": r.Via, "source": r.Source} {
		if ip.IsValid() && r.To.IsValid() && ip.Is6() != r.To.Addr().Is6() {
			f.Mistake(field, "want an address of the family of %v, got %v", r.To, ip)
		}
	}
	if hasWay := f.Has("via") || f.Has("interface"); hasWay == r.Blackhole {
		f.Mistake("", "want via or interface, or else blackhole = true")
	}
	hasGatewayAndLink := f.Has("via") && f.Has("interface")
	if r.OnLink && !hasGatewayAndLink {
		f.Mistake("onlink", "needs via and interface")
	}
	return r
}

func readRule(f *args.Fields) vrrp.Rule {
	r := vrrp.Rule{
		From: readNetwork(f, "from"), To: readNetwork(f, "to"), Interface: readInterface(f, "interface", ""),
		Mark: readNumber(f, "fwmark", 0), Table: readNumber(f, "table", 0), Priority: readNumber(f, "priority", defaultRulePriority),
	}
	if !f.Has("table") {
		f.Mistake("table", "is missing; write the number of the routing table, such as 100")
	}
	is6 := r.From.Addr().Is6() || r.To.Addr().Is6()
	if !r.From.IsValid() {
		r.From = everything(is6)
	}
	if !r.To.IsValid() {
		r.To = everything(is6)
	}
	if r.From.Addr().Is6() != r.To.Addr().Is6() {
		f.Mistake("to", "want a network of the family of %v, got %v", r.From, r.To)
	}
	return r
}

func everything(is6 bool) netip.Prefix {
	if is6 {
		return netip.PrefixFrom(netip.IPv6Unspecified(), 0)
	}
	return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
}

func readNumber(f *args.Fields, field string, otherwise int) uint32 {
	return uint32(f.Int(field, otherwise, 1, math.MaxUint32))
}

func readIP(f *args.Fields, field string) netip.Addr {
	p := readNetwork(f, field)
	if p.IsValid() && !p.IsSingleIP() {
		f.Mistake(field, "want a single address, got %v", p)
	}
	return p.Addr()
}

func readNetwork(f *args.Fields, field string) netip.Prefix {
	if !f.Has(field) {
		return netip.Prefix{}
	}
	return parseNetwork(f, field, f.Value(field).String())
}

func parseNetwork(f *args.Fields, field, text string) netip.Prefix {
	p, err := host.ParseNetwork(text)
	if err != nil {
		f.Mistake(field, "%v", err)
	}
	return p.Masked()
}
