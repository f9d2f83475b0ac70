package simulate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model/problem"
	"luavs/internal/metrics"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// A test can expect the problems that the daemon reports, and the metrics that a policy declares.

// expectProblem implements t:expect_problem(NAME [, TEXT]).
func expectProblem(L *lua.LState, t *test) int {
	const what = "t:expect_problem"
	name := object.ArgText(L, 2, what)
	if t.countProblems(L, what) == 0 {
		L.RaiseError("%s: no matching problem %s is open after %v", what, name, t.played())
	}
	t.detail = ""
	return 0
}

// expectNoProblem implements t:expect_no_problem([NAME [, TEXT]]).
func expectNoProblem(L *lua.LState, t *test) int {
	const what = "t:expect_no_problem"
	if t.countProblems(L, what) > 0 {
		L.RaiseError("%s: a matching problem is open after %v", what, t.played())
	}
	t.detail = ""
	return 0
}

// countProblems returns how many open problems match the arguments, and lists all as the detail of an error.
func (t *test) countProblems(L *lua.LState, what string) (n int) {
	name, text := object.TextOr(L, 2, what, ""), object.TextOr(L, 3, what, "")
	var known []string
	for _, kind := range problem.Kinds() {
		known = append(known, string(kind.Name))
	}
	if name != "" && !slices.Contains(known, name) {
		L.RaiseError("%s: unknown problem %q%s; docs/reference/problems.md lists them", what, name, args.Hint(name, known))
	}
	_, err := t.lb().mustRun()
	raise(L, what, err)
	for _, d := range t.reached() {
		for _, p := range d.openProblems() {
			t.detail += d.running().label(fmt.Sprintf("open: %s: %s\n", p.Name, p.Text()))
			matchesName := name == "" || string(p.Name) == name
			if matchesName && strings.Contains(p.Text(), text) {
				n++
			}
		}
	}
	return n
}

func (d *director) openProblems() []problem.Problem {
	daemon := d.running()
	if daemon == nil {
		return nil
	}
	status, _ := daemon.Engine.Status(daemon.ctx) // it runs
	open := status.Open
	for _, p := range status.Policies {
		for _, s := range p.Services {
			open = append(open, s.Open...)
		}
	}
	return open
}

// expectMetric implements t:expect_metric(NAME, VALUE [, LABELS]). The value is the sum of the series that have the labels.
func expectMetric(L *lua.LState, t *test) int {
	const what = "t:expect_metric"
	name, want, labels := object.ArgText(L, 2, what), float64(L.CheckNumber(3)), map[string]string{}
	L.OptTable(4, L.NewTable()).ForEach(func(label, value lua.LValue) { labels[label.String()] = value.String() })
	p, err := t.lb().mustRun()
	raise(L, what, err)
	families := p.Metrics.Families()
	at := slices.IndexFunc(families, func(f metrics.Family) bool { return f.Name == name })
	if at < 0 {
		var names []string
		for _, f := range families {
			names = append(names, f.Name)
		}
		L.RaiseError("%s: the policy declares no metric %q%s; those of LuaVS itself do not exist in a test", what, name, args.Hint(name, names))
	}
	t.labels.expect(name, labels)
	t.labels.confirm(families)
	got, series := 0.0, ""
	for _, sample := range families[at].Samples {
		series += fmt.Sprintf("got %v: %v\n", sample.Labels, sample.Value)
		if hasLabels(sample, labels) {
			got += sample.Value
		}
	}
	if got != want {
		t.detail = series
		L.RaiseError("%s: %s is %v after %v, want %v", what, name, got, t.played(), want)
	}
	return 0
}

func hasLabels(s metrics.Sample, labels map[string]string) bool {
	for name, value := range labels {
		if !slices.Contains(s.Labels, metrics.Label{Name: name, Value: value}) {
			return false
		}
	}
	return true
}

// expectedLabels has the labels that t:expect_metric was given. A sum of 0 says nothing if a label is misspelt, but a
// label exists only once a series has it, so they are judged at the end of the test.
type expectedLabels struct {
	inOrder []metricLabel
	exists  map[metricLabel]bool
}

// A metricLabel is the name of a label of one metric.
type metricLabel struct{ metric, label string }

func (e *expectedLabels) expect(metric string, labels map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		if label := (metricLabel{metric, name}); !slices.Contains(e.inOrder, label) {
			e.inOrder = append(e.inOrder, label)
		}
	}
}

// confirm remembers the labels that exist now, because a restart resets the metrics.
func (e *expectedLabels) confirm(families []metrics.Family) {
	if e.exists == nil {
		e.exists = map[metricLabel]bool{}
	}
	for _, family := range families {
		for _, sample := range family.Samples {
			for _, label := range sample.Labels {
				e.exists[metricLabel{family.Name, label.Name}] = true
			}
		}
	}
}

// noteUnknownLabels notes the expected labels that no series has had.
func (t *test) noteUnknownLabels() {
	if len(t.labels.inOrder) == 0 {
		return
	}
	for _, d := range t.directors {
		if p := d.process.Load(); p != nil {
			t.labels.confirm(p.Metrics.Families())
		}
	}
	for _, l := range t.labels.inOrder {
		if !t.labels.exists[l] {
			t.gap("t:expect_metric: no series of %s has had the label %q; correct it, or leave it out", l.metric, l.label)
		}
	}
}
