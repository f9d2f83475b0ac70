//go:build !race

package simulate

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

// Readers edit examples/pair as its comments say, and must not have to repair its tests afterwards.
func TestTheTestsOfThePairExampleSurviveItsAdaptation(t *testing.T) {
	const example = "../../../examples/pair/"
	for name, edit := range map[string]struct{ pattern, replacement string }{
		"without the notifier": {`(?m)^notify\..*$`, ""},
		"with other addresses": {`\b(10\.0|192\.168)\.0\.`, "$1.7."},
		"for the proxy":        {`(?m)^.*-- (NAT|IPVS):.*$`, ""},
		"with a sorry server":  {`(?m)^-- +(policy = .*)\n(virtual_server .*)$`, "$2 $1"},
	} {
		t.Run(name, func(t *testing.T) {
			shipped := read(t, example+"policy.lua")
			adapted := regexp.MustCompile(edit.pattern).ReplaceAllString(shipped, edit.replacement)
			if adapted == shipped {
				t.Fatalf("nothing in the example matches %s", edit.pattern)
			}
			policy := policyWithTests(t, "policy", adapted, read(t, example+"policy_test.lua"))
			checktest.Write(t, filepath.Join(filepath.Dir(policy), "sorry.html"), []byte(read(t, example+"sorry.html")))

			for _, r := range runFile(t, strings.TrimSuffix(policy, ".lua")+"_test.lua") {
				if r.Err != nil || len(r.Gaps) > 0 {
					t.Error(r.Report(false))
				}
			}
		})
	}
}
