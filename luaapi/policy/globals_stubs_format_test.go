package policy_test

import (
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The stubs describe the Lua API to editors, in comments such as "---@param name string" (the LuaCATS format). A
// language server silently ignores errors in these annotations, so the tests in this file look for them.

// annotationPrefix begins each annotation.
const annotationPrefix = "---@"

// annotationSyntax has the tags that the stubs may use, and the syntax of the text after each.
var annotationSyntax = map[string]*regexp.Regexp{
	"meta":     regexp.MustCompile(`^$`),
	"class":    regexp.MustCompile(`^[a-z][\w.]*(: [\w., ]+)?$`),
	"alias":    regexp.MustCompile(`^luavs\.\w+ \S.*$`),
	"field":    regexp.MustCompile(`^(\w+|\[\w+\])\?? \S.*$`),
	"param":    regexp.MustCompile(`^(\w+\??|\.\.\.) \S.*$`),
	"return":   regexp.MustCompile(`^\S.*$`),
	"overload": regexp.MustCompile(`^fun\(.*\): \S+$`),
	"generic":  regexp.MustCompile(`^[A-Z](: \w+)?$`),
}

// stubLines yields the position, as "file:line", and the text of each line of all stubs.
func stubLines(t *testing.T) iter.Seq2[string, string] {
	files := stubFiles(t)
	return func(yield func(position, line string) bool) {
		for name, text := range files {
			for i, line := range strings.Split(string(text), "\n") {
				if !yield(fmt.Sprintf("%s:%d", name, i+1), line) {
					return
				}
			}
		}
	}
}

func TestEachStubIsMarkedAsADefinitionFile(t *testing.T) {
	for name, text := range stubFiles(t) {
		if !strings.HasPrefix(string(text), "---@meta\n") {
			t.Errorf("%s does not begin with ---@meta", name)
		}
	}
}

func TestEachAnnotationOfTheStubsIsWellFormed(t *testing.T) {
	for position, line := range stubLines(t) {
		annotation, isAnnotation := strings.CutPrefix(line, annotationPrefix)
		if !isAnnotation {
			continue
		}

		tag, rest, _ := strings.Cut(annotation, " ")
		pattern, isKnown := annotationSyntax[tag]
		if !isKnown {
			t.Errorf("%s: unknown tag %q", position, tag)
			continue
		}
		if !pattern.MatchString(rest) {
			t.Errorf("%s: got %q after the tag %s, want a match for %s", position, rest, tag, pattern)
		}
	}
}

func TestEachFunctionOfTheStubsHasTheParametersThatItsAnnotationsDescribe(t *testing.T) {
	parameterList := regexp.MustCompile(`\((.*)\)`)
	var described []string
	for position, line := range stubLines(t) {
		if rest, ok := strings.CutPrefix(line, "---@param "); ok {
			name, _, _ := strings.Cut(rest, " ")
			described = append(described, strings.TrimSuffix(name, "?"))
		}
		if !strings.HasPrefix(line, "function ") {
			continue
		}

		got := parameterList.FindStringSubmatch(line)[1]
		want := strings.Join(described, ", ")
		if got != want {
			t.Errorf("%s: the function has the parameters (%s), want (%s)", position, got, want)
		}
		described = nil
	}
}

func TestEachTypeThatTheStubsUseIsDeclared(t *testing.T) {
	files := stubFiles(t)
	text := stubText(t) + string(files["keepalived.d.lua"]) + string(files["test.d.lua"])
	declared := capturedNames(`(?m)^---@(?:class|alias) (luavs\.\w+)`, text)
	typeName := regexp.MustCompile(`luavs\.[A-Za-z]\w*`)

	for position, line := range stubLines(t) {
		if !strings.HasPrefix(line, annotationPrefix) {
			continue
		}
		for _, name := range typeName.FindAllString(line, -1) {
			if !slices.Contains(declared, name) {
				t.Errorf("%s: the type %s is not declared", position, name)
			}
		}
	}
}
