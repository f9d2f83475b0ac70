package keepalived

import (
	"fmt"
	"net/netip"

	"luavs/luaapi/importer/emit"
)

func isThreshold(e *entry) result {
	if e.value(1) == "0" {
		return leftOut("0 disables the threshold")
	}
	return isNumber(1, maxNumber)(e)
}

func (c *converter) realServerRules() map[string]rule {
	return with(timings(1), map[string]rule{
		"weight": isNumber(0, maxNumber), "lvs_method": isForwarding, "uthreshold": isThreshold, "lthreshold": isThreshold,
		"inhibit_on_failure": isTruth, "notify_up": c.isScript, "notify_down": c.isScript, "virtualhost": isText,
		"smtp_alert": mailedByNotifier, "snmp_name": passedOver("LuaVS has no SNMP"),
	})
}

// A server is a real server that keepalived takes, or the reason why it does not.
type server struct{ address, why string }

// realServers returns the real servers of a virtual server by their blocks.
func realServers(e *entry) map[*entry]server {
	servers, seen := map[*entry]server{}, map[string]int{}
	var family netip.Addr // valid if it has one
	if e.value(1) != "group" && e.value(1) != "fwmark" {
		_, family, _ = endpoint(e.value(1), e.value(2))
	}
	for _, inner := range e.inner {
		if !inner.isBlock {
			continue
		}
		text, addr, ok := endpoint(inner.value(1), inner.value(2))
		switch line := seen[text]; {
		case !ok:
			servers[inner] = server{why: "it expects an IP address and a port, separated by a space"}
		case family.IsValid() && addr.Is4() != family.Is4() && !isTunnel(e, inner):
			servers[inner] = server{why: "the virtual server has a different address family, which only TUN allows"}
		case line > 0:
			servers[inner] = server{why: fmt.Sprintf("line %d already declares it", line)}
		default:
			seen[text] = inner.at.Line
			servers[inner] = server{address: text}
		}
	}
	return servers
}

// isTunnel reports whether a real server gets its packets through a tunnel, which can have another
// address family.
func isTunnel(vs, rs *entry) bool {
	for _, block := range []*entry{rs, vs} {
		rules := map[string]rule{"lvs_method": isForwarding, "lb_kind": isForwarding}
		if set := settled(block.inner, convert(block.inner, rules))["lb_kind"]; set != nil {
			return set.value(1) == "TUN"
		}
	}
	return false
}

// realServer writes a real server, or why keepalived has none.
func (c *converter) realServer(e *entry, it server) {
	if it.why != "" {
		c.p.Note(e.at, emit.Changed, "%s: keepalived ignores it, because %s", e.text, it.why)
		return
	}
	head := "real_server " + emit.Quote(it.address) + " {"
	if len(e.inner) == 0 {
		c.p.Entry(head+"}", e.comment)
		return
	}
	c.p.Open(head, e.comment)
	c.writeInner(e, c.realServerRules())
	c.p.Close("")
}

// writeInner writes the lines and the inner blocks of a real server or a checker.
func (c *converter) writeInner(e *entry, rules map[string]rule) {
	results := convert(e.inner, rules)
	for _, inner := range e.inner {
		if inner.isBlock {
			c.checker(inner)
		} else {
			write(c.p, inner, results[inner])
		}
	}
}
