package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mayUseTheClock has the functions of tests that may use the real clock, with the reason. None waits for a result:
// each makes something take time, and no test fails if that takes longer.
var mayUseTheClock = map[string]string{
	"checks/httpcheck.TestHTTPTricklingServer":    "a server sends slowly",
	"checks/poller.TestLateAskerExtendsDeadlines": "an asker is late",

	"cmd/luavs/tests/e2e.arrive":                             "clients arrive at random times",
	"cmd/luavs/tests/e2e.pauseBetweenRequests":               "clients leave some of the CPU to the daemon",
	"cmd/luavs/tests/e2e.sendWrongAdverts":                   "a flood has a rate",
	"cmd/luavs/tests/e2e.sendEachTick":                       "generated clients have a rate",
	"cmd/luavs/tests/e2e.sendDatagrams":                      "a client has a rate",
	"cmd/luavs/tests/e2e.sendRequests":                       "a client has a rate",
	"cmd/luavs/tests/e2e.freezeProxy":                        "a proxy is frozen for a measurement",
	"cmd/luavs/tests/e2e.send":                               "the clients of a recipe have a rate",
	"cmd/luavs/tests/e2e.sendClients":                        "the clients that are counted have a rate",
	"cmd/luavs/tests/e2e.expectMove":                         "the requests of a pool have a rate",
	"cmd/luavs/tests/e2e.sendCrowd":                          "the drill's clients have a rate",
	"cmd/luavs/tests/e2e.useConnection":                      "the drill's clients keep a connection open",
	"cmd/luavs/tests/e2e.elapse":                             "the drill's rules are about time, which is virtual in its guest",
	"cmd/luavs/tests/e2e.respond":                            "a server works on a request",
	"cmd/luavs/tests/e2e.workInBursts":                       "other programs load the CPU",
	"cmd/luavs/tests/e2e.watch":                              "chaos has pauses between its events",
	"cmd/luavs/tests/e2e.killAfter":                          "a daemon is killed at a random moment",
	"cmd/luavs/tests/e2e.crashAndRestart":                    "a daemon is away for a moment",
	"cmd/luavs/tests/e2e.split":                              "a split ends at a chosen phase, and has a set time to heal",
	"cmd/luavs/tests/e2e.TestStalledDaemonTakesNoServerDown": "a daemon stalls",
	"cmd/luavs/tests/e2e.TestExtendedKernelRollWithConsul":   "a registry lags",
	"cmd/luavs/tests/e2e.TestKernelDoctorFirewalld":          "under emulation, firewalld needs more than the usual patience",
}

// measures matches the files of benchmarks, whose subject is the real time.
var measures = regexp.MustCompile(`(^|_)(bench|soak)_`)

// A sleep is too short on a slow machine, and so is any limit but the patience that only ends a test that hangs.
// A sleep in a package that also has tests in virtual time is not noticed.
func TestOwnLimitsAndSleepsInRealTimePackagesAreListed(t *testing.T) {
	positions := token.NewFileSet()
	files := map[string][]*ast.File{} // by package
	for _, path := range goFiles(t) {
		if !strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		folder := strings.TrimPrefix(filepath.Dir(path), "../../../../")
		files[folder] = append(files[folder], file)
	}

	unused := maps.Clone(mayUseTheClock)
	for folder, all := range files {
		hasVirtualTime := slices.ContainsFunc(all, importsSynctest)
		for _, file := range all {
			isBenchmark := measures.MatchString(filepath.Base(positions.File(file.Pos()).Name()))
			for _, declaration := range file.Decls {
				name := folder + "." + nameOf(declaration)
				isExempt := isBenchmark || mayUseTheClock[name] != ""
				for node := range ast.Preorder(declaration) {
					if startsTimer(node) || hasOwnLimit(node) {
						delete(unused, name)
					}
					if advice := adviceOnWaiting(node, isExempt, hasVirtualTime); advice != "" {
						t.Errorf("%s: %s; see CONTRIBUTING.md", positions.Position(node.Pos()), advice)
					}
				}
			}
		}
	}
	for name := range unused {
		t.Errorf("%s does not use the clock; remove it from mayUseTheClock", name)
	}
}

// adviceOnWaiting returns what to write instead of a node, or "" if it is right.
func adviceOnWaiting(node ast.Node, isExempt, hasVirtualTime bool) string {
	switch {
	case isDisguisedSleep(node):
		return "write a sleep as time.Sleep"
	case isExempt:
		return ""
	case hasOwnLimit(node):
		return "wait with servertest.Await, which has the usual patience"
	case startsTimer(node) && !hasVirtualTime:
		return "wait for the thing with servertest.Await, or use testing/synctest"
	}
	return ""
}

// importsSynctest is taken for the whole package, because the helpers of a test in virtual time can be in any file.
func importsSynctest(file *ast.File) bool {
	return slices.ContainsFunc(file.Imports, func(i *ast.ImportSpec) bool { return i.Path.Value == `"testing/synctest"` })
}

// nameOf returns the name of a function or method, and "" for any other declaration.
func nameOf(declaration ast.Decl) string {
	if function, ok := declaration.(*ast.FuncDecl); ok {
		return function.Name.Name
	}
	return ""
}

// impatientCall returns the function that a node calls, or "" if it is no call or has the usual patience as its limit.
func impatientCall(node ast.Node) string {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return ""
	}
	if len(call.Args) > 0 && types.ExprString(call.Args[0]) == "servertest.Patience" {
		return ""
	}
	return types.ExprString(call.Fun)
}

func hasOwnLimit(node ast.Node) bool {
	return slices.Contains([]string{"servertest.AwaitWithin", "servertest.Poll"}, impatientCall(node))
}

func startsTimer(node ast.Node) bool {
	return slices.Contains([]string{"time.Sleep", "time.After", "time.Tick", "time.NewTicker", "time.NewTimer"}, impatientCall(node))
}

// isDisguisedSleep reports whether a statement only receives from time.After. The cases of a select are not among the
// statements that it looks at.
func isDisguisedSleep(node ast.Node) bool {
	var statements []ast.Stmt
	switch node := node.(type) {
	case *ast.BlockStmt:
		statements = node.List
	case *ast.CaseClause:
		statements = node.Body
	case *ast.CommClause:
		statements = node.Body
	case *ast.ForStmt:
		statements = []ast.Stmt{node.Post}
	}
	return slices.ContainsFunc(statements, func(statement ast.Stmt) bool {
		expression, ok := statement.(*ast.ExprStmt)
		return ok && strings.HasPrefix(types.ExprString(expression.X), "<-time.After(")
	})
}
