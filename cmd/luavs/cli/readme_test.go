package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

func TestTheLastPolicyOfTheReadmePassesItsTests(t *testing.T) {
	servertest.Slow(t)
	tests, err := os.ReadFile("testdata/readme_test.lua")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	policies := doctest.Blocks(readReadme(t), "lua")
	checktest.Write(t, filepath.Join(dir, "readme.lua"), []byte(policies[len(policies)-1]))
	checktest.Write(t, filepath.Join(dir, "readme_test.lua"), tests)

	var out strings.Builder
	// The default limit of one minute is too short under the race detector on a busy machine.
	code := Main([]string{"test", "--timeout", "3h", dir}, Env{Out: &out, Err: &out})

	if code != ExitOK {
		t.Errorf("luavs test exited with %d:\n%s", code, &out)
	}
}
