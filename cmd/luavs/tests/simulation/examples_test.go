package simulation

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/luaapi/lib"
)

// An example is a site whose policy is given rather than drawn. It has one director. The rules judge one of its virtual
// servers, and all servers of the others stay healthy.
type example struct {
	name, text string
	dir        string // It has the files that the policy reads.

	// service and servers have defaults. The servers are separated by spaces.
	service, servers string
	intent

	hasSource bool
	declares  server // The policy has this server whatever its source lists.

	// isScript is true if the policy edits the table itself, so that there are no commands and no alerts.
	isScript bool

	// hasRoll is true if a roll begins at 03:00.
	hasRoll bool

	// samples is true if its weights depend on the moments at which a job has asked Prometheus.
	samples bool

	// slowness is how much longer than other sites it takes to settle.
	slowness time.Duration
}

const (
	twoServers   = "192.168.0.1:80 192.168.0.2:80"
	threeServers = twoServers + " 192.168.0.3:80"
	fourServers  = threeServers + " 192.168.0.4:80"
)

// exampleDetails has the examples that differ from three declared web servers.
var exampleDetails = map[string]example{
	"blue-green":       {servers: fourServers, intent: intent{isSelective: true, hasQuorum: true}},
	"canary":           {servers: fourServers, intent: intent{isSelective: true, hasQuorum: true}},
	"canary-rollout":   {samples: true, intent: intent{isSelective: true, passesOver: 3}},
	"consul":           {hasSource: true},
	"consul-sites":     {hasSource: true, service: "203.0.113.10:80"},
	"control-loop":     {isScript: true, service: "10.10.31.100:80", servers: "192.168.31.101:80 192.168.31.102:80"},
	"database-primary": {service: "10.0.0.2:5432", servers: "192.168.0.1:5432 192.168.0.2:5432", intent: intent{isSelective: true}},
	"discovery":        {hasSource: true, declares: 1},
	"docker":           {hasSource: true},
	"dr-real-path":     {servers: "10.0.0.11:80 10.0.0.12:80"},
	"etcd":             {hasSource: true},
	"json-health":      {service: "10.0.0.1:443", servers: "192.168.0.1:443 192.168.0.2:443"},
	"keepalived":       {servers: twoServers, intent: intent{isSelective: true, hasQuorum: true}},
	"keepalived-style": {intent: intent{isSelective: true, hasQuorum: true}},
	"kubernetes":       {hasSource: true},
	"load-weights":     {samples: true, intent: intent{setsWeights: true}},
	"many-directors":   {service: "203.0.113.10:80"},
	"nightly-restart":  {hasRoll: true, slowness: 3 * time.Minute},
	"prometheus":       {hasSource: true},
	"quickstart":       {service: "127.0.0.1:8080", servers: "127.0.0.1:8081 127.0.0.1:8082"},
	"serf":             {hasSource: true},
	"sorry-page":       {servers: twoServers},
	"stop-flapping":    {intent: intent{keepsDead: panicBelow(30)}, slowness: 17 * time.Minute},
	"web-nat":          {service: "10.10.31.100:80", servers: "192.168.31.101:80 192.168.31.102:80"},
}

// examplesOfPairs need two directors. Package e2e disturbs the first three on a real kernel, and package daemon the last.
var examplesOfPairs = []string{"floating-ip", "pair", "production", "traffic-report"}

// farm is a policy with a gap for its policy function.
const farm = `
local a, b, c, sorry = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80", "192.168.0.9:80"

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

// farmPolicies has the uses of built-in policies that drawn sites do not have.
var farmPolicies = []builtIn{
	{`policy.standard { backups = { b, c }, on_down = "zero" }`, intent{isSelective: true, hasBackups: true}},
	{`policy.standard { max_ejection = "34%" }`, intent{keepsDead: ejectOne}},
	{`policy.keepalived { sorry_server = sorry, inhibit_on_failure = true, quorum_up = fragile(), quorum_down = fragile() }`, intent{}},
	{`policy.ldirectord { fallback = sorry, quiescent = true }`, intent{}},
	{`policy.haproxy { backups = { c }, stick = true }`, intent{isSelective: true, sticks: true, hasBackups: true}},
	{`policy.weighted { fragile(5), every = "10s", over = policy.standard { sorry_server = sorry } }`, intent{setsWeights: true}},
	{`policy.canary { share = fragile "5%" }`, intent{isSelective: true, passesOver: 3}},
	{`policy.blue_green { blue = { a, b }, green = { c }, active = fragile "blue" }`, intent{isSelective: true, passesOver: 3}},
	{`policy.blue_green { blue = { a, b }, green = { c }, active = fragile "green", fall_back = true, sorry_server = sorry }`, intent{isSelective: true}},
	{`policy.primary { standby = fragile(false), sorry_server = sorry }`, intent{isSelective: true, sticks: true}},
	{`policy.primary { roles = false, failback = true }`, intent{isSelective: true}},
}

// allExamples returns every example for one director, and uses of the built-in policies.
func allExamples(t *testing.T) (all []example) {
	paths, err := filepath.Glob(repository + "examples/*/policy.lua")
	if err != nil || len(paths) < len(exampleDetails) {
		t.Fatalf("found the examples %v: %v", paths, err)
	}
	for _, path := range paths {
		dir := filepath.Dir(path)
		if slices.Contains(examplesOfPairs, filepath.Base(dir)) {
			continue
		}
		text, err := os.ReadFile(path)
		must(err)
		e := exampleDetails[filepath.Base(dir)]
		e.name, e.text, e.dir = filepath.Base(dir), string(text), dir
		all = append(all, e)
	}
	for _, p := range farmPolicies {
		name, _, _ := strings.Cut(p.lua, " ")
		all = append(all, example{name: name, text: fmt.Sprintf(farm, p.lua), intent: p.intent})
	}
	for _, name := range builtInPolicies() {
		if !slices.ContainsFunc(all, func(e example) bool { return e.name == name }) {
			t.Errorf("no site uses %s; add it to farmPolicies", name)
		}
	}
	return all
}

func builtInPolicies() []string {
	return those(lib.Names(), func(name string) bool { return strings.HasPrefix(name, "policy.") && name != "policy.parts" })
}

func (e *example) draw(r *rand.Rand) scenario { return drawSteps(r, e.site()) }

func (e *example) site() site {
	return site{
		topology: single, hasRegistry: e.hasSource, policy: builtIn{e.name, e.intent}, example: e,
		service: netip.MustParseAddrPort(cmp.Or(e.service, defaultService)), addrs: parseAddrs(cmp.Or(e.servers, threeServers)),
	}
}

// themes returns the groups of actions that are possible on an example.
func (e *example) themes() [][]action {
	all := [][]action{
		{serverRefuses, serverHangs, serverDies, serverRecovers, serverRecovers, allFail},
		{drain, maintain, resume, resume},
		{reload, restart, crash, reboot},
		{toolsLeave, toolsHang, toolsReturn, reload, restart},
	}
	if e.hasSource {
		all = append(all, []action{registryOmits, registryLeaves, registryRecovers})
	}
	return all
}

// copyFiles puts the files that the policy reads into a directory.
func (e *example) copyFiles(to string) {
	if e.dir == "" {
		return
	}
	files, err := os.ReadDir(e.dir)
	must(err)
	for _, file := range files {
		if file.Type().IsRegular() && filepath.Ext(file.Name()) != ".lua" {
			data, err := os.ReadFile(filepath.Join(e.dir, file.Name()))
			must(err)
			must(os.WriteFile(filepath.Join(to, file.Name()), data, 0o600))
		}
	}
}
