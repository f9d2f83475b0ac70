package keepalived

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// routeFields and ruleFields are the fields for the options that have a value.
var (
	routeFields = map[string]string{"via": "via", "gw": "via", "dev": "interface", "oif": "interface", "src": "source", "table": "table", "metric": "metric", "priority": "metric", "preference": "metric"}
	ruleFields  = map[string]string{"from": "from", "to": "to", "iif": "interface", "dev": "interface", "fwmark": "fwmark", "table": "table", "lookup": "table", "priority": "priority", "preference": "priority", "order": "priority"}

	numericFields = []string{"table", "metric", "fwmark", "priority"}
	tableNumbers  = map[string]uint64{"default": 253, "main": 254, "local": 255}
)

func (c *converter) routingFields(in *instance) (f emit.Fields) {
	routes, rules := in.convertEach("virtual_routes", route), in.convertEach("virtual_rules", routingRule)
	if len(routes) > 0 {
		f.Code("routes", routes)
	}
	if len(rules) > 0 {
		f.Code("rules", rules)
	}
	if len(f) > 0 {
		c.p.Needs.Routes()
	}
	return f
}

func (in *instance) convertEach(block string, convert func(*entry) (emit.Fields, error)) (all emit.Fields) {
	for _, e := range in.list(block) {
		item, err := convert(e)
		if err != nil {
			in.decide(e, err.Error())
			continue
		}
		if slices.Contains(e.words, "no_track") {
			in.noteRestored(e)
		}
		all = append(all, item.String())
	}
	return all
}

func route(e *entry) (f emit.Fields, err error) {
	destination := ""
	for i := 0; i < len(e.words) && err == nil; i++ {
		word := e.words[i]
		isNetwork := word == "default" || strings.ContainsAny(word, ".:")
		switch {
		case routeFields[word] != "":
			i++
			err = addOption(&f, routeFields[word], e.value(i))
		case word == "blackhole", word == "onlink":
			f.Code(word, true)
		case word == "to", word == "unicast", word == "no_track":
		case word == "scope" && slices.Contains([]string{"link", "global"}, e.value(i+1)): // it follows from via
			i++
		case destination == "" && word == "default6":
			destination = "::/0"
		case destination == "" && isNetwork:
			destination = word
		default:
			err = fmt.Errorf("vrrp routes do not support %s; remove it, or add the route in a handler", word)
		}
	}
	return append(emit.Texts(destination), f...), err
}

func routingRule(e *entry) (f emit.Fields, err error) {
	for i := 0; i < len(e.words) && err == nil; i++ {
		word := e.words[i]
		isDirection := word == "from" || word == "to"
		switch {
		case isDirection && e.value(i+1) == "all":
			i++
		case ruleFields[word] != "":
			i++
			err = addOption(&f, ruleFields[word], e.value(i))
		case word == "no_track":
		default:
			err = fmt.Errorf("vrrp rules do not support %s; remove it, or add the rule in a handler", word)
		}
	}
	return f, err
}

func addOption(f *emit.Fields, field, value string) error {
	if !slices.Contains(numericFields, field) {
		f.Text(field, value)
		return nil
	}
	n, err := strconv.ParseUint(value, 0, 32)
	if named, ok := tableNumbers[value]; ok && field == "table" {
		n, err = named, nil
	}
	if err != nil {
		return fmt.Errorf("write the %s as a number in place of %q", field, value)
	}
	f.Code(field, n)
	return nil
}

// routedDevices returns the interfaces that keepalived tracks for the routes and rules.
func (in *instance) routedDevices() (all []string) {
	for _, e := range slices.Concat(in.list("virtual_routes"), in.list("virtual_rules")) {
		i := slices.IndexFunc(e.words, func(word string) bool { return word == "dev" || word == "oif" || word == "iif" })
		if i >= 0 && !slices.Contains(e.words, "no_track") {
			all = append(all, e.value(i+1))
		}
	}
	return all
}
