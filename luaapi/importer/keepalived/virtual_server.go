package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

var schedulers = []string{
	"rr", "wrr", "lc", "wlc", "lblc", "lblcr", "sh", "mh", "dh",
	"fo", "ovf", "sed", "nq", "twos",
}

func isScheduler(e *entry) result {
	if !slices.Contains(schedulers, e.value(1)) {
		return leftOut("keepalived does not know this scheduler; it uses wlc unless another line sets one")
	}
	return isText(e)
}

func isForwarding(e *entry) result {
	switch e.value(1) {
	case "NAT", "DR", "TUN":
		return result{code: e.name() + " " + emit.Quote(strings.Join(e.words[1:], " "))}
	case "FNAT":
		return impossible("FNAT exists only in DPVS, not in Linux IPVS")
	}
	return result{note: "keepalived does not know this method, and uses NAT unless another line sets one", level: emit.Changed}
}

func isProtocol(e *entry) result {
	switch protocol := strings.ToUpper(e.value(1)); protocol {
	case "TCP", "UDP", "SCTP":
		return e.reads(2, "protocol "+emit.Quote(protocol))
	}
	return leftOut("keepalived does not know this protocol")
}

func isPersistence(e *entry) result {
	if len(e.words) == 1 {
		return result{code: "persistence_timeout (360)"}
	}
	if strings.Trim(e.value(1), "0") == "" {
		return leftOut("0 disables persistence")
	}
	return isNumber(1, 86400*31)(e)
}

func isEndpoint(e *entry) result {
	text, _, ok := endpoint(e.value(1), e.value(2))
	if !ok {
		return leftOut("keepalived cannot read this address")
	}
	return e.reads(3, e.name()+" "+emit.Quote(text))
}

func (c *converter) virtualServerRules() map[string]rule {
	return with(timings(1), map[string]rule{
		"ip_family": isText, "lb_algo": isScheduler, "lvs_sched": isScheduler, "lb_kind": isForwarding, "lvs_method": isForwarding,
		"protocol": isProtocol, "persistence_timeout": isPersistence, "persistence_engine": isText, "persistence_granularity": isText,
		"ops": isFlag, "sh-port": isFlag, "sh-fallback": isFlag, "mh-port": isFlag, "mh-fallback": isFlag,
		"flag-1": isFlag, "flag-2": isFlag, "flag-3": isFlag, "hashed": passedOver("keepalived ignores it"),
		"alpha": isFlag, "omega": isFlag, "inhibit_on_failure": isFlag, "virtualhost": isText,
		"quorum": isNumber(1, maxNumber), "hysteresis": isNumber(0, maxNumber),
		"quorum_up": c.isScript, "quorum_down": c.isScript, "weight": isNumber(1, maxNumber),
		"sorry_server": isEndpoint, "sorry_server_inhibit": isFlag, "sorry_server_lvs_method": isForwarding,
		"ha_suspend": isFlag,
		"smtp_alert": mailedByNotifier, "snmp_name": passedOver("LuaVS has no SNMP"),
	})
}

// where returns what stands behind virtual_server in the policy, or why keepalived has no such virtual
// server.
func (c *converter) where(e *entry) (text, why string) {
	switch e.value(1) {
	case "group":
		for _, g := range c.blocks["virtual_server_group"] {
			if g.value(1) == e.value(2) {
				c.group(g)
				return "group " + e.value(2), ""
			}
		}
		if c.isPartial { // the file that could not be read may define it
			return "group " + e.value(2), ""
		}
		return "", "there is no virtual_server_group " + e.value(2)
	case "fwmark":
		n, err := strconv.ParseUint(e.value(2), 10, 32)
		if err != nil {
			return "", "keepalived expects a number"
		}
		return fmt.Sprintf("fwmark %d", n), ""
	}
	text, _, ok := endpoint(e.value(1), e.value(2))
	if !ok {
		return "", "keepalived cannot read this address: it expects an IP address and a port, separated by a space"
	}
	return text, ""
}

// isForAllPorts reports whether a virtual server is known to have an address with port 0 or without a port.
func (c *converter) isForAllPorts(e *entry) bool {
	if e.value(1) == "group" && c.groups[e.value(2)] == nil {
		return false
	}
	return slices.ContainsFunc(c.ports(e), func(port string) bool { return strings.TrimLeft(port, "0") == "" })
}

// hasAddress reports whether a virtual server has not only firewall marks.
func (c *converter) hasAddress(e *entry) bool { return len(c.ports(e)) > 0 }

// ports returns the port of each address of a virtual server. It is empty for an address without one.
func (c *converter) ports(e *entry) (all []string) {
	switch e.value(1) {
	case "fwmark":
		return nil
	case "group":
		group := c.groups[e.value(2)]
		if group == nil { // it is in a file that could not be read
			return []string{""}
		}
		for _, line := range group.inner {
			if len(line.words) > 0 && line.words[0] != "fwmark" && groupLine(line).code != "" {
				all = append(all, line.value(1))
			}
		}
		return all
	}
	return []string{e.value(2)}
}

func (c *converter) virtualServer(e *entry) {
	where, why := c.where(e)
	servers := realServers(e)
	hasServers := slices.ContainsFunc(slices.Collect(maps.Values(servers)), func(it server) bool { return it.why == "" })
	if why == "" && !hasServers && !e.isUndecided() {
		why = "it has no real servers"
	}
	if why != "" {
		c.p.Note(e.at, emit.Changed, "%s: keepalived ignores this virtual server, because %s", e.text, why)
		return
	}
	results := convert(e.inner, c.virtualServerRules())
	v := settled(e.inner, results)
	if !e.isUndecided() { // otherwise, servers may be missing from the sum of the weights
		c.limitQuorum(v, results, servers)
	}
	schedulerFlags(e.inner, results)
	if set := v["ha_suspend"]; set != nil {
		results[set] = c.suspension(e, results[set])
	}
	if set := v["sorry_server"]; set != nil && c.movesToVIP(e, v) {
		results[set] = result{code: results[set].code, note: sorryAtVIP, level: emit.Changed}
	}
	c.p.Open("virtual_server "+emit.Quote(where)+" {", e.comment)
	if len(e.words) > 3 {
		c.p.Note(e.at, emit.Explained, "%s: keepalived ignores everything after the port", e.text)
	}
	if c.hasAddress(e) {
		c.complete(e, v, results)
	}
	c.noteInhibited(e, c.scheduling(e, v, results))
	for _, inner := range e.inner {
		if inner.isBlock {
			c.realServer(inner, servers[inner])
		} else {
			write(c.p, inner, results[inner])
		}
		if inner == v["lb_algo"] && lacksDefaultFlag(inner.value(1), v, results) {
			c.p.Entry("scheduler_flags = {}", "as in keepalived; without this line, LuaVS sets "+inner.value(1)+"-fallback")
		}
	}
	c.p.Close("")
}

// lacksDefaultFlag reports whether keepalived sets no flag for a scheduler to which LuaVS would then add one.
func lacksDefaultFlag(scheduler string, v map[string]*entry, results map[*entry]result) bool {
	isSet := func(flag string) bool { return results[v[flag]].code != "" }
	flags := []string{"sh-port", "sh-fallback", "mh-port", "mh-fallback", "flag-1", "flag-2", "flag-3"}
	return hasNamedFlags(scheduler) && !slices.ContainsFunc(flags, isSet)
}

// hasNamedFlags reports whether a scheduler has the flags "fallback" and "port".
func hasNamedFlags(scheduler string) bool { return scheduler == "sh" || scheduler == "mh" }

const sorryAtVIP = "the kernel drops what other machines send to a loopback address, so LuaVS sends these clients to the VIP " +
	"with this port; let the sorry server listen there"

// movesToVIP reports whether the sorry server of a virtual server with the settings v gets another address in the table.
func (c *converter) movesToVIP(vs *entry, v map[string]*entry) bool {
	sorry, method := v["sorry_server"], cmp.Or(v["sorry_server_lvs_method"], v["lb_kind"])
	_, addr, _ := endpoint(sorry.value(1), sorry.value(2))
	differs := func(port string) bool { return !slices.Contains([]string{"", "0", port}, sorry.value(2)) }
	hasOwnPort := slices.ContainsFunc(c.ports(vs), differs)
	isNAT := method == nil || method.value(1) == "NAT"
	return addr.IsLoopback() && hasOwnPort && isNAT
}

// suspension returns what becomes of ha_suspend in a virtual server.
func (c *converter) suspension(vs *entry, made result) result {
	switch {
	case !c.hasAddress(vs):
		return leftOut("keepalived ignores it for a firewall mark")
	case slices.ContainsFunc(vs.inner, func(rs *entry) bool { return sectionOf(rs).has("MISC_CHECK") }):
		made.note, made.level = "LuaVS also runs the program of a MISC_CHECK on a director without the address; make sure that it does no harm there", emit.Impossible
	}
	return made
}

// settled returns the entries that have code, by their words.
func settled(entries []*entry, results map[*entry]result) map[string]*entry {
	holds := map[string]*entry{}
	for _, e := range entries {
		if results[e].code != "" {
			holds[e.meaning()] = e
		}
	}
	return holds
}

// complete adds what keepalived sets by itself for a virtual server with an address.
func (c *converter) complete(e *entry, v map[string]*entry, results map[*entry]result) {
	protocol := "UDP"
	if set := v["protocol"]; set != nil {
		protocol = strings.ToUpper(set.value(1))
	} else {
		c.p.Note(e.at, emit.Changed, "%s: it has no protocol line, so keepalived uses UDP", e.text)
		c.p.Entry(`protocol "UDP"`, "")
	}
	if set := v["ops"]; set != nil && protocol != "UDP" {
		results[set] = leftOut("keepalived supports it only for UDP")
	}
	if c.isForAllPorts(e) && v["persistence_timeout"] == nil && v["persistence_granularity"] == nil {
		c.p.Note(e.at, emit.Changed, "%s: without a port, keepalived makes it persistent", e.text)
		c.p.Entry("persistence_timeout (360)", "")
	}
}

// limitQuorum lowers the quorum and the hysteresis as keepalived does.
func (c *converter) limitQuorum(v map[string]*entry, results map[*entry]result, servers map[*entry]server) {
	number := func(e *entry, otherwise uint64) uint64 {
		if e == nil {
			return otherwise
		}
		n, _ := strconv.ParseUint(e.value(1), 10, 64)
		return n
	}
	weight, sum := number(v["weight"], 1), uint64(0)
	for e, it := range servers {
		if it.why == "" {
			rules := map[string]rule{"weight": isNumber(0, maxNumber)}
			sum += number(settled(e.inner, convert(e.inner, rules))["weight"], weight)
		}
	}
	quorum := number(v["quorum"], 1)
	if set := v["quorum"]; set != nil && quorum > max(sum, 1) {
		quorum = max(sum, 1)
		results[set] = result{code: fmt.Sprintf("quorum (%d)", quorum), note: fmt.Sprintf("the weights of all servers add up to %d, so keepalived lowers the quorum to that", sum)}
	}
	set := v["hysteresis"]
	if set == nil {
		return
	}
	given := number(set, 0)
	hysteresis := min(given, quorum-1)
	made := result{note: "keepalived keeps it below the quorum"}
	if quorum+hysteresis > max(sum, quorum) {
		hysteresis = 0
		made = result{note: "the weights of all servers add up to less than quorum plus hysteresis, so keepalived never uses them; LuaVS does", level: emit.Changed}
	}
	if hysteresis != given {
		made.code = fmt.Sprintf("hysteresis (%d)", hysteresis)
		results[set] = made
	}
}

// schedulerFlags leaves out the flags that keepalived ignores: those of another scheduler than the one that
// stands above them.
func schedulerFlags(entries []*entry, results map[*entry]result) {
	scheduler := ""
	for _, e := range entries {
		isLeftOut := results[e].note != "" && results[e].code == ""
		if isLeftOut || len(e.words) == 0 {
			continue
		}
		word := e.words[0]
		of, _, _ := strings.Cut(word, "-")
		switch {
		case word == "lb_algo" || word == "lvs_sched":
			scheduler = e.value(1)
		case hasNamedFlags(of) && of != scheduler:
			results[e] = leftOut("keepalived accepts it only after lb_algo %s", of)
		case word == "flag-1" && hasNamedFlags(scheduler):
			results[e] = result{code: scheduler + "_fallback"}
		case word == "flag-2" && hasNamedFlags(scheduler):
			results[e] = result{code: scheduler + "_port"}
		}
	}
}
