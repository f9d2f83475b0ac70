package cli

import (
	"net/netip"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/ipvs/hostcheck"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

func TestCommonSetupsGetNoHint(t *testing.T) {
	page, ca := doctest.Page(t, "how-to/common-setups.md"), filepath.Join(t.TempDir(), "ca.crt")
	checktest.Write(t, ca, checktest.NewAuthority(t).Certificate())
	caFile := regexp.MustCompile(`"/etc/luavs/[\w-]+\.crt"`)
	allow := host.Permissions{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.1/32"), netip.MustParsePrefix("192.168.0.254/32")}}
	pair := doctest.Snippet(t, "how-to/failover.md", "vrrp-policy")
	for _, text := range append(doctest.Blocks(page, "lua"), pair) {
		path := filepath.Join(t.TempDir(), "setup.lua")
		checktest.Write(t, filepath.Join(filepath.Dir(path), "sorry.html"), []byte("Sorry."))
		text = strings.ReplaceAll(text, "/etc/luavs/pair.secret", ca) // any long text will do
		checktest.Write(t, path, []byte(caFile.ReplaceAllLiteralString(text, strconv.Quote(ca))))
		policies, err := reload.Load(t.Context(), []string{path}, policy.Options{Allow: permissions(allow, "")})
		if err != nil {
			t.Fatalf("%s%v", text, err)
		}
		// The package sets the first sysctl, and the page asks for the second where it uses persistence.
		sysctls := hostcheck.Sysctls{ExpireFlows: true, ExpireTemplates: strings.Contains(text, "persistence")}
		var hints strings.Builder
		printHints(&hints, policies[0].Config(), checkedDirector{sysctls: sysctls})
		printPolicyHints(&hints, policies[0])
		closePolicies(policies)
		if hints.Len() > 0 {
			t.Errorf("%s%s", text, hints.String())
		}
	}
}
