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

// guideTests returns the tests for the examples of the guide, by the marker of the example. The handler with the marker
// "once" needs a reboot, so package reload tests it.
func guideTests(t *testing.T) map[string]string {
	files, err := filepath.Glob("testdata/guide/*_test.lua")
	if len(files) == 0 {
		t.Fatalf("found no tests: %v", err)
	}
	tests := map[string]string{"backup": doctest.Snippet(t, guidePage, "backup-test")}
	for _, file := range files {
		marker := strings.TrimSuffix(filepath.Base(file), "_test.lua")
		tests[marker] = read(t, file)
	}
	return tests
}

func TestTheExamplesOfTheGuidePassTheirTests(t *testing.T) {
	for marker, tests := range guideTests(t) {
		t.Run(marker, func(t *testing.T) {
			policy := policyWithTests(t, marker, doctest.Snippet(t, guidePage, marker), tests)
			for _, r := range runFile(t, FaultSearch{Policy: policy}.testPath()) {
				if r.Err != nil || len(r.Gaps) > 0 {
					t.Error(r.Report(false))
				}
			}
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
