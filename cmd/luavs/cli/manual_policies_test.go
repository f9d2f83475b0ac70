package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
)

const guidePage = "guide.md"

// declaresServers matches a complete policy, as opposed to a part that the reader adds to one.
var declaresServers = regexp.MustCompile(`\bvirtual_server\b|\bmonitor "`)

func readReadme(t *testing.T) string {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(readme)
}

// pagesWithPolicies returns the text of the README and of the manual's pages, by name. It omits the two pages whose Lua
// examples are not policies: package policy runs the scripts of the first, and package simulate the tests of the second.
func pagesWithPolicies(t *testing.T) map[string]string {
	pages := map[string]string{"README": readReadme(t)}
	for _, name := range doctest.Pages() {
		pages[name] = doctest.Page(t, name)
	}
	delete(pages, "reference/kernel-level.md")
	delete(pages, "how-to/testing.md")
	return pages
}

// isCopiedFrom reports whether readers use the policies of a page as they are. The reference only shows single fields.
func isCopiedFrom(page string) bool {
	return page == "README" || page == "tutorial.md" || page == guidePage || strings.HasPrefix(page, "how-to/")
}

// writeFilesOfExamples returns a directory that stands for /etc/luavs, with the files that examples read while they load.
func writeFilesOfExamples(t *testing.T) string {
	dir := t.TempDir()
	err := errors.Join(os.CopyFS(dir, os.DirFS("../../../luaapi/policy/testdata/docs")), os.Mkdir(filepath.Join(dir, "kubernetes"), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	ca := checktest.NewAuthority(t).Certificate()
	for _, name := range []string{"ca.crt", "kubernetes-ca.crt", "kubernetes/ca.crt"} {
		checktest.Write(t, filepath.Join(dir, name), ca)
	}
	checktest.Write(t, filepath.Join(dir, "pair.secret"), []byte(strings.Repeat("s", 32)))
	return dir
}

// checkExample fails unless an example loads. It returns what luavs check advises on a director with the package's kernel
// settings, without the hints about programs that this machine lacks.
func checkExample(t *testing.T, dir, example string) (hints []string) {
	policy := filepath.Join(dir, "example.lua")
	checktest.Write(t, policy, []byte(strings.ReplaceAll(example, "/etc/luavs", dir)))

	var out strings.Builder
	code := Main([]string{
		"check", "--dataplane", "memory", "--allow-exec", "--allow-files", dir, "--allow-env", "SITE", "--allow-routes",
		"--allow-socket", "/run/docker.sock", "--allow-socket", "/run/haproxy/admin.sock", "--allow-address", "0.0.0.0/0", policy,
	}, Env{Out: &out, Err: &out})
	if code != ExitOK {
		t.Fatalf("luavs check exited with %d:\n%s", code, &out)
	}

	for line := range strings.Lines(out.String()) {
		if strings.Contains(line, hintMark) && !strings.Contains(line, "cannot run on this machine") {
			hints = append(hints, line)
		}
	}
	return hints
}

func TestEachPolicyOfTheManualLoadsAndThoseToCopyGetNoHint(t *testing.T) {
	dir := writeFilesOfExamples(t)
	for page, text := range pagesWithPolicies(t) {
		for i, example := range doctest.Policies(text) {
			t.Run(fmt.Sprintf("%s-%d", page, i+1), func(t *testing.T) {
				isComplete := declaresServers.MatchString(example)
				if !isComplete {
					// A policy must declare something, but some examples only define a function or a handler for servers.
					example += `every("1h", function() end)`
				}

				hints := checkExample(t, dir, example)

				if isComplete && isCopiedFrom(page) && len(hints) > 0 {
					t.Errorf("got the hints %q for\n%s", hints, example)
				}
			})
		}
	}
}
