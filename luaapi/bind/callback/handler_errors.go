package callback

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/engine/store/identity"
)

// Neither a reload nor a restart repeats past events, so the error of a handler outlasts both, unless its code has changed.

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

// maxSavedErrors limits the saved errors of one policy.
const maxSavedErrors = 100

// A savedError is the last error of a handler. Other releases read it, so fields are never renamed.
type savedError struct {
	// Name and CodeHash are as in [Handler]. Family is a hash of its code and trigger.
	Name     string            `json:"name"`
	CodeHash identity.CodeHash `json:"sketch"`
	Family   string            `json:"family"`

	Text    string   `json:"text"`
	Servers []string `json:"servers,omitempty"`
}

// SavedErrors is where one policy keeps the errors of its handlers.
type SavedErrors struct {
	Records store.Records
	Policy  string

	// Handlers returns the handlers of the policy. Any goroutine may call it.
	Handlers func() []Handler
}

func savedFamilyOf(h Handler) string {
	sum := sha256.Sum256([]byte(familyOf(h)))
	return hex.EncodeToString(sum[:])
}

// Restore takes over the errors that the previous process has saved. A handler whose code has changed starts without an
// error.
func (l *ErrorLog) Restore(from SavedErrors) {
	// A missing or damaged record only means that the problems are resolved.
	var all []savedError
	_ = json.Unmarshal(from.Records.RecallOne(from.Policy), &all)
	if len(all) == 0 {
		return
	}

	families := map[string][]Handler{}
	for _, h := range from.Handlers() {
		family := savedFamilyOf(h)
		families[family] = append(families[family], h)
	}
	for _, saved := range all {
		family := families[saved.Family]
		at := slices.IndexFunc(family, func(h Handler) bool { return h.Name == saved.Name })
		if at < 0 {
			// An edit has moved the handler to another line.
			at = slices.IndexFunc(family, func(h Handler) bool { return h.CodeHash == saved.CodeHash })
		}
		if at >= 0 {
			l.record(family[at].Name, failure{text: saved.Text, problem: problem.FunctionFailed, isInherited: true, servers: saved.Servers})
		}
	}
}

// KeepSaving saves the errors of the handlers now, and after each change until [ErrorLog.StopSaving].
func (l *ErrorLog) KeepSaving(to SavedErrors) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.saveTo = &to
	l.saved = l.errorsToSave()
	l.writeSaved()
}

// StopSaving leaves the record to the next version of the policy.
func (l *ErrorLog) StopSaving() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.saveTo = nil
}

// saveIfChanged writes nothing for the errors of other functions, such as jobs. The caller holds mu.
func (l *ErrorLog) saveIfChanged() {
	if l.saveTo == nil {
		return
	}
	if all := l.errorsToSave(); !reflect.DeepEqual(all, l.saved) {
		l.saved = all
		l.writeSaved()
	}
}

func (l *ErrorLog) errorsToSave() (all []savedError) {
	if len(l.last) == 0 {
		return nil
	}
	for _, h := range l.saveTo.Handlers() {
		f := l.last[h.Name]
		if f.problem == problem.FunctionFailed {
			all = append(all, savedError{Name: h.Name, CodeHash: h.CodeHash, Family: savedFamilyOf(h), Text: f.text, Servers: f.servers})
		}
	}
	slices.SortFunc(all, func(a, b savedError) int { return strings.Compare(a.Name+a.Family, b.Name+b.Family) })
	return all[:min(len(all), maxSavedErrors)]
}

func (l *ErrorLog) writeSaved() {
	var record any
	if len(l.saved) > 0 {
		record = l.saved
	}
	l.saveTo.Records.Save(l.saveTo.Policy, record)
}
