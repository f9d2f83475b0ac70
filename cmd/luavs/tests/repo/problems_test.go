package repo

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/doctest"
	"luavs/internal/textfmt"
)

const problemsPage = "reference/problems.md"

// cells returns the rows of a table in problems.md, without its heading.
func cells(t *testing.T, table string) (all [][]string) {
	for line := range strings.Lines(doctest.Snippet(t, problemsPage, table)) {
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
	for _, kind := range problem.Kinds() {
		row := "`" + string(kind.Name) + "` " + string(kind.Severity)
		if kind.After > 0 {
			row += " " + textfmt.ShortDuration(kind.After)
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

// otherWarnings are the beginnings of log messages that are no problem, because a problem is a state that
// lasts and that an operator can end.
var otherWarnings = []string{
	// LuaVS has already repaired it, or continues as well in another way.
	"service was changed outside LuaVS",
	"state file was changed outside LuaVS",
	"connection to etcd failed",
	"etcd was restored",
	"process stalled or clock changed",
	"cannot watch",
	"last good version of a policy was saved with another key",
	"state file could be written by other users",
	"replaced policy is still running",

	// It happens once, and leaves no state that could end.
	"event dropped",
	"unfinished work was interrupted",
	"log lines dropped",
	"log reader is too slow",
	"program failed",
	"output of a program was truncated",
	"killed the processes that a program left running",
	"notification rejected",
	"order given without etcd is dropped",
	"order of another director does not fit",
	"cannot notify the service manager",
	"not handing over",
	"the installed version does not serve clients",
	"cannot take over the state of the old daemon",

	// It may be intended.
	"virtual address is only simulated",
	"no server has the canary tag",
	"drain may never finish",
	"resumed server stays out of rotation",
	"ignoring a weight from an old version of the policy",
	"an unprivileged process holds the luavs lock",
	"director left",
	"ignoring an argument",
	"refusing an invalid call",
	"event is waiting for an earlier handler",
	"start handler has not run",

	// The daemon is exiting.
	"scripts or checks did not stop in time",
	"stopped before the state file was complete",
}

// problemMessages returns the beginnings of log messages in the last column of the table of problems.
func problemMessages(t *testing.T) (all []string) {
	for _, row := range cells(t, "kinds") {
		for _, found := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[len(row)-1], -1) {
			all = append(all, found[1])
		}
	}
	return all
}

func TestEachWarningIsAProblemOrSaysWhyNot(t *testing.T) {
	explained := []string{"clients are affected", "problem found"} // each finding, and each other kind
	explained = append(explained, otherWarnings...)
	explained = append(explained, problemMessages(t)...)
	for _, text := range append(messages(t, "Warn", "Error", "NewRecord"), policyMessages(t)...) {
		if !slices.ContainsFunc(explained, func(start string) bool { return strings.HasPrefix(text, start) }) {
			t.Errorf("make the warning %q a kind of problem in docs/%s, or say in otherWarnings why it is none", text, problemsPage)
		}
	}
}
