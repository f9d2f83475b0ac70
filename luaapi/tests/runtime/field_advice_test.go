package runtime_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/policy"
)

// Users who migrate from keepalived, HAProxy or ldirectord tend to write the keywords of those tools. The error for
// such a keyword says what to write instead, and args.AllKeywords is the table of that advice.

func TestTheAdviceForOtherToolsNamesOnlyFieldsThatExist(t *testing.T) {
	// The editor definitions list every field, either as "name:" or "name?" in a table type, or after "@field".
	var definitions string
	for _, path := range policytest.Glob(t, "../../stubs/*.lua", 1) {
		definitions += policytest.ReadFile(t, path)
	}
	isDefined := map[string]bool{}
	for _, match := range regexp.MustCompile(`(\w+)[?:]|@field (\w+)`).FindAllStringSubmatch(definitions, -1) {
		isDefined[match[1]+match[2]] = true
	}

	for _, term := range args.AllKeywords {
		if term.Field != "" && !isDefined[term.Field] {
			t.Errorf("the advice for %s names the field %s, want a field that is in stubs", term.Words, term.Field)
		}
	}
}

func TestEachKeywordOfOtherToolsGetsAdvice(t *testing.T) {
	// check.ttl has few fields of its own, so the keywords are unknown fields to it.
	var src strings.Builder
	for _, keyword := range args.AllKeywords.Words() {
		fmt.Fprintf(&src, "check.ttl { ttl = 1, [%q] = {} }\n", strings.ReplaceAll(keyword, "-", "_"))
	}

	message := policytest.LoadError(t, src.String(), policy.Options{Kernel: ipvs.NewMemory()})

	// The advice follows the name of the field in parentheses, so a line that ends with the name has none.
	policytest.ExpectContains(t, "the error", message, `unknown field "lb_algo" (`)
	withoutAdvice := regexp.MustCompile(`(?m)unknown field "\w+"$`)
	if got := withoutAdvice.FindAllString(message, -1); len(got) > 0 {
		t.Errorf("got the errors %q, want advice in each", got)
	}
}

func TestHabitsFromOtherToolsGetAdvice(t *testing.T) {
	service := func(fields string) string {
		return `virtual_server "10.0.0.1:80" { ` + fields + ` }`
	}
	vrrp := func(fields string) string {
		return `vrrp "a" { interface = "eth0", id = 5, addresses = "10.0.0.1", ` + fields + ` }`
	}
	tests := []struct{ src, wantAdvice string }{
		{service(`lb_algo "rr"`), `write scheduler = "wrr"`},
		{service(`alpha`), `write initial = "down"`},
		{service(`address = "10.0.0.1"`), "the address comes before the table"},
		{`backend "web" {}`, `write virtual_server "`},

		{service(`server "web1 10.1.0.2:80"`), `{ real_server "192.168.0.1:80"`},
		{service(`real_server "10.1.0.2 80"`), `such as "10.1.0.2:80"`},
		{service(`real_server "10.1.0.2:80" { backup }`), "backups = {"},
		{service(`real_server "10.1.0.2:80" { maxconn = 3 }`), "IPVS has no queue"},

		{service(`real_server "10.1.0.2:80" { TCP_CHECK {} }`), "write check = check.tcp {}"},
		{service(`check = check.httpchk {}`), "write check = check.http {"},
		{service(`check = check.tcp { ip = "10.1.0.9" }`), `write addr = "`},
		{service(`check = check.http { address = "10.1.0.9" }`), `write addr = "`},
		{service(`check = check.tcp { retry = 3 }`), "3 retries are fall = 4"},
		{service(`check = check.tcp { every = "2000" }`), `"2000ms"`},

		{service(`on = { notify_down = print }`), `events are "up" and "down"`},
		{`on("quorum_up", print)`, `events are "quorum_gained" and "quorum_lost"`},

		{vrrp(`nopreempt`), "prefer = true"},
		{
			vrrp(`track = { check.process { "x", weight = -2 } }`),
			`track = { { check.process "haproxy", weight = -20 } }`,
		},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, tt.src, policy.Options{Kernel: ipvs.NewMemory()}, tt.wantAdvice)
	}
}
