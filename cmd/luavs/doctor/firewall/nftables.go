package firewall

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"sync"
)

// An nftObject is a chain, set or rule; see libnftables-json(5).
type nftObject struct {
	Family, Table, Name, Chain, Policy string
	Hook                               Hook
	Handle, Prio                       int
	Type, Dev                          nftValue
	Elem                               json.RawMessage
	Expr                               []map[string]json.RawMessage
}

type nftName struct {
	table table
	name  string
}

func (o *nftObject) sibling(name string) nftName {
	return nftName{table{program: "nft", family: o.Family, name: o.Table}, name}
}

// asSet returns a named set in the form of a literal one, whose elements are alternatives.
func (o *nftObject) asSet() nftValue {
	elements := decodeOrNil[nftValue](o.Elem)
	if elements == nil {
		return nftValue{}
	}
	return nftValue{object: &nftCompound{Set: *elements}}
}

type nftParser struct {
	chains map[nftName]*Chain

	// sets decodes the elements of each set at its first use, because a large one may occur in no comparison.
	sets map[nftName]func() nftValue
}

// parseNftables parses what nft --json list ruleset prints.
func parseNftables(text []byte) (Ruleset, error) {
	var listing struct {
		Nftables []struct{ Chain, Set, Rule *nftObject }
	}
	if err := json.Unmarshal(text, &listing); err != nil {
		return nil, fmt.Errorf("parsing the output of nft: %w", err)
	}
	p := nftParser{chains: map[nftName]*Chain{}, sets: map[nftName]func() nftValue{}}
	var hooked Ruleset
	for _, item := range listing.Nftables {
		switch {
		case item.Set != nil:
			p.sets[item.Set.sibling("@"+item.Set.Name)] = sync.OnceValue(item.Set.asSet)
		case item.Chain != nil:
			c := p.addChain(item.Chain)
			if c.hook != "" {
				hooked = append(hooked, c)
			}
		}
	}
	for _, item := range listing.Nftables {
		if item.Rule != nil {
			p.addRule(item.Rule)
		}
	}
	return hooked, nil
}

func (p nftParser) addChain(o *nftObject) *Chain {
	id := o.sibling(o.Name)
	c := &Chain{table: id.table, name: o.Name, hook: o.Hook, priority: o.Prio, nat: o.Type.text() == "nat"}
	if o.Policy == "drop" {
		c.policy = &Rule{Text: fmt.Sprintf("the policy of nft chain %s %s %s", o.Family, o.Table, o.Name), Action: Drop}
	}
	if o.Hook == Ingress { // it sees only the packets of its devices
		elsewhere := condition{negated: true}
		if devices, ok := o.Dev.flatten(); ok {
			elsewhere.field, elsewhere.values = inInterface, devices
		}
		c.rules = []*Rule{{Action: accept, conditions: []condition{elsewhere}}}
	}
	p.chains[id] = c
	return c
}

var nftActions = map[string]Action{
	"accept": accept, "return": leave, "drop": Drop, "reject": Drop, "jump": jump, "goto": goTo,
	"dnat": DNAT, "redirect": DNAT, "snat": SNAT, "masquerade": SNAT,
}

func (p nftParser) addRule(o *nftObject) {
	c := p.chains[o.sibling(o.Chain)]
	if c == nil {
		return
	}
	r := &Rule{Text: fmt.Sprintf("nft rule %s %s %s handle %d", o.Family, o.Table, o.Chain, o.Handle)}
	listed := nftRule{rule: r}
	for _, statement := range o.Expr {
		for kind, body := range statement {
			switch kind {
			case "counter", "log":
			case "limit", "quota", "meter", "set", "ct count":
				r.conditions = append(r.conditions, condition{})
			case "match":
				r.conditions = append(r.conditions, p.match(o, body)...)
			case "mangle":
				r.marks = append(r.marks, parseMangle(body)...)
			case "notrack": // a verdict may follow
				listed.entries = append(listed.entries, &Rule{Text: r.Text, Action: untrack, conditions: r.conditions})
			case "vmap":
				listed.entries = append(listed.entries, p.expandMap(o, r, body)...)
			case "xt":
				listed.hasExtension = true
				r.parseExtension(body)
			default:
				p.setVerdict(o, r, kind, body)
			}
		}
	}
	c.rules = append(c.rules, listed.entries...)
	c.rules = append(c.rules, r)
	c.listed = append(c.listed, listed)
}

func (p nftParser) setVerdict(o *nftObject, r *Rule, kind string, body json.RawMessage) {
	action, known := nftActions[kind]
	if action == jump || action == goTo {
		var to struct{ Target string }
		err := json.Unmarshal(body, &to)
		r.target = p.chains[o.sibling(to.Target)]
		known = err == nil && r.target != nil
	}
	if action == DNAT {
		var to struct {
			Addr netip.Addr
			Port uint16
		}
		if json.Unmarshal(body, &to) == nil { // a range or a map stays unknown
			r.newAddress, r.newPort = to.Addr, to.Port
		}
	}
	if !known || r.Action == opaque || bytes.Contains(body, []byte(`"map"`)) {
		action = opaque
	}
	r.Action = action
}

// parseExtension parses a match or target of iptables, of which nft lists at most the name. A match makes the rule
// opaque: it may select by port, and so apply to every client.
func (r *Rule) parseExtension(body json.RawMessage) {
	var extension struct{ Name string }
	_ = json.Unmarshal(body, &extension) // it is opaque then
	if iptablesTargets[extension.Name] == Drop && r.Action != opaque {
		r.Action = Drop
	} else {
		r.Action = opaque
	}
}

// expandMap returns a rule for each entry of a verdict map.
func (p nftParser) expandMap(o *nftObject, r *Rule, body json.RawMessage) (all []*Rule) {
	var m struct {
		Key  nftOperand
		Data struct{ Set [][2]json.RawMessage }
	}
	unknown := []*Rule{{Text: r.Text, Action: opaque, conditions: r.conditions}}
	if json.Unmarshal(body, &m) != nil {
		return unknown
	}
	for _, entry := range m.Data.Set {
		key, verdict := decodeOrNil[nftValue](entry[0]), decodeOrNil[map[string]json.RawMessage](entry[1])
		if key == nil || verdict == nil {
			return unknown
		}
		hasKey := nftComparison{Left: m.Key, Op: nftEquals, Right: *key}
		one := &Rule{Text: r.Text, conditions: append(hasKey.conditions(), r.conditions...)}
		for kind, body := range *verdict {
			p.setVerdict(o, one, kind, body)
		}
		all = append(all, one)
	}
	return all
}

func (p nftParser) match(o *nftObject, body json.RawMessage) []condition {
	m := decodeOrNil[nftComparison](body)
	if m == nil {
		return []condition{{}}
	}
	set, isNamed := p.sets[o.sibling(m.Right.text())]
	if isNamed {
		m.Right = set()
	}
	all := m.conditions()
	for i, c := range all {
		all[i].isSet = isNamed || len(c.values) > 1
	}
	return all
}
