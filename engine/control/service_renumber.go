package control

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/ipvs"
)

// The kernel knows a virtual server by its address, but operators know it by its name. If an edit changes only the
// address, the service is a new one, but it inherits the commands of its predecessor.

// formerKeys has the keys of the virtual servers that a policy no longer declares, by their names.
type formerKeys map[string][]ipvs.ServiceKey

// predecessorOf returns the key that a virtual server had before, if it has kept its name. Several can have one name,
// such as the ports of a site, so the most similar key counts.
func (all formerKeys) predecessorOf(decl *model.Service) (former ipvs.ServiceKey, found bool) {
	candidates := all[decl.Name]
	if len(candidates) == 0 || decl.Spec.IsMonitor() {
		return former, false
	}
	key := decl.Spec.ServiceKey
	return slices.MinFunc(candidates, func(a, b ipvs.ServiceKey) int {
		return cmp.Or(cmp.Compare(differences(a, key), differences(b, key)), strings.Compare(a.String(), b.String()))
	}), true
}

// differences counts the parts in which two keys differ.
func differences(a, b ipvs.ServiceKey) (count int) {
	parts := []bool{a.Protocol != b.Protocol, a.Family != b.Family, a.Addr.Addr() != b.Addr.Addr(), a.Addr.Port() != b.Addr.Port()}
	for _, differs := range parts {
		if differs {
			count++
		}
	}
	return count
}

// inheritCommands gives new services the commands of their predecessors. Whether the edit was made while the daemon ran
// or not, a predecessor has left its state in the registry, and is removed only after the load.
func (l *loop) inheritCommands(added []*service) {
	if len(added) == 0 {
		return
	}
	former := formerKeys{}
	for _, key := range l.shared.unowned()[l.name] {
		saved := l.shared.peek(key)
		if saved != nil && l.services.declared[key] == nil && !key.IsMonitor() {
			former[saved.Name] = append(former[saved.Name], key)
		}
	}
	for _, s := range added {
		key, found := former.predecessorOf(s.decl)
		if !found {
			continue
		}
		commands, _ := l.shared.commands.Open(key, l.shared.peek(key))
		for _, k := range s.commands.Inherit(commands) {
			l.overrides.follow(s, k)
		}
	}
}
