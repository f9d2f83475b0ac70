//go:build !race || extended

package rehearse

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi"
)

// A subject is a policy of the property test.
type subject struct {
	name, path, text string
	intent
}

// An intent is how a policy deliberately differs from using the servers that are up.
type intent struct {
	guard          func(up, total int) int // how many dead servers it may keep in rotation
	passesOver     []string                // servers that it need not select
	hasQuorum      bool                    // it may prefer the sorry server while some servers are up
	hasSorryServer bool                    // it is never empty
	needs          map[string]string       // the values of data.follow without which it declares no service
}

func panicBelow(percent int) func(up, total int) int {
	return func(up, total int) int {
		if 100*up < percent*total {
			return total
		}
		return 0
	}
}

func exampleSubjects(t *testing.T) (all []subject) {
	intents := map[string]intent{
		"blue-green":       {hasQuorum: true, hasSorryServer: true},
		"canary":           {hasQuorum: true, hasSorryServer: true},
		"canary-rollout":   {passesOver: []string{"192.168.0.3:80"}},
		"consul-sites":     {needs: map[string]string{"sites": `{"shop": ["203.0.113.10:80"]}`}},
		"keepalived":       {hasQuorum: true},
		"keepalived-style": {hasQuorum: true},
		"stop-flapping":    {guard: panicBelow(30)},
		"control-loop":     {hasSorryServer: true},
	}
	paths, err := filepath.Glob("../../examples/*/policy.lua")
	if err != nil || len(paths) < len(intents) {
		t.Fatalf("found %v: %v", paths, err)
	}
	for _, path := range paths {
		name := filepath.Base(filepath.Dir(path))
		all = append(all, subject{name, path, read(t, path), intents[name]})
	}
	return all
}

// farm is a policy with a gap for more fields of its virtual server.
const farm = `
local a, b, c, sorry = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80", "192.168.0.9:80"

local function listed() return source.dns { name = "web.example.org", port = 80 } end

-- Returns a callback that fails or hangs when Prometheus does.
local function fragile(result)
  return function()
    try(prometheus.query("http://prometheus.example.org", "up", { timeout = "1h" }))
    return result
  end
end

virtual_server "10.0.0.1:80" {
  scheduler = "wrr", check = check.http {},
  real_server(a), real_server(b), real_server(c) { tags = { canary = true } },
  policy = %s,
}`

func builtInSubjects(t *testing.T) (all []subject) {
	const withSource = ", servers_from = listed()"
	sorry, third := intent{hasSorryServer: true}, []string{"192.168.0.3:80"}
	add := func(name, policy string, i intent) {
		all = append(all, subject{"policy." + name, "farm.lua", fmt.Sprintf(farm, policy), i})
	}
	add("standard", `policy.standard { sorry_server = sorry, on_down = "drain" }`+withSource, sorry)
	add("standard-backups", `policy.standard { backups = { b, c }, on_down = "zero" }`, intent{})
	add("standard-panic", `policy.standard { panic = "50%" }`+withSource, intent{guard: panicBelow(50)})
	add("standard-minimum", `policy.standard { minimum_up = 2 }`, intent{guard: func(up, _ int) int { return 2 - up }})
	add("standard-ejection", `policy.standard { max_ejection = "34%" }`, intent{guard: func(up, total int) int { return total - up - 1 }})
	add("keepalived", `policy.keepalived { sorry_server = sorry, inhibit_on_failure = true, quorum_up = fragile(), quorum_down = fragile() }`, sorry)
	add("ldirectord", `policy.ldirectord { fallback = sorry, quiescent = true }`+withSource, sorry)
	add("haproxy", `policy.haproxy { backups = { c }, stick = true }`+withSource, intent{})
	add("weighted", `policy.weighted { fragile(5), every = "10s" }`, intent{})
	add("weighted-sorry", `policy.weighted { fragile(5), over = policy.standard { sorry_server = sorry } }`+withSource, sorry)
	add("canary", `policy.canary { share = "5%" }`+withSource, intent{})
	add("canary-function", `policy.canary { share = fragile "5%" }`, intent{passesOver: third})
	add("blue_green", `policy.blue_green { blue = { a, b }, green = { c }, active = fragile "blue" }`, intent{passesOver: third})
	add("blue_green-fall-back", `policy.blue_green { blue = { a, b }, green = { c }, active = fragile "green", fall_back = true, sorry_server = sorry }`, sorry)
	add("primary", `policy.primary { standby = fragile(false), sorry_server = sorry }`, sorry)
	add("primary-failback", `policy.primary { roles = false, failback = true }`+withSource, intent{})

	for _, name := range luaapi.Library() {
		covered := slices.ContainsFunc(all, func(s subject) bool { return s.name == name })
		if strings.HasPrefix(name, "policy.") && name != "policy.parts" && !covered {
			t.Errorf("%s has no subject; add one", name)
		}
	}
	return all
}
