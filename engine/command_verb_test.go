package engine

import (
	"go/ast"
	"go/parser"
	"go/token"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// stringConstants returns the values of the string constants that a Go file declares.
func stringConstants(t *testing.T, path string) (values []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
			if text, ok := spec.Values[0].(*ast.BasicLit); ok && text.Kind == token.STRING {
				values = append(values, strings.Trim(text.Value, `"`))
			}
		}
	}
	if len(values) == 0 {
		t.Fatalf("%s has no string constants", path)
	}
	return values
}

func TestEachVerbIsCarriedOutAndRecorded(t *testing.T) {
	for _, do := range stringConstants(t, "command_verb.go") {
		if do == DoYield {
			continue
		}
		synctest.Test(t, func(t *testing.T) {
			e := New(ipvs.NewMemory(), slog.New(slog.DiscardHandler))
			go e.Run(t.Context())
			config := farm(passes)
			config.Services[0].Join = func(m model.Member) (model.Server, error) {
				return model.Server{Name: m.Addr.String(), Destination: tabletest.Dest("9=1")}, nil
			}
			if err := e.Load(t.Context(), config); err != nil {
				t.Fatal(err)
			}
			last := Order{Do: do, By: "the test"}
			if verbOf(do).fields.has(needsWeight) {
				last.Weight = new(7)
			}
			// Each verb applies to a server that was added and is drained.
			for _, o := range []Order{{Do: DoAdd}, {Do: DoDrain}, last} {
				time.Sleep(time.Minute)
				o.Server = tabletest.RIP(9).String()
				if _, err := e.Order(t.Context(), o); err != nil {
					t.Fatal(err)
				}
			}
			entries := e.Journal().Find(journal.Query{}).Entries
			isOfOrder := func(e journal.Entry) bool {
				return e.By == last.By && string(e.Kind) == do && e.Kind.IsKnown()
			}
			if !slices.ContainsFunc(entries, isOfOrder) {
				t.Errorf("%s has no entry of a known kind in the journal: %+v", do, entries)
			}
		})
	}
}

func TestTheJournalKnowsEachKind(t *testing.T) {
	names := stringConstants(t, "journal/kind.go")
	// The event history records EventResolved under another name, as cleared.
	notRecorded := []model.EventKind{model.EventStop, model.EventQuorumFound, model.EventResolved}
	for _, event := range stringConstants(t, "model/event.go") {
		if !slices.Contains(notRecorded, model.EventKind(event)) {
			names = append(names, event)
		}
	}
	for state := health.StateUp; state.String() != health.StateUnknown.String(); state++ {
		names = append(names, state.String())
	}
	for _, name := range names {
		if !journal.Kind(name).IsKnown() {
			t.Errorf("%q has no row in the table of journal/kind.go", name)
		}
	}
}
