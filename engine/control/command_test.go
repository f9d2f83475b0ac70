package control

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// The tests in this file read constants from the source code, so that they also cover verbs, events and states that
// are added later.

// constants returns the declaration of each constant at the top level of a Go file.
func constants(t *testing.T, path string) (specs []*ast.ValueSpec) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	must(t, err)

	for _, decl := range file.Decls {
		group, ok := decl.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, spec := range group.Specs {
			specs = append(specs, spec.(*ast.ValueSpec))
		}
	}
	if len(specs) == 0 {
		t.Fatalf("%s has no constants", path)
	}
	return specs
}

// stringConstants returns the values of the string constants of a type that a Go file declares. The type "" stands for
// those that have none.
func stringConstants(t *testing.T, path, ofType string) (values []string) {
	t.Helper()
	for _, spec := range constants(t, path) {
		var typeName string
		if spec.Type != nil {
			typeName = types.ExprString(spec.Type)
		}
		if len(spec.Values) != 1 || typeName != ofType {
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

// loadFarmWithDrainedServer activates a farm, adds a server to it and drains that server. It returns the server's
// address. Every verb but force applies to it: only an added one can be removed, and only a drained one resumed.
func loadFarmWithDrainedServer(t *testing.T, e *Engine) string {
	t.Helper()
	config := farm(passes)
	config.Services[0].Join = func(m model.DynamicServer) (model.Server, error) {
		return model.Server{Name: m.Addr.String(), Destination: ipvs.Destination{Addr: m.Addr, Weight: 1}}, nil
	}
	mustLoad(t, e, config)

	server := ipvstest.RIP(9).String()
	mustCommand(t, e, request.Command{Do: request.DoAdd, Server: server})
	mustCommand(t, e, request.Command{Do: request.DoDrain, Server: server})
	return server
}

// A verb names what an operator's command does, such as "drain".
func TestEachVerbIsAcceptedAndRecorded(t *testing.T) {
	const sender = "maria"
	for _, name := range stringConstants(t, "request/verb.go", "") {
		if name == request.DoYield {
			continue // This verb applies to a VIP, and not to a server.
		}
		t.Run(name, func(t *testing.T) {
			withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
				server := loadFarmWithDrainedServer(t, e)
				command := request.Command{Do: name, Server: server}.From(sender)
				if name == request.DoWeight {
					command.Weight = new(7)
				}
				if name == request.DoForce {
					mustCommand(t, e, request.Command{Do: request.DoResume, Server: server})
					command.For = "1h"
				}
				if (operator.Command{Submission: command}).IsForWholeService() {
					command.Server, command.Service = "", ipvstest.VIP(1).String()
					mustCommand(t, e, request.Command{Do: request.DoClose, Service: command.Service})
				}

				mustSubmit(t, e, command)

				var kinds []history.Kind
				for _, entry := range e.History().Find(history.Query{}).Entries {
					if entry.By == sender {
						kinds = append(kinds, entry.Kind)
					}
				}
				want := history.Kind(name)
				if !slices.Contains(kinds, want) {
					t.Errorf("the operator's entries in the event history are %q, want %q among them", kinds, want)
				}
				expectKnownKind(t, name)
			})
		})
	}
}

// expectKnownKind expects that the event history can describe an entry whose kind has this name.
func expectKnownKind(t *testing.T, name string) {
	t.Helper()
	if !history.Kind(name).IsKnown() {
		t.Errorf("%q has no row in the table of engine/model/history/kind.go", name)
	}
}

func TestTheEventHistoryKnowsEachOfItsOwnKinds(t *testing.T) {
	for _, name := range stringConstants(t, "../model/history/kind.go", "Kind") {
		expectKnownKind(t, name)
	}
}

func TestTheEventHistoryKnowsEachEventThatItRecords(t *testing.T) {
	notRecorded := []model.EventKind{
		model.EventStop,        // The program that runs the engine sends this event, so the engine never sees it.
		model.EventQuorumFound, // A quorum that was there from the start is no news.
		model.EventResolved,    // The history records the end of a problem as "cleared".
	}

	for _, name := range stringConstants(t, "../model/event.go", "EventKind") {
		if !slices.Contains(notRecorded, model.EventKind(name)) {
			expectKnownKind(t, name)
		}
	}
}

func TestTheEventHistoryKnowsEachStateByANameOfItsOwn(t *testing.T) {
	// The constants of this file are the states, which are numbered from 0.
	states := constants(t, "../model/health_state.go")

	seen := map[string]bool{}
	for number, constant := range states {
		name := model.State(number).String()

		if seen[name] {
			t.Errorf("%v is printed as %q, want a name that no other state has", constant.Names, name)
		}
		seen[name] = true
		expectKnownKind(t, name)
	}
}

func TestARefusedRemovalChangesNoVirtualServer(t *testing.T) {
	// The virtual servers of one policy are visited in their order, but policies in any order.
	for name, test := range map[string]struct {
		addedTo     string
		isOnePolicy bool
	}{
		"added to the first virtual server":  {"web", true},
		"added to the second virtual server": {"shop", true},
		"added to the first policy":          {"web", false},
		"added to the second policy":         {"shop", false},
	} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			web, shop := webAndShop()
			service := &map[string]config.Config{"web": web, "shop": shop}[test.addedTo].Services[0]
			service.Servers = service.Servers[1:]
			policies := []config.Config{web, shop}
			if test.isOnePolicy {
				web.Services = append(web.Services, shop.Services...)
				policies = []config.Config{web}
			}
			mustLoad(t, e, policies...)
			addr := ipvstest.RIP(1).String()
			mustCommand(t, e, request.Command{Do: request.DoAdd, Service: test.addedTo, Server: addr})
			advance(time.Second)
			before := kernel.String()

			_, err := e.Command(t.Context(), request.Command{Do: request.DoRemove, Server: addr}.From("ann"))
			advance(time.Minute)

			if !strings.Contains(errorText(err), "is declared in the policy file") || kernel.String() != before {
				t.Errorf("%s: want a refusal and no change, but got %v and the table\n%v", name, err, kernel)
			}
		})
	}
}
