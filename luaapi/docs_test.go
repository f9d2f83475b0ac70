package luaapi

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/checks/checktest"
	"luavs/docs"
	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/host"
)

// TestDocsExamplesLoad loads each Lua example of the manual and the README as a policy.
func TestDocsExamplesLoad(t *testing.T) {
	pages := map[string]string{"../README.md": readFile(t, "../README.md")}
	for _, page := range docs.Pages() {
		pages[page] = docs.Page(t, page)
	}
	delete(pages, kernelLevelPage)     // TestTheScriptsOfTheKernelLevelRun runs its scripts
	delete(pages, "how-to/testing.md") // package rehearse runs its tests
	allow := host.Permissions{Programs: host.Programs{Allowed: true}, Folders: []string{"/etc/luavs"}, Env: []string{"SITE"}}
	allow.Networks, allow.Routes = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")}, true
	ca := checktest.NewAuthority(t).Certificate()
	for page, content := range pages {
		for i, example := range docs.Blocks(content, "lua") {
			t.Run(fmt.Sprintf("%s-%d", page, i+1), func(t *testing.T) {
				if rootsField.MatchString(example) { // the file must exist
					example = trusting(t, example, ca)
				}
				example = withSecret(t, example)
				// A policy must declare something; some examples only show a function.
				text := []byte(example + "on('start', function() end)")
				p, err := Load(t.Context(), "testdata/docs/example.lua", text, Options{Log: quiet, Allow: allow})
				if err != nil {
					t.Fatal(err)
				}
				if err := p.Close(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// TestDocsPolicyForIpvsadmRules compares the rules in docs/migration/ipvsadm.md with the policy below
// them.
func TestDocsPolicyForIpvsadmRules(t *testing.T) {
	rules := docs.Snippet(t, "migration/ipvsadm.md", "saved-rules")
	policy := docs.Snippet(t, "migration/ipvsadm.md", "equivalent-policy")
	have, err := ipvs.ParseSave(strings.NewReader(rules))
	if err != nil {
		t.Fatal(err)
	}
	p, err := Load(t.Context(), "policy.lua", []byte(policy), Options{Log: quiet})
	if err != nil {
		t.Fatal(err)
	}
	steps, err := engine.Preview(t.Context(), p.Config(), have, false)
	if err != nil || len(steps) > 0 {
		t.Errorf("the policy changes %v, %v", steps, err)
	}
	if err := p.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestTheReferenceNamesEverything(t *testing.T) {
	reference := docs.Page(t, "reference/lua.md") + docs.Page(t, "reference/checks.md") + docs.Page(t, "reference/policies.md")
	for _, name := range registered(t) {
		module, _, _ := strings.Cut(name, ".")
		namedAsModule := module != "check" && module != "policy" && strings.Contains(reference, "`"+module+"`")
		if !namedAsModule && !strings.Contains(reference, name) {
			t.Errorf("%s is not in lua.md, checks.md or policies.md of docs/reference", name)
		}
	}
	objects := newObjects()
	fields := map[string][]string{
		"reference/objects.md": slices.Concat(classNames(objects.services), classNames(objects.servers), viewNames(checkState{})),
		"reference/events.md":  classNames(objects.events),
	}
	for page, names := range fields {
		text := docs.Page(t, page)
		for _, name := range names {
			if !regexp.MustCompile("`[a-z]*[.:]?" + name + "\\b").MatchString(text) {
				t.Errorf("%s is not in docs/%s", name, page)
			}
		}
	}
}
