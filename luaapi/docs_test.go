package luaapi_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/checktest"
	"luavs/docs"
	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/policytest"
)

// pagesWithPolicies returns the text of the README and of the manual's pages, by name. It omits the two pages whose Lua
// examples are not policies: another test runs the scripts of the first, and package rehearse the tests of the second.
// It also omits the one test among the examples of the guide.
func pagesWithPolicies(t *testing.T) map[string]string {
	pages := map[string]string{"../README.md": policytest.ReadFile(t, "../README.md")}
	for _, page := range docs.Pages() {
		pages[page] = docs.Page(t, page)
	}
	delete(pages, kernelLevelPage)
	delete(pages, "how-to/testing.md")
	pages["guide.md"] = strings.Replace(pages["guide.md"], docs.Snippet(t, "guide.md", "backup-test"), "", 1)
	return pages
}

func TestEachLuaExampleInTheManualLoadsAsAPolicy(t *testing.T) {
	options := luaapi.Options{
		Log:           policytest.DiscardLog,
		StrictSockets: true,
		Allow: host.Permissions{
			Programs: host.Programs{Allowed: true},
			Folders:  []string{"/etc/luavs"},
			Env:      []string{"SITE"},
			Sockets:  []string{"/run/docker.sock", "/run/haproxy/admin.sock"},
			Networks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")},
			Routes:   true,
		},
	}
	ca := checktest.NewAuthority(t).Certificate()

	for page, content := range pagesWithPolicies(t) {
		for i, example := range docs.Blocks(content, "lua") {
			t.Run(fmt.Sprintf("%s-%d", page, i+1), func(t *testing.T) {
				// The files that an example names must exist when it loads.
				if strings.Contains(example, `roots = "`) {
					example = policytest.WithTrustedCA(t, example, ca)
				}
				example = policytest.WithPairSecret(t, example)
				// A policy must declare something, but some examples only define a function.
				example += `on("start", function() end)`

				// The path is in testdata/docs, which has the data files that examples load.
				policy, err := luaapi.Load(t.Context(), "testdata/docs/example.lua", []byte(example), options)

				if err != nil {
					t.Fatal(err)
				}
				if err := policy.Close(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// The migration guide shows saved rules and a policy, and says that the policy leaves those rules as they are.
func TestThePolicyInTheIpvsadmGuideMatchesItsRules(t *testing.T) {
	const page = "migration/ipvsadm.md"
	table, err := ipvs.ParseSave(strings.NewReader(docs.Snippet(t, page, "saved-rules")))
	if err != nil {
		t.Fatal(err)
	}
	src := docs.Snippet(t, page, "equivalent-policy")
	policy, err := luaapi.Load(t.Context(), "policy.lua", []byte(src), luaapi.Options{Log: policytest.DiscardLog})
	if err != nil {
		t.Fatal(err)
	}

	steps, err := engine.Previewer{}.Preview(t.Context(), policy.Config(), table)

	if err != nil {
		t.Error(err)
	}
	if len(steps) > 0 {
		t.Errorf("the policy would make the changes %v, want none", steps)
	}
	if err := policy.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
