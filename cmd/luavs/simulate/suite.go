package simulate

import (
	"context"
	"errors"
	"fmt"
	"html"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// Each test of a file is played as a story of its own, and its result can be reported as text or as JUnit XML.

// A Suite is a file of tests.
type Suite struct {
	Path  string
	Names []string // of its tests
	text  []byte
	limit time.Duration
}

// A Result is how a test ended.
type Result struct {
	File, Name   string
	Err          error    // nil if it passed
	Gaps         []string // what it has not tested, or has tested unlike the daemon
	Timeline     []string
	Took, Played time.Duration // in real and in virtual time

	// Remarks name steps of the test that are probably wrong, or limits of a search. Unlike Gaps, they do not make luavs test fail.
	Remarks []string

	// IsIncomplete is true if a search has found no fault, but has not reached all logic of the policy.
	IsIncomplete bool

	// HasPairHints is true if a search has found no fault, but has [Advice.PairHints].
	HasPairHints bool
}

// Open reads a file of tests. Each may take so much real time.
func Open(path string, limit time.Duration) (*Suite, error) {
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	s := &Suite{Path: path, text: text, limit: limit}
	err = s.exec(func(L *lua.LState, _ *site, name string, _ *lua.LFunction) {
		if slices.Contains(s.Names, name) {
			L.RaiseError("test: two tests have the name %q", name)
		}
		s.Names = append(s.Names, name)
	})
	if err == nil && len(s.Names) == 0 {
		err = fmt.Errorf(`%s has no test: write test("what must hold", function(t) ... end)`, path)
	}
	return s, err
}

// exec runs the file in a new world, and calls found for each of its tests.
func (s *Suite) exec(found func(L *lua.LState, at *site, name string, f *lua.LFunction)) error {
	root, err := os.MkdirTemp("", "luavs-test")
	if err != nil {
		return err
	}
	defer os.RemoveAll(root)
	return inVirtualTime(s.limit, func() error {
		lifetime, end := context.WithCancel(context.Background())
		defer end()
		at := newSite(lifetime, root)
		first := at.directors[0]
		o := policy.Options{
			Kernel: first.kernel, Log: slog.New(logHandler{director: first}), VM: vm.Options{Seed: 1}, Allow: at.allow, Mocks: at.mocks(nil),
		}
		o.Globals = map[string]lua.LGFunction{"test": func(L *lua.LState) int {
			found(L, at, object.ArgText(L, 1, "test"), L.CheckFunction(2))
			return 0
		}}
		return policy.Exec(context.Background(), s.Path, s.text, o)
	})
}

// Run runs one test. It shares nothing with the others: the file runs again for each.
func (s *Suite) Run(name string) Result { return s.run(name, func(*test) {}) }

// run is Run for a caller that prepares the test before it is played.
func (s *Suite) run(name string, prepare func(*test)) Result {
	began, ended := time.Now(), make(chan Result, 1)
	running := false
	err := s.exec(func(L *lua.LState, at *site, found string, f *lua.LFunction) {
		if running {
			L.RaiseError("test: tests cannot be nested")
		}
		running = found == name && len(ended) == 0
		if running {
			t := &test{testState: &testState{
				site: at, dir: filepath.Dir(s.Path), story: vm.Context(L), served: map[place]bool{},
				objects: serverClass(), trackObjects: trackClass(), mockObjects: mockClass(), connectionObjects: connectionClass(),
			}}
			prepare(t)
			ended <- t.play(L, f)
			running = false
		}
	})
	r := Result{Err: errors.Join(err, errors.New("the test did not finish"))}
	if len(ended) > 0 {
		r = <-ended
		if r.Err == nil {
			r.Err = err
		}
	}
	r.File, r.Name, r.Took = s.Path, name, time.Since(began)
	return r
}

func (t *test) play(L *lua.LState, f *lua.LFunction) (r Result) {
	class := object.Class[*test]{Name: "test", Methods: testMethods(), Print: func(*test) string { return "test" }}
	defer t.end() // if the test function is over its limits, it cannot wait for this
	hasAsserted := watchAssert(L)
	_, r.Err = vm.Call(L, f, class.Object(L, t))
	if r.Err != nil && t.detail != "" {
		r.Err = fmt.Errorf("%w\n  %s", r.Err, strings.ReplaceAll(strings.TrimRight(t.detail, "\n"), "\n", "\n  "))
	}
	t.observer.finish(t)
	t.lb().noteAwaitedData()
	r.Timeline, r.Played = t.all(), t.played()
	vm.Wait(L, func(context.Context) { t.end() })
	t.noteUnknownLabels()
	if r.Err == nil && t.policy == "" && !*hasAsserted {
		t.gap("the test is empty: it loads no policy and asserts nothing")
	}
	t.remarkOnServerSteps()
	r.Gaps, r.Remarks = t.gaps, t.remarks
	if r.Err == nil {
		t.noteUnusedLists()
		t.noteUnusedData()
		t.noteUnusedTracks()
	}
	for _, fault := range t.faults {
		r.Err = errors.Join(r.Err, errors.New(fault))
	}
	return r
}

// watchAssert returns a flag that is set when Lua code calls assert, as the test of a required file does. It changes
// the function itself, to which the file may already have a local variable. Each test has its own VM.
func watchAssert(L *lua.LState) *bool {
	isCalled := new(bool)
	if assert, ok := L.G.Global.RawGetString("assert").(*lua.LFunction); ok && assert.IsG {
		original := assert.GFunction
		assert.GFunction = func(L *lua.LState) int {
			*isCalled = true
			return original(L)
		}
	}
	return isCalled
}

// Report returns why a test failed, and the last lines of what happened, or all.
func (r Result) Report(whole bool) string {
	var lines []string
	if r.Err != nil {
		lines = strings.Split(r.Err.Error(), "\n")
	}
	const usual = 30
	if left := len(r.Timeline) - usual; left > 0 && !whole {
		lines, r.Timeline = append(lines, fmt.Sprintf("what happened (-v shows %d earlier lines):", left)), r.Timeline[left:]
	} else if len(r.Timeline) > 0 {
		lines = append(lines, "what happened:")
	}
	return "    " + strings.Join(append(lines, r.Timeline...), "\n    ") + "\n"
}

// JUnit returns results in the XML format that CI systems show.
func JUnit(results []Result) []byte {
	var cases strings.Builder
	failures := 0
	for _, r := range results {
		fmt.Fprintf(&cases, `<testcase classname="%s" name="%s" time="%.3f">`, xmlText(r.File), xmlText(r.Name), r.Took.Seconds())
		if r.Err != nil {
			failures++
			first, _, _ := strings.Cut(r.Err.Error(), "\n")
			fmt.Fprintf(&cases, `<failure message="%s">%s</failure>`, xmlText(first), xmlText(r.Report(false)))
		}
		if notes := slices.Concat(r.Gaps, r.Remarks); len(notes) > 0 {
			fmt.Fprintf(&cases, "<system-out>%s</system-out>", xmlText(strings.Join(notes, "\n")))
		}
		cases.WriteString("</testcase>\n")
	}
	return fmt.Appendf(nil, `<?xml version="1.0" encoding="UTF-8"?>
<testsuites><testsuite name="luavs" tests="%d" failures="%d">
%s</testsuite></testsuites>
`, len(results), failures, &cases)
}

func xmlText(text string) string {
	return html.EscapeString(strings.Map(func(r rune) rune {
		if r != '\n' && !unicode.IsPrint(r) {
			return '.'
		}
		return r
	}, text))
}
