package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// messages returns the messages that the source code logs with these methods of slog: the literal at
// the start of each.
func messages(t *testing.T, methods ...string) (all []string) {
	t.Helper()
	for _, dir := range []string{"../../..", "../../../../internal", "../../../../luaapi", "../../../../engine", "../../../../checks", "../../../../ipvs/plan", "../../../../ipvs/proxy", "../../../../ipvs/sorrypage"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/testdata/") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if text := message(n, methods); text != "" {
					all = append(all, text)
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// message returns the literal at the start of a logged message, or an empty string if the node is not
// a call of one of the methods.
func message(n ast.Node, methods []string) string {
	call, ok := n.(*ast.CallExpr)
	if !ok || len(call.Args) == 0 {
		return ""
	}
	f, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains(methods, f.Sel.Name) {
		return ""
	}
	first := call.Args[0]
	if slices.Contains([]string{"Log", "NewRecord"}, f.Sel.Name) && len(call.Args) > 2 {
		first = call.Args[2] // after two that say when and how much it matters
	}
	for {
		switch e := first.(type) {
		case *ast.BinaryExpr:
			first = e.X
			continue
		case *ast.BasicLit:
			text, _ := strconv.Unquote(e.Value)
			return text
		}
		return ""
	}
}

// policyMessages returns the warnings and errors that the built-in policies log.
func policyMessages(t *testing.T) (all []string) {
	t.Helper()
	files, err := filepath.Glob("../../../../luaapi/lib/policy/*.lua")
	if err != nil {
		t.Fatal(err)
	}
	call := regexp.MustCompile(`log\.(?:warn|error)\("([^"]+)"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range call.FindAllStringSubmatch(string(text), -1) {
			all = append(all, found[1])
		}
	}
	return all
}

// rows returns the messages in the first column of the log tables in log-messages.md.
func rows(t *testing.T) (all []string) {
	t.Helper()
	tables := doctest.Snippet(t, "how-to/troubleshooting.md", "log-messages")
	for line := range strings.Lines(tables) {
		first, _, _ := strings.Cut(strings.TrimPrefix(line, "|"), "|")
		for _, found := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(first, -1) {
			all = append(all, strings.TrimSuffix(found[1], " ..."))
		}
	}
	return all
}

// TestLogTable checks that the tables in log-messages.md and problems.md have each warning and error, and no message
// that does not exist.
func TestLogTable(t *testing.T) {
	table := append(rows(t), problemMessages(t)...)
	warnings := append(messages(t, "Warn", "Error", "NewRecord"), policyMessages(t)...)
	for _, text := range warnings {
		if !slices.ContainsFunc(table, func(row string) bool { return strings.HasPrefix(text, row) }) {
			t.Errorf("the table of log lines in docs/how-to/troubleshooting.md lacks %q", text)
		}
	}
	if len(warnings) < 25 {
		t.Errorf("only %d warnings: %q", len(warnings), warnings)
	}
	all := append(messages(t, "Info", "Debug", "Log"), warnings...)
	for _, row := range table {
		if row != "in" && !slices.ContainsFunc(all, func(text string) bool {
			return strings.HasPrefix(text, row) || strings.HasPrefix(row, strings.TrimSpace(text)+" ")
		}) {
			t.Errorf("docs/how-to/troubleshooting.md or problems.md has %q, which nothing logs", row)
		}
	}
}
