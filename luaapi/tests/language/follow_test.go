package language_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
	"luavs/luaapi/policy/follow"
)

// With data.follow, a policy declares virtual servers from a JSON value that changes over time, and is loaded again at
// each change. The function "each" is called for every item of the value. An item whose call fails must not affect the
// others: it keeps its last good version, or is skipped if it has none.

// loadFollowing loads a policy once for each version of the value named "sites", and passes the state of each load on
// to the next as the daemon does. It returns the last policy.
func loadFollowing(t *testing.T, src string, versions ...string) *policy.Policy {
	t.Helper()
	const allowEmpty = true
	var last *policy.Policy
	var followed follow.Values
	for _, version := range versions {
		value, err := follow.Accept([]byte(version), allowEmpty)
		if err != nil {
			t.Fatal(err)
		}
		options := policy.Options{Following: policy.Following{Values: followed.With("sites", value, time.Time{})}}

		policy, err := policy.Load(t.Context(), "web.lua", []byte(src), options)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { policy.Close(context.Background()) })

		followed = policy.Followed()
		last = policy
	}
	return last
}

// expectFailure expects that a policy reports a failure that contains want, or no failure at all if want is empty.
func expectFailure(t *testing.T, policy *policy.Policy, want string) {
	t.Helper()
	got := strings.Join(problem.FailuresOf(policy.Config().Problems()), "\n")
	if want == "" && got != "" {
		t.Errorf("got the failures %q, want none", got)
	}
	policytest.ExpectContains(t, "the failures", got, want)
}

func TestAFollowedItemDeclaresAllOrNothing(t *testing.T) {
	// For each number N in its list "vips", item "a" declares the virtual server "aN" at 10.0.0.N. It then runs its
	// "code". The policy itself declares the virtual server "own".
	const src = `
		limits { servers = 8 }
		local shared = check.tcp {}
		data.follow "sites" { watch = print, networks = "10.0.0.0/24", each = function(site, name)
			for _, n in ipairs(site.vips or {}) do
				virtual_server("10.0.0." .. n .. ":80") {
					name = name .. n,
					real_server "192.168.0.1:80" { check = shared },
				}
			end
			if site.code then load(site.code)() end
		end }
		virtual_server "10.0.0.9:80" { name = "own" }`

	tests := []struct {
		name                      string
		versions                  []string
		wantServices, wantFailure string
	}{
		{
			name:         "no items",
			versions:     []string{`[]`},
			wantServices: "own",
		},
		{
			name:         "a failed item leaves its valid address to another",
			versions:     []string{`{"a": {"vips": [1, 999]}, "b": {"vips": [1]}}`},
			wantServices: "b1 own",
			wantFailure:  `"a" is skipped`,
		},
		{
			name:         "an item cannot take an address of the policy",
			versions:     []string{`{"a": {"vips": [9]}}`},
			wantServices: "own",
			wantFailure:  "already declared",
		},
		{
			name:         "a new item cannot take the address of an existing one",
			versions:     []string{`{"b": {"vips": [1]}}`, `{"a": {"vips": [1]}, "b": {"vips": [1]}}`},
			wantServices: "b1 own",
			wantFailure:  `"a" is skipped`,
		},
		{
			name:         "a new item can take the address of a removed one",
			versions:     []string{`{"a": {"vips": [1]}}`, `{"b": {"vips": [1]}}`},
			wantServices: "b1 own",
		},
		{
			name:         "a changed item cannot remove too many virtual servers",
			versions:     []string{`{"a": {"vips": [1, 2]}}`, `{"a": {}}`},
			wantServices: "a1 a2 own",
			wantFailure:  "2 virtual servers would be removed",
		},
		{
			name:         "an empty value cannot remove too many virtual servers",
			versions:     []string{`{"a": {"vips": [1, 2]}}`, `[]`},
			wantServices: "a1 a2 own",
			wantFailure:  "2 virtual servers would be removed",
		},
		{
			name:         "a single virtual server can be removed",
			versions:     []string{`{"a": {"vips": [1]}}`, `[]`},
			wantServices: "own",
		},
		{
			name:         "an item that is null",
			versions:     []string{`{"a": null, "b": {"vips": [2]}}`},
			wantServices: "b2 own",
			wantFailure:  `"a" is skipped`,
		},
		{
			name:         "an item that exceeds the limit of servers does not use it up",
			versions:     []string{`{"a": {"vips": [1, 2, 3, 4, 5, 6, 7, 8, 10]}, "b": {"vips": [2]}}`},
			wantServices: "b2 own",
			wantFailure:  "the limit",
		},
		{
			name:         "an error after a valid declaration",
			versions:     []string{`{"a": {"vips": [1], "code": "error 'oops'"}}`},
			wantServices: "own",
			wantFailure:  "oops",
		},
		{
			name:         "a fwmark",
			versions:     []string{`{"a": {"code": "virtual_server { fwmark = 1 }"}}`},
			wantServices: "own",
			wantFailure:  "outside the networks",
		},
		{
			name:         "an address outside the networks",
			versions:     []string{`{"a": {"code": "virtual_server '10.0.1.1:80' {}"}}`},
			wantServices: "own",
			wantFailure:  "outside the networks",
		},
		{
			name:         "a virtual server without its table",
			versions:     []string{`{"a": {"code": "virtual_server '10.0.0.1:80'"}}`},
			wantServices: "own",
			wantFailure:  "has no table",
		},
		{
			name:         "a real server without a virtual server",
			versions:     []string{`{"a": {"code": "real_server '192.168.0.1:80'"}}`},
			wantServices: "own",
			wantFailure:  "does not belong",
		},
		{
			name:         "an item that becomes invalid",
			versions:     []string{`[{"name": "a", "vips": [1]}]`, `[{"name": "a", "vips": [999]}]`},
			wantServices: "a1 own",
			wantFailure:  "keeps its last good version",
		},
		{
			name: "two items with the same name",
			versions: []string{
				`[{"name": "a", "vips": [1]}]`,
				`[{"name": "a", "vips": [2]}, {"name": "a", "vips": [1]}]`,
			},
			wantServices: "a1 own",
			wantFailure:  "several items",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policy := loadFollowing(t, src, tt.versions...)

			var names []string
			for _, service := range policy.Config().Services {
				names = append(names, service.Name)
			}
			slices.Sort(names)
			if got := strings.Join(names, " "); got != tt.wantServices {
				t.Errorf("got the virtual servers %q, want %q", got, tt.wantServices)
			}
			expectFailure(t, policy, tt.wantFailure)
		})
	}
}

func TestFollowRejectsInvalidDeclarations(t *testing.T) {
	tests := []struct{ src, want string }{
		{`data.follow "sites" {}`, "either a url or a function watch"},
		{`data.follow "sites" { url = "http://a/", watch = print }`, "either a url or a function watch"},
		{`data.follow "sites" { url = "ftp://a/" }`, "url"},
		{`data.follow "sites" { watch = print, evry = 1 }`, "evry"},
		{`data.follow "sites" { watch = print, each = print }`, "networks"},
		{`data.follow "sites" { watch = print, networks = "10.0.0.0/8" }`, "each"},
		{`data.follow "sites" { watch = print, each = print, networks = "here" }`, "want a network"},
		{`data.follow "sites" { watch = print } data.follow "sites" { watch = print }`, "already declared"},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, tt.src, policy.Options{}, tt.want)
	}
}

// The invalid version declares its job before it is rejected. The name of the job must then be free again, because the
// last good version declares the same job.
func TestAnItemWithANamedJobKeepsItsLastGoodVersion(t *testing.T) {
	const src = `
		data.follow "sites" { watch = print, networks = "10.0.0.0/24", each = function(site, name)
			virtual_server "10.0.0.1:80" { real_server(site.server) }
			every("1h", { name = "report " .. name }, print)
		end }`
	const (
		valid   = `{"a": {"server": "192.168.0.1:80"}}`
		invalid = `{"a": {"server": "192.168.0.300:80"}}`
	)

	policy := loadFollowing(t, src, valid, invalid)

	if got := len(policy.Config().Services); got != 1 {
		t.Errorf("got %d virtual servers, want 1", got)
	}
	expectFailure(t, policy, "keeps its last good version")
}

// It is normally an error if a policy never uses a real server that it creates, or never gives a virtual server its
// table of settings. This policy leaves both to an item, which then fails. Undoing the item leaves the objects unused
// again, but that must not make the whole policy invalid.
func TestObjectsThatOnlyAFailedItemUsesAreNotErrors(t *testing.T) {
	const src = `
		local spare = real_server "192.168.0.1:80"
		local web = virtual_server "10.0.0.1:80"
		local db = monitor "db"
		data.follow "sites" { watch = print, networks = "10.0.0.0/24", each = function()
			web { spare }
			db {}
			error("no")
		end }`

	policy := loadFollowing(t, src, `["a"]`)

	if got := problem.FailuresOf(policy.Config().Problems()); len(got) != 1 {
		t.Errorf("got the failures %q, want one", got)
	}
	expectFailure(t, policy, "is skipped")
}
