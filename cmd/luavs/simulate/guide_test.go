//go:build !race

package simulate

import (
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

const guidePage = "guide.md"

// guideTests returns the tests for the examples that the guide shows without one, by the marker of the example. The handler
// with the marker "once" needs a reboot, so package reload tests it.
func guideTests(t *testing.T) map[string]string {
	files, err := filepath.Glob("testdata/guide/*_test.lua")
	if len(files) == 0 {
		t.Fatalf("found no tests: %v", err)
	}
	tests := map[string]string{}
	for _, file := range files {
		marker := strings.TrimSuffix(filepath.Base(file), "_test.lua")
		tests[marker] = read(t, file)
	}
	return tests
}

func wantTestsPass(t *testing.T, policy string) {
	t.Helper()
	results := runFile(t, FaultSearch{Policy: policy}.testPath())
	if len(results) == 0 {
		t.Error("found no test")
	}
	for _, r := range results {
		if r.Err != nil || len(r.Gaps) > 0 {
			t.Error(r.Report(false))
		}
	}
}

func TestTheExamplesOfTheGuidePassTheirTests(t *testing.T) {
	for marker, tests := range guideTests(t) {
		t.Run(marker, func(t *testing.T) {
			policy := policyWithTests(t, marker, doctest.Snippet(t, guidePage, marker), tests)
			wantTestsPass(t, policy)
		})
	}
}

func TestTheExamplesOfTheGuideHaveNoFaults(t *testing.T) {
	servertest.Slow(t)
	for marker, tests := range guideTests(t) {
		t.Run(marker, func(t *testing.T) {
			policy := policyWithTests(t, marker, doctest.Snippet(t, guidePage, marker), tests)
			if notes := wantExemplary(t, policy); len(notes) > 0 {
				t.Errorf("the notes are %q", notes)
			}
		})
	}
}

// A pairExample is a policy that a page shows together with its test on a simulated pair.
type pairExample struct {
	name      string
	file      string // the policy's name in the test, without ".lua"
	policy    string
	test      string
	flaws     []flaw   // the test must notice each
	explained []string // parts of the hints of a fault search that the page explains
}

// A flaw is an edit that breaks a policy, but still lets it load.
type flaw struct{ old, new string }

func pairExamples(t *testing.T) []pairExample {
	abandonedRun := []string{"lb1 loses power"}
	examples := []pairExample{
		{name: "failover", flaws: []flaw{
			{`on("master"`, `on("reload"`},
			{`{ "backup", "stop" }`, `"stop"`},
		}},
		{name: "quorum", flaws: []flaw{
			{`web.in_charge and `, ``},
			{`"quorum_lost", `, ``},
			{`"quorum_gained", `, ``},
			{`, "master"`, ``},
		}},
		{name: "backup", explained: abandonedRun, flaws: []flaw{
			{`, secure:find "web1"`, ``},
			{`wait = true, `, ``},
			{`once = true`, `once = false`},
			{`rs:resume()`, ``},
		}},
		{name: "roll", explained: abandonedRun, flaws: []flaw{
			{` also = { secure },`, ``},
			{`share {`, `local _ = {`},
		}},
		{name: "window", flaws: []flaw{
			{` maintenance = { "web2" },`, ``},
			{`enter = function()`, `enter = function() do return end`},
			{`leave = function()`, `leave = function() do return end`},
		}},
	}
	for i := range examples {
		e := &examples[i]
		e.file = "pair"
		e.policy = doctest.Snippet(t, guidePage, "base") + doctest.Snippet(t, guidePage, e.name)
		e.test = doctest.Snippet(t, guidePage, e.name+"-test")
	}
	return append(examples, readmeExample(t))
}

// readmeExample joins the first three Lua blocks of the README, which are a site, its vrrp and their test.
func readmeExample(t *testing.T) pairExample {
	blocks := doctest.Blocks(read(t, "../../../README.md"), "lua")
	site, vrrp, test := blocks[0], blocks[1], blocks[2]
	return pairExample{name: "README", file: "web", policy: site + vrrp, test: test, flaws: []flaw{{`, sync = "eth1"`, ``}}}
}

func TestTheExamplesForAPairPassTheTestsOnTheirPages(t *testing.T) {
	servertest.Slow(t)
	for _, e := range pairExamples(t) {
		t.Run(e.name, func(t *testing.T) { wantTestsPass(t, policyWithTests(t, e.file, e.policy, e.test)) })
	}
}

func TestTheTestsOnThePagesNoticeABrokenPolicy(t *testing.T) {
	servertest.Slow(t)
	for _, e := range pairExamples(t) {
		for _, f := range e.flaws {
			t.Run(e.name+" without "+f.old, func(t *testing.T) {
				if count := strings.Count(e.policy, f.old); count != 1 {
					t.Fatalf("the policy has that text %d times, want once", count)
				}
				policy := policyWithTests(t, e.file, strings.Replace(e.policy, f.old, f.new, 1), e.test)

				result := runFile(t, FaultSearch{Policy: policy}.testPath())[0]

				if result.Err == nil || strings.Contains(result.Err.Error(), "t:load: ") {
					t.Errorf("got %v, want a policy that loads, and then fails its test", result.Err)
				}
			})
		}
	}
}

func TestExtendedExamplesForAPairHaveNoFaults(t *testing.T) {
	servertest.Extended(t)
	for _, e := range pairExamples(t) {
		t.Run(e.name, func(t *testing.T) {
			if notes := wantExemplary(t, policyWithTests(t, e.file, e.policy, e.test), e.explained...); len(notes) > 0 {
				t.Errorf("the notes are %q", notes)
			}
		})
	}
}
