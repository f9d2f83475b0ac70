package reload

import (
	"fmt"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
)

// This file has what tests observe of a testbed.

// These are parts of log lines.
const (
	kernelUpdate = `msg="kernel updated`
	anyError     = "level=ERROR"
)

// table returns the IPVS table, such as "1=5 2=1": the number of each service 10.0.0.N:80, and its server's weight.
func (b *testbed) table() string {
	b.t.Helper()
	table, err := b.kernel.Table()
	must(b.t, err)
	var words []string
	for _, entry := range table {
		for _, destination := range entry.Destinations {
			words = append(words, fmt.Sprintf("%d=%d", entry.Addr.Addr().As4()[3], destination.Weight))
		}
	}
	return strings.Join(words, " ")
}

func (b *testbed) status() status.Status {
	b.t.Helper()
	current, err := b.engine.Status(b.t.Context())
	must(b.t, err)
	return current
}

// active returns the active version of a file, or nil.
func (b *testbed) active(file string) (p *Policy) {
	b.inRun(func() { p = b.set.active[b.path(file)] })
	return p
}

// storedNames returns the names of a file's stored values.
func (b *testbed) storedNames(file string) []string { return b.store.Values(b.path(file)).Names("") }

// problemsAt polls, and returns the problems that the set would have at a time.
func (b *testbed) problemsAt(now time.Time) []problem.Problem {
	b.inRun(b.set.pollFacts)
	return b.set.OpenProblems(now)
}

// pass lets virtual time pass, and waits until everything has reacted.
func pass(duration time.Duration) {
	time.Sleep(duration)
	synctest.Wait()
}

// await waits for a condition. In virtual time, it first lets the changes of files take effect, so that the state from
// before them cannot meet the condition.
func (b *testbed) await(condition func() error) {
	b.t.Helper()
	if b.isSimulated {
		pass(quietTime)
		defer synctest.Wait()
	}
	servertest.Await(b.t, condition)
}

func (b *testbed) awaitTable(want string) {
	b.t.Helper()
	b.await(func() error {
		got := b.table()
		return servertest.Want(got == want, "the table is %q, want %q", got, want)
	})
}

// awaitProblems waits until there is one problem for each text, in this order, which contains it.
func (b *testbed) awaitProblems(want ...string) {
	b.t.Helper()
	b.await(func() error {
		got := b.set.Problems()
		return servertest.Want(slices.EqualFunc(got, want, strings.Contains), "the problems are %q, want %q", got, want)
	})
}

func (b *testbed) awaitNoProblems() {
	b.t.Helper()
	b.awaitProblems()
}

func (b *testbed) awaitLogged(want string) {
	b.t.Helper()
	b.await(func() error {
		return servertest.Want(strings.Contains(b.logged.String(), want), "want %q in the log", want)
	})
}

// expectTableAfter lets virtual time pass, and then checks the table.
func (b *testbed) expectTableAfter(wait time.Duration, want string) {
	b.t.Helper()
	pass(wait)
	expect(b.t, "table after "+wait.String(), b.table(), want)
}

// expectLogged checks how often a text was logged since the last call of logged.Take.
func (b *testbed) expectLogged(text string, times int) {
	b.t.Helper()
	expect(b.t, "log lines with "+text, strings.Count(b.logged.String(), text), times)
}

func (b *testbed) expectLoads(wantLoaded, wantRejected uint64) {
	b.t.Helper()
	loaded, rejected := b.set.Loads()
	expect(b.t, "activated files", loaded, wantLoaded)
	expect(b.t, "rejected files", rejected, wantRejected)
}
