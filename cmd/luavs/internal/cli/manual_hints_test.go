package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/checks/checktest"
	"luavs/docs"
)

// declaresServers matches a complete policy, as opposed to a part that the reader adds to one.
var declaresServers = regexp.MustCompile(`\bvirtual_server\b|\bmonitor "`)

func readReadme(t *testing.T) string {
	readme, err := os.ReadFile("../../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(readme)
}

// pagesToCopyFrom returns the README, the tutorial, the guide and the how-to pages, by name.
func pagesToCopyFrom(t *testing.T) map[string]string {
	pages := map[string]string{"README": readReadme(t)}
	for _, name := range docs.Pages() {
		if name == "tutorial.md" || name == "guide.md" || strings.HasPrefix(name, "how-to/") {
			pages[name] = docs.Page(t, name)
		}
	}
	return pages
}

// hintsOfRecipe returns what luavs check advises on a director with the package's kernel settings. It leaves out the hints
// about programs that this machine lacks.
func hintsOfRecipe(t *testing.T, recipe string) (hints []string) {
	dir := t.TempDir()
	ca := checktest.NewAuthority(t).Certificate()
	checktest.Write(t, filepath.Join(dir, "ca.crt"), ca)
	checktest.Write(t, filepath.Join(dir, "kubernetes-ca.crt"), ca)
	checktest.Write(t, filepath.Join(dir, "pair.secret"), []byte(strings.Repeat("s", 32)))
	policy := filepath.Join(dir, "recipe.lua")
	checktest.Write(t, policy, []byte(strings.ReplaceAll(recipe, "/etc/luavs", dir)))

	var out strings.Builder
	code := Main([]string{
		"check", "--dataplane", "memory", "--allow-exec", "--allow-files", dir,
		"--allow-socket", "/run/docker.sock", "--allow-address", "0.0.0.0/0", policy,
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

func TestThePoliciesThatReadersCopyGetNoHint(t *testing.T) {
	for page, text := range pagesToCopyFrom(t) {
		for i, recipe := range docs.Blocks(text, "lua") {
			if !declaresServers.MatchString(recipe) {
				continue
			}
			t.Run(fmt.Sprintf("%s-%d", page, i+1), func(t *testing.T) {
				if hints := hintsOfRecipe(t, recipe); len(hints) > 0 {
					t.Errorf("got the hints %q for\n%s", hints, recipe)
				}
			})
		}
	}
}
