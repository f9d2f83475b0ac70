package policy

import (
	"fmt"
	"reflect"
	"slices"

	"luavs/checks/httpcheck"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/policy/lint"
)

// inspectObjects adds hints for the wrong use of objects in all files, and returns what their code may do to servers.
func (h *hintList) inspectObjects() (traits model.CodeTraits) {
	for _, chunk := range *h.files {
		// A file without functions has run completely, and may be a very long list.
		if len(chunk.Proto().FunctionPrototypes) == 0 {
			continue
		}
		report := lint.Inspect(chunk.Tree())
		traits.AddsServers = traits.AddsServers || report.MayAddServers
		traits.SetsWeights = traits.SetsWeights || report.MaySetWeights
		traits.AssignsWeights = traits.AssignsWeights || report.MayAssignWeights

		hintAt := func(uses []lint.Use, text func(lint.Use) string) {
			for _, use := range uses {
				h.add(host.Position{File: chunk.Name(), Line: use.Line}, text(use))
			}
		}
		hintAt(report.Fields, unknownFieldHint)
		hintAt(report.SnapshotKeys, snapshotKeyHint)
		hintAt(report.MemberKeys, memberKeyHint)
		hintAt(report.QuorumConditions, quorumConditionHint)
		for _, path := range report.JSONPaths {
			h.add(host.Position{File: chunk.Name(), Line: path.Line}, jsonPathHint(path.Text))
		}
	}
	return traits
}

func unknownFieldHint(use lint.Use) string {
	names := namesOfClass(use.Class)
	if slices.Contains(names, use.Field) {
		return ""
	}
	return fmt.Sprintf("this %s has no field %q%s, so the line raises an error when it runs",
		use.Class, use.Field, args.Hint(use.Field, names))
}

func snapshotKeyHint(use lint.Use) string {
	field := "addr"
	if use.Class == lint.Service {
		field = "name"
	}
	return fmt.Sprintf("each call of a policy function gets a new object for this %s, "+
		"so as a key it matches nothing from before; use its %s", use.Class, field)
}

func memberKeyHint(lint.Use) string {
	return "each read of members makes new objects, so as a key this one matches no other; use its addr"
}

func quorumConditionHint(lint.Use) string {
	return `quorum is "gained" or "lost", and Lua counts both as true; ` +
		"use has_quorum, or write quorum ~= nil to ask whether the policy reports one"
}

// jsonPathHint returns a hint for a malformed path of res:json, or "". It is no error, because the method json may be
// that of another object.
func jsonPathHint(path string) string {
	_, err := httpcheck.ParseJSONPath(path)
	if err == nil {
		return ""
	}
	return "the method json of a response raises an error for the malformed " + err.Error()
}

// namesOfClass returns the fields and methods of a class.
func namesOfClass(class lint.Class) (names []string) {
	switch class {
	case lint.Service:
		names = virtualServerTemplate.Names()
	case lint.Server:
		names = realServerTemplate.Names()
	case lint.Event:
		names = eventTemplate.Names()
	case lint.Stats:
		for field := range reflect.TypeFor[ipvs.Stats]().Fields() {
			names = append(names, object.Snake(field.Name))
		}
	}
	slices.Sort(names)
	return names
}
