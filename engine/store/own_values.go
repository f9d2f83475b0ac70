package store

import (
	"slices"
	"strings"
)

// LuaVS keeps its own records among the values of a policy, where earlier releases and other directors expect them. They
// are hidden from the policy, and have room of their own, so that a policy can clear or fill its store.

// reservedPrefixes begin the names of the records that this package defines.
var reservedPrefixes = []string{AlertPrefix, WindowPrefix, PausePrefix, RosterPrefix}

// A RecordForm recognises the records of one part of LuaVS by their names. It returns the prefix that lists a record, or
// "" for any other name. It must test the whole name, so that a policy can use one that only begins like a record's.
type RecordForm func(name string) (prefix string)

// DeclareRecords says which values are records of higher layers, in place of any earlier declaration. It also applies to
// the values that exist, and changes nothing that is saved or replicated.
func (v *Values) DeclareRecords(forms ...RecordForm) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.recordForms = slices.Clone(forms)
	v.size, v.ownSize = 0, 0
	for name, saved := range v.all {
		*v.totalFor(name) += sizeOf(name, saved)
	}
}

// ownPrefix returns the prefix that lists a record of LuaVS, or "" if the name belongs to the policy. The caller holds mu.
func (v *Values) ownPrefix(name string) string {
	for _, prefix := range reservedPrefixes {
		if strings.HasPrefix(name, prefix) {
			return prefix
		}
	}
	for _, prefixOf := range v.recordForms {
		prefix := prefixOf(name)
		if prefix != "" {
			return prefix
		}
	}
	return ""
}

// VisibleNames is like [Values.Names], but omits the records of LuaVS, so that a policy can clear its store. The Lua
// library, and any copy that a user has made of it, still finds its records by their full prefix.
func (v *Values) VisibleNames(prefix string) []string {
	names := v.Names(prefix)
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.DeleteFunc(names, func(name string) bool { return len(prefix) < len(v.ownPrefix(name)) })
}

// totalFor returns the size to which a value counts. The caller holds mu.
func (v *Values) totalFor(name string) *int {
	if v.ownPrefix(name) != "" {
		return &v.ownSize
	}
	return &v.size
}
