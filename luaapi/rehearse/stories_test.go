//go:build !race || extended

package rehearse

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestStoriesPass(t *testing.T) {
	files, _ := filepath.Glob("testdata/*_test.lua")
	examples, _ := filepath.Glob("../../examples/*/policy.lua")
	for _, policy := range examples {
		files = append(files, strings.Replace(policy, ".lua", "_test.lua", 1))
	}
	files = append(files, "../../examples/production/witness_test.lua")
	for _, file := range append(files, fromDocs(t, "")) {
		for _, r := range runFile(t, file) {
			if r.Err != nil {
				t.Errorf("%s: %s\n%s", file, r.Name, r.Report(false))
			}
		}
	}
}
