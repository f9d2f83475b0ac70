package engine

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// The tests in this file read constants from the source code, so that they also cover verbs and events that are added
// later.

// stringConstants returns the values of the string constants that a Go file declares.
func stringConstants(t *testing.T, path string) (values []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	must(t, err)

	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 {
			continue
		}
		literal, ok := spec.Values[0].(*ast.BasicLit)
		if ok && literal.Kind == token.STRING {
			values = append(values, strings.Trim(literal.Value, `"`))
		}
	}
	if len(values) == 0 {
		t.Fatalf("%s has no string constants", path)
	}
	return values
}

// A verb names what an operator's command does, such as "drain".
func TestEachVerbIsCarriedOutAndRecorded(t *testing.T) {
	for _, name := range stringConstants(t, "command_verb.go") {
		if name == DoYield {
			continue // This verb applies to a VIP, and not to a server.
		}
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			config := farm(passes)
			config.Services[0].Join = func(m model.Member) (model.Server, error) {
				return model.Server{Name: m.Addr.String(), Destination: tabletest.Dest("9=1")}, nil
			}
			mustLoad(t, e, config)
			tested := Order{Do: name, By: "the test"}
			if verbOf(name).fields.has(needsWeight) {
				tested.Weight = new(7)
			}

			// Only an added server can be removed, and only a drained one resumed, so server 9 is made both first.
			for _, command := range []Order{{Do: DoAdd}, {Do: DoDrain}, tested} {
				time.Sleep(time.Minute)
				command.Server = tabletest.RIP(9).String()
				mustOrder(t, e, command)
			}

			entries := e.Journal().Find(journal.Query{}).Entries
			recordsCommand := func(entry journal.Entry) bool {
				return entry.By == tested.By && string(entry.Kind) == name && entry.Kind.IsKnown()
			}
			if !slices.ContainsFunc(entries, recordsCommand) {
				t.Errorf("%s: the event history is %+v, want an entry of a known kind for the command", name, entries)
			}
		})
	}
}

func TestTheEventHistoryKnowsEachKindOfEventAndEachState(t *testing.T) {
	names := stringConstants(t, "journal/kind.go")

	// The history has no entries with the names of these events. It records EventResolved as "cleared".
	notRecorded := []model.EventKind{model.EventStop, model.EventQuorumFound, model.EventResolved}
	for _, name := range stringConstants(t, "model/event.go") {
		if !slices.Contains(notRecorded, model.EventKind(name)) {
			names = append(names, name)
		}
	}

	// The first number beyond the last state is printed as "unknown", which ends the loop.
	for state := health.StateUp; state.String() != health.StateUnknown.String(); state++ {
		names = append(names, state.String())
	}

	for _, name := range names {
		if !journal.Kind(name).IsKnown() {
			t.Errorf("%q has no row in the table of journal/kind.go", name)
		}
	}
}
