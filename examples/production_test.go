package examples

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/luaapi/policy"
)

func TestProductionNamesAMissingSecret(t *testing.T) {
	const secrets = "pager_url: https://pager.test/\npager_key: KEY\nchat_url: https://chat.test/\n"
	dir := t.TempDir()
	for _, file := range []string{"policy.lua", "witness.lua"} {
		source, err := os.ReadFile(filepath.Join("production", file))
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"pager_url", "pager_key", "chat_url"} {
			for _, slip := range []string{"misspelt:", key + ": #", key + `: "" #`} {
				checktest.Write(t, filepath.Join(dir, "secrets.yaml"), []byte(strings.Replace(secrets, key+":", slip, 1)))

				_, err := policy.Load(t.Context(), filepath.Join(dir, file), source, policy.Options{})

				if want := "secrets.yaml needs a string for " + key; err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%s with %q: got %v, want %q", file, slip, err, want)
				}
			}
		}
	}
}

func TestProductionHasTheNamesThatPlannedWorkPauses(t *testing.T) {
	const pager, repair = `notify.webhook {\s+name += "pager"`, `remedy {\s+name += "repair"`
	for file, declarations := range map[string][]string{"policy.lua": {pager, repair}, "witness.lua": {pager}} {
		source, err := os.ReadFile(filepath.Join("production", file))
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range declarations {
			if !regexp.MustCompile(declaration).Match(source) {
				t.Errorf("%s lacks %s", file, declaration)
			}
		}
	}
}
