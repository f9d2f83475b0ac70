package callback

import (
	"maps"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/store/identity"
)

// A Handler is a function that runs when something happens. A reload does not run it again, so its work stays undone
// if it has failed.
type Handler struct {
	Name     string            // as [Env.LogResult] gets it
	Trigger  string            // what runs it, without a line number
	Func     *lua.LFunction    // nil for a notifier
	CodeHash identity.CodeHash // of Func, when it was registered

	// Of is the declaration to which Trigger refers, or nil.
	Of *identity.Declaration
}

// declarationsOf describes handlers for [identity.Match].
func declarationsOf(handlers []Handler) (all []*identity.Declaration) {
	for _, h := range handlers {
		all = append(all, &identity.Declaration{Family: familyOf(h), CodeHash: h.CodeHash})
	}
	return all
}

// familyOf returns what a handler must keep to keep its error, which concerns one text and one trigger.
func familyOf(h Handler) string {
	family := h.Trigger
	if h.Func != nil {
		family = HashOfCode(h.Func) + h.Trigger
	}
	if h.Of != nil {
		family += " of " + h.Of.Key()
	}
	return family
}

// Inherit takes over the errors of the handlers that the previous version of the policy had too. One whose code has
// changed starts without an error.
func (l *ErrorLog) Inherit(previous *ErrorLog, before, now []Handler) {
	previous.mu.Lock()
	last := maps.Clone(previous.last)
	previous.mu.Unlock()

	for i, predecessor := range identity.Match(declarationsOf(before), declarationsOf(now)) {
		if predecessor == identity.None {
			continue
		}
		if f, hasFailed := last[before[predecessor].Name]; hasFailed {
			f.isInherited = true
			l.record(now[i].Name, f)
		}
	}
}
