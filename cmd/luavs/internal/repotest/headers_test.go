package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// A reader takes the header of an if or a switch for a question, and overlooks a change of state in it.
func TestNoHeaderHidesASideEffect(t *testing.T) {
	positions := token.NewFileSet()
	for _, path := range goFiles(t) {
		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if hidesSideEffect(headerStatement(node)) {
				t.Errorf("%s: put the statement of this header on a line of its own", positions.Position(node.Pos()))
			}
		}
	}
}

// goFiles returns the paths of the project's Go files, including tests.
func goFiles(t *testing.T) []string {
	t.Helper()
	var paths []string
	for folder := range mayImport {
		err := filepath.WalkDir(filepath.Join("../../../..", folder), func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".go") && !strings.Contains(path, "/testdata/") {
				paths = append(paths, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

// headerStatement returns the statement before the semicolon of an if or a switch, or nil if there is none.
func headerStatement(node ast.Node) ast.Stmt {
	switch node := node.(type) {
	case *ast.IfStmt:
		return node.Init
	case *ast.SwitchStmt:
		return node.Init
	}
	return nil
}

// hidesSideEffect accepts only Go's idioms: a declaration of variables, and a call whose last result is err or ok.
func hidesSideEffect(statement ast.Stmt) bool {
	if statement == nil {
		return false
	}
	assignment, ok := statement.(*ast.AssignStmt)
	if !ok {
		return true
	}
	if assignment.Tok == token.DEFINE {
		return false
	}
	last, ok := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	if !ok || len(assignment.Rhs) > 1 {
		return true
	}
	return last.Name != "err" && last.Name != "ok"
}
