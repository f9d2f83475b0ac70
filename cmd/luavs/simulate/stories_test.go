package simulate

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// slowStories take a second or more each.
var slowStories = []string{
	"testdata/busy_check_test.lua",
	"testdata/closure_test.lua",
	"testdata/dependency_test.lua",
	"testdata/fail_open_test.lua",
	"testdata/fail_open_histories_test.lua",
	"testdata/fail_open_default_test.lua",
	"testdata/fail_open_past_test.lua",
	"testdata/farm_files_test.lua",
	"testdata/farm_work_test.lua",
	"testdata/joining_test.lua",
	"testdata/left_closed_test.lua",
	"testdata/notify_test.lua",
	"testdata/pair_test.lua",
	"testdata/pair_as_one_test.lua",
	"testdata/remedy_subjects_test.lua",
	"testdata/reopening_test.lua",
	"testdata/restarts_test.lua",
	"testdata/roles_test.lua",
	"testdata/stale_primary_test.lua",
	"testdata/succession_test.lua",
	"testdata/waiting_drain_test.lua",
	"testdata/window_test.lua",
	"../../../examples/canary-rollout/policy_test.lua",
	"../../../examples/nightly-restart/policy_test.lua",
	"../../../examples/production/policy_test.lua",
	"../../../examples/production/witness_test.lua",
	"../../../examples/remedy/policy_test.lua",
	"../../../examples/traffic-report/policy_test.lua",
}

// pairFromDocs is fromDocs for the page's test of a failover.
func pairFromDocs(t *testing.T) string {
	policy := doctest.Snippet(t, testingPage, "policy") + doctest.Snippet(t, testingPage, "pair-policy")
	return strings.TrimSuffix(policyWithTests(t, "web", policy, doctest.Snippet(t, testingPage, "pair-tests")), ".lua") + "_test.lua"
}

func TestStoriesPass(t *testing.T) {
	files, _ := filepath.Glob("testdata/*_test.lua")
	examples, _ := filepath.Glob("../../../examples/*/policy.lua")
	for _, policy := range examples {
		files = append(files, strings.Replace(policy, ".lua", "_test.lua", 1))
	}
	files = append(files, "../../../examples/production/witness_test.lua")
	for _, file := range append(files, fromDocs(t, ""), pairFromDocs(t)) {
		t.Run(filepath.Base(filepath.Dir(file))+"-"+filepath.Base(file), func(t *testing.T) {
			if slices.Contains(slowStories, file) {
				servertest.Slow(t)
			}
			for _, r := range runFile(t, file) {
				if r.Err != nil {
					t.Errorf("%s: %s\n%s", file, r.Name, r.Report(false))
				}
			}
		})
	}
}
