package repotest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/checks/check"
	"luavs/docs"
	"luavs/engine/model"
)

const problemsPage = "reference/problems.md"

// cells returns the rows of a table in problems.md, without its heading.
func cells(t *testing.T, table string) (all [][]string) {
	for line := range strings.Lines(docs.Snippet(t, problemsPage, table)) {
		if row := strings.Split(strings.TrimSpace(line), "|"); len(row) > 2 {
			all = append(all, row[1:len(row)-1])
		}
	}
	return all[2:]
}

func TestTheManualHasEachKindOfProblem(t *testing.T) {
	var documented, want []string
	for _, row := range cells(t, "kinds") {
		documented = append(documented, strings.Join(strings.Fields(strings.Join(row[:4], " ")), " "))
	}
	for _, kind := range model.ProblemKinds() {
		row := "`" + string(kind.Name) + "` " + string(kind.Severity)
		if kind.After > 0 {
			row += " " + check.ShortDuration(kind.After)
		}
		if kind.FollowsIsolation {
			row += " yes"
		}
		want = append(want, row)
	}
	if diff := cmp.Diff(want, documented); diff != "" {
		t.Errorf("docs/%s (-code +manual):\n%s", problemsPage, diff)
	}
}

func TestEachWarningIsAProblemOrSaysWhyNot(t *testing.T) {
	explained := []string{"clients are affected"} // each finding
	for _, row := range append(cells(t, "kinds"), cells(t, "other-warnings")...) {
		for _, found := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[len(row)-1], -1) {
			explained = append(explained, found[1])
		}
	}
	for _, text := range append(messages(t, "Warn", "Error", "NewRecord"), policyMessages(t)...) {
		if !slices.ContainsFunc(explained, func(start string) bool { return strings.HasPrefix(text, start) }) {
			t.Errorf("make the warning %q a kind of problem, or say in docs/%s why it is none", text, problemsPage)
		}
	}
}
