package policy_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A source, such as a service registry, lists the servers of a virtual server. It can give each server tags, by which
// policy functions select servers. The tag tier has a fixed meaning: a higher tier is a backup for the lower ones.

// listedServersPolicy returns a policy whose source reads the Lua list in the global listed every second. The list
// begins with the given entries, and the fields are added to the virtual server. The check named asked is the mock
// check of WithActivePolicy.
func listedServersPolicy(fields, entries string) string {
	return `listed = { ` + entries + ` }
web = virtual_server "10.0.0.1:80" {
  check = asked, scheduler = "wrr", ` + fields + `
  servers_from = source.lua { every = "1s", function() return listed end },
}
`
}

// settleTime is long enough for the source, the checks and the policy function to notice a change.
const settleTime = 4 * time.Second

// expectSettledMembers is like ExpectMembers, but first lets the last change take effect.
func expectSettledMembers(l *policytest.Live, what, want string) {
	l.Helper()
	l.Advance(settleTime)
	l.ExpectMembers(what, want)
}

func TestTheCanaryFollowsTheTagsOfTheSource(t *testing.T) {
	const (
		entries        = `"192.168.0.1", { "192.168.0.2", tags = { canary = true, zone = "b" } }`
		secondIsCanary = "192.168.0.1:80*9 192.168.0.2:80*1"
		firstIsCanary  = "192.168.0.1:80*1 192.168.0.2:80*9"
	)
	policy := listedServersPolicy(`policy = policy.canary { share = "10%" },`, entries)
	policytest.WithActivePolicy(t, policy+`second = false`, func(l *policytest.Live) {
		expectSettledMembers(l, "at first", secondIsCanary)
		tags := l.PolicyStatus().Services[0].Servers[1].Tags
		if tags["zone"] != "b" {
			l.Errorf("the status has the tags %v, want the zone b", tags)
		}

		l.RunLua(`second = web.servers[2]`)
		l.RunLua(`second.tags.own = 7`)
		l.RunLua(`listed = { { "192.168.0.1", tags = { "canary" } }, { "192.168.0.2", tags = { canary = "false" } } }`)
		expectSettledMembers(l, "after the tags have changed", firstIsCanary)
		l.ExpectLua("a tag that the source has dropped", `return second.tags.zone`, "nil")
		l.ExpectLua("a tag that the policy has set", `return second.tags.own`, "7")

		l.RunLua(`listed[3] = { "192.168.0.3", state = "maintenance" }`)
		expectSettledMembers(l, "with a third server in maintenance", firstIsCanary)

		// The source now fails, so the tags and the maintenance can only come from before the reload.
		l.Load(policy + `listed = false`)
		expectSettledMembers(l, "after a reload", firstIsCanary)
	})
}

func TestTiersHoldUnderEveryPolicyFunction(t *testing.T) {
	// A tier that is not a number counts as the first.
	const entries = `
  { "192.168.0.1", tags = { tier = 2, a = 1 } },
  { "192.168.0.2", tags = { tier = 1, a = 1 } },
  { "192.168.0.3", tags = { tier = "web", a = 1 } }`
	functions := []string{
		`nil`,
		`function(vs) return vs:up() end`,
		`policy.standard {}`,
		`policy.standard { panic = "50%" }`,
		`policy.ldirectord {}`,
		`policy.blue_green { blue = { tags = { a = 1 } }, green = { tags = { a = 2 } }, active = "blue" }`,
	}
	for _, function := range functions {
		t.Run(function, func(t *testing.T) {
			policytest.WithActivePolicy(t, listedServersPolicy("policy = "+function+",", entries), func(l *policytest.Live) {
				expectSettledMembers(l, "at first", "192.168.0.3:80*1")

				l.FailChecks("192.168.0.3:80")
				expectSettledMembers(l, "while the first tier is down", "192.168.0.2:80*1")

				l.RunLua(`web:find("192.168.0.2:80"):maintenance()`)
				expectSettledMembers(l, "while the next is in maintenance", "192.168.0.1:80*1")

				l.PassChecks("192.168.0.3:80")
				expectSettledMembers(l, "after the first tier has recovered", "192.168.0.3:80*1")

				// The policy functions differ in whether they keep a server with weight 0 in the table.
				l.RunLua(`listed[3].weight = 0`)
				l.Advance(settleTime)
				serving := strings.TrimSuffix(l.Members(policytest.Service), " 192.168.0.3:80*0")
				l.Expect("members while the first tier has weight 0", serving, "192.168.0.1:80*1")
			})
		})
	}
}

func TestThePrimaryIsNotChosenFromABackupTier(t *testing.T) {
	const entries = `{ "192.168.0.1", tags = { tier = 1 } }, "192.168.0.2"`
	policy := listedServersPolicy(`policy = policy.primary { roles = false },`, entries)
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		expectSettledMembers(l, "at first", "192.168.0.2:80*1")
	})
}

// Policies for earlier releases may give their declared servers a tag named tier for their own purposes.
func TestTheTierOfADeclaredServerIsAnOrdinaryTag(t *testing.T) {
	const fields = `policy = policy.standard {}, real_server "192.168.0.1:80" { tags = { tier = 1 } },`
	policytest.WithActivePolicy(t, listedServersPolicy(fields, `"192.168.0.2"`), func(l *policytest.Live) {
		expectSettledMembers(l, "at first", "192.168.0.1:80*1 192.168.0.2:80*1")
	})
}

// entriesWithSlots lists a server in slot a, one in slot b, and one without tags.
const entriesWithSlots = `
  { "192.168.0.1", tags = { slot = "a" } },
  { "192.168.0.2", tags = { slot = "b" } },
  "192.168.0.3"`

func TestBackupsCanBeSelectedByTag(t *testing.T) {
	const fields = `policy = policy.standard { quorum = 2, backups = { tags = { slot = "b" } } },`
	policytest.WithActivePolicy(t, listedServersPolicy(fields, entriesWithSlots), func(l *policytest.Live) {
		expectSettledMembers(l, "with the quorum", "192.168.0.1:80*1 192.168.0.3:80*1")

		l.FailChecks("192.168.0.3:80")
		expectSettledMembers(l, "without the quorum", "192.168.0.2:80*1")
	})
}

func TestBlueAndGreenCanBeSelectedByTag(t *testing.T) {
	const fields = `policy = policy.blue_green {
  blue = { tags = { slot = "a" } }, green = { tags = { slot = "b" } },
  active = function() return colour end, every = "1s",
},`
	policy := listedServersPolicy(fields, entriesWithSlots) + `colour = "blue"`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		expectSettledMembers(l, "of blue", "192.168.0.1:80*1")

		l.RunLua(`colour = "green"`)
		expectSettledMembers(l, "of green", "192.168.0.2:80*1")

		l.RunLua(`listed[3] = { "192.168.0.3", tags = { slot = "b" } }`)
		expectSettledMembers(l, "after a server has got green's tag", "192.168.0.2:80*1 192.168.0.3:80*1")
	})
}

func TestAGroupOfServersNeedsEitherAddressesOrTags(t *testing.T) {
	functions := []string{
		`policy.standard { backups = { { tags = "b" } } }`,
		`policy.standard { backups = { "192.168.0.1:80", tags = { a = 1 } } }`,
		`policy.blue_green { blue = { tags = {} }, green = { tags = { a = 1 } }, active = "blue" }`,
	}
	for _, function := range functions {
		source := "local asked = check.tcp {} " + listedServersPolicy("policy = "+function+",", "")

		policytest.ExpectLoadError(t, source, policy.Options{}, "want either addresses, or tags")
	}
}

// The options of add describe the server as an entry of a source does, so only another add changes them. In
// membershipPolicy, the virtual server web has the one server 192.168.0.1:80.
func TestEachAddReplacesTheTagsAndTheStateOfAServer(t *testing.T) {
	policytest.WithActivePolicy(t, membershipPolicy+`added = false`, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`added = web:add("192.168.0.2:80", { tags = { zone = "b" }, state = "drain" })`)
		l.ExpectLua("zone and state", `return added.tags.zone, added.state`, "b draining")

		l.RunLua(`added:resume()`)
		expectSettledMembers(l, "after a resume", "192.168.0.1:80*1")

		l.RunLua(`web:add("192.168.0.2:80")`)
		expectSettledMembers(l, "after an add without options", "192.168.0.1:80*1 192.168.0.2:80*1")
		l.ExpectLua("zone after an add without options", `return added.tags.zone`, "nil")

		l.RunLua(`web:add("192.168.0.2:80", { tags = { tier = 1 } })`)
		expectSettledMembers(l, "after an add as a backup", "192.168.0.1:80*1")
		l.ExpectLua("tier", `return added.tier`, "1")
	})
}

func TestAddResolvesAHostName(t *testing.T) {
	policytest.WithActivePolicy(t, membershipPolicy, func(l *policytest.Live) {
		got := l.Lua(`local rs = assert(web:add("localhost:80")) return rs.name, rs.addr`)

		l.Expect("name and address", got, "localhost 127.0.0.1:80")
	})
}

// With slow_start, the weight of a new server rises gradually. That needs other servers to take its share meanwhile.
func TestServersThatJoinOthersStartSlowly(t *testing.T) {
	const (
		slowStart = `slow_start = "60s",`
		entries   = `{ "192.168.0.1", weight = 100 }, { "192.168.0.2", weight = 100 }`

		listSlowServers = `
			local slow = {}
			for _, rs in ipairs(web:up()) do
			  if rs.effective_weight < 20 then slow[#slow + 1] = rs.ip end
			end
			return table.concat(slow, " ")`
	)
	policytest.WithActivePolicy(t, listedServersPolicy(slowStart, entries), func(l *policytest.Live) {
		expectSettledMembers(l, "of the first list", "192.168.0.1:80*100 192.168.0.2:80*100")

		l.RunLua(`listed[3] = { "192.168.0.3", weight = 100 }`)
		l.Advance(settleTime)
		l.ExpectLua("slow after a new entry", listSlowServers, "192.168.0.3")
		l.Advance(time.Minute)

		l.RunLua(`web:add("192.168.0.4:80", { weight = 100, at_once = true })`)
		l.Advance(settleTime)
		l.ExpectLua("slow after an add", listSlowServers, "192.168.0.4")
		l.Advance(time.Minute)

		l.RunLua(`web:remove("192.168.0.4:80")`)
		expectSettledMembers(l, "after a removal", "192.168.0.1:80*100 192.168.0.2:80*100 192.168.0.3:80*100")

		l.RunLua(`listed = { { "192.168.0.5", weight = 100 }, { "192.168.0.6", weight = 100 } }`)
		expectSettledMembers(l, "after all were replaced", "192.168.0.5:80*100 192.168.0.6:80*100")

		const declared = `real_server "192.168.0.7:80" { weight = 100 },`
		l.Load(listedServersPolicy(slowStart+declared, `{ "192.168.0.5", weight = 100 }`))
		l.Advance(settleTime)
		l.ExpectLua("slow after a reload has declared a server", listSlowServers, "192.168.0.7")
	})
}
