package simulation

import "slices"

// A builtIn is a use of a built-in policy function.
type builtIn struct {
	lua string
	intent
}

// An intent is how a policy deliberately differs from using exactly the healthy servers, as its manual says.
type intent struct {
	// keepsDead returns how many dead servers its guard keeps in rotation. It is nil if there is no guard.
	keepsDead func(healthy, total int) int

	// chooses is the model of a selective policy. If it is nil, any choice that serves the clients passes.
	chooses choice

	// weighs reports whether the weights in rotation are right. It is nil unless the policy computes them.
	weighs func(rotation map[server]int) bool

	setsWeights    bool   // Its weights replace those that operators set.
	isSelective    bool   // It may use only some of the healthy servers.
	sticks         bool   // Its choice depends on the order in which servers came up.
	hasQuorum      bool   // It may use none while some have failed or are taken out.
	hasBackups     bool   // It has lost its quorum while it uses them.
	hasSorryServer bool   // That is in rotation exactly while no other server is.
	letsFinish     bool   // A healthy server that it deselects may finish its connections.
	passesOver     server // It may use none if only this one is left.
}

// A choice returns the servers in rotation, given those that are up and those that were in rotation before.
type choice func(up, before []server) []server

func panicBelow(percent int) func(healthy, total int) int {
	return func(healthy, total int) int {
		if 100*healthy < percent*total {
			return total
		}
		return 0
	}
}

func ejectOne(healthy, total int) int { return total - healthy - 1 }

// firstOf chooses the servers that are up in the first group that has any.
func firstOf(groups ...[]server) choice {
	return func(up, _ []server) []server {
		for _, group := range groups {
			if chosen := common(group, up); len(chosen) > 0 {
				return chosen
			}
		}
		return nil
	}
}

func common[T comparable](a, b []T) []T {
	return those(a, func(item T) bool { return slices.Contains(b, item) })
}

var (
	firstUp     = firstOf([]server{1}, []server{2}, []server{3})
	lastAsSpare = firstOf([]server{1, 2}, []server{3})
)

// quorumOf chooses all servers or none. It takes gain servers to begin, and keep to go on.
func quorumOf(keep, gain int) choice {
	return func(up, before []server) []server {
		needed := keep
		if len(before) == 0 {
			needed = gain
		}
		if len(up) < needed {
			return nil
		}
		return up
	}
}

func stayOrFirst(up, before []server) []server {
	if kept := common(before, up); len(kept) == 1 {
		return kept
	}
	return firstUp(up, nil)
}

func allWeighFive(rotation map[server]int) bool {
	return !slices.ContainsFunc(allServers, func(n server) bool { return rotation[n] != 0 && rotation[n] != 5 })
}

func canaryHasATwentieth(rotation map[server]int) bool {
	others := totalWeight(rotation, allServers) - rotation[canary]
	return others == 0 || rotation[canary] == 0 || others == 19*rotation[canary]
}

func totalWeight(rotation map[server]int, of []server) (total int) {
	for _, n := range of {
		total += rotation[n]
	}
	return total
}

var (
	primaryPolicy = builtIn{lua: `policy.primary {}`}
	ignoresMarks  = builtIn{lua: `function(vs) return (policy.parts.split(vs.servers, function(rs) return rs.state == "up" or policy.parts.is_marked(rs) end)) end`}
	alwaysDecides = builtIn{lua: `{ every = "1s", decide = function(vs) sleep "900ms" return policy.parts.able(vs) end }`}
	keepsOne      = builtIn{`policy.standard { minimum_up = 1 }`, intent{keepsDead: func(healthy, _ int) int { return 1 - healthy }}}
	noPolicy      = builtIn{lua: `nil`}
)

// webPolicies use every healthy server. The seeds in the table of faults depend on their number and order.
var webPolicies = []builtIn{
	{lua: `policy.standard {}`},
	{lua: `policy.standard { on_down = "drain" }`},
	{lua: `policy.standard { on_down = "zero" }`},
	{`policy.standard { minimum_up = 2 }`, intent{keepsDead: func(healthy, _ int) int { return 2 - healthy }}},
	{`policy.standard { panic = "50%" }`, intent{keepsDead: panicBelow(50)}},
	{lua: `policy.keepalived { inhibit_on_failure = true }`},
	{lua: `policy.ldirectord { quiescent = true }`},
	{lua: `policy.haproxy {}`},
	{`policy.weighted { function() return 5 end, every = "10s" }`, intent{setsWeights: true, weighs: allWeighFive}},
	{`policy.canary { share = "5%" }`, intent{weighs: canaryHasATwentieth}},
}

var backupPolicy = builtIn{
	`policy.standard { backups = { b, c }, sorry_server = sorry }`,
	intent{isSelective: true, hasBackups: true, hasSorryServer: true, letsFinish: true, chooses: firstUp},
}

// modelledPolicies each get an episode in which their servers fail and return one by one.
var modelledPolicies = map[string]builtIn{
	"backups":      backupPolicy,
	"minimum_up":   webPolicies[3],
	"panic":        webPolicies[4],
	"max_ejection": {`policy.standard { max_ejection = "34%" }`, intent{keepsDead: ejectOne}},
	"fallback":     {`policy.ldirectord { fallback = sorry }`, intent{hasSorryServer: true}},
	"canary": {
		`policy.canary { share = function() return "5%" end, every = "20s", tag = "canary", over = policy.haproxy {} }`,
		intent{weighs: canaryHasATwentieth},
	},
	"hysteresis": {
		`policy.standard { quorum = 20, hysteresis = 5, sorry_server = sorry }`,
		intent{isSelective: true, hasQuorum: true, hasSorryServer: true, sticks: true, chooses: quorumOf(2, 3)},
	},
	"hysteresis at its limits": {
		`policy.standard { quorum = 25, hysteresis = 5, sorry_server = sorry }`,
		intent{isSelective: true, hasQuorum: true, hasSorryServer: true, sticks: true, chooses: quorumOf(2, 3)},
	},
	"quorum": {
		`policy.keepalived { quorum = 20, hysteresis = 0, sorry_server = sorry, sorry_server_inhibit = true }`,
		intent{isSelective: true, hasQuorum: true, hasSorryServer: true, chooses: quorumOf(2, 2)},
	},
	"all_backups": {
		`policy.haproxy { backups = { b, c }, all_backups = true, shutdown_sessions = true, shutdown_backup_sessions = { a } }`,
		intent{isSelective: true, chooses: firstOf([]server{1}, []server{2, 3})},
	},
	"use_server": {
		`policy.haproxy { first = true, use_server = { { c } } }`,
		intent{isSelective: true, letsFinish: true, chooses: firstOf([]server{3}, []server{1}, []server{2})},
	},
	"only_one":  {`policy.haproxy { backups = { b, c }, only_one = true }`, intent{isSelective: true, chooses: firstUp}},
	"non_stick": {`policy.haproxy { backups = { b, c }, stick = true, non_stick = { b, c } }`, intent{isSelective: true, chooses: firstUp}},
	"blue_green": {
		`policy.blue_green { blue = { a, b }, green = { c }, active = function() return "blue" end, every = "20s",` +
			` minimum_up = 1, fall_back = true, on_down = "zero" }`,
		intent{isSelective: true, letsFinish: true, chooses: lastAsSpare},
	},
	"primary": {`policy.primary { roles = false, on_down = "zero" }`, intent{isSelective: true, sticks: true, chooses: stayOrFirst}},
}
