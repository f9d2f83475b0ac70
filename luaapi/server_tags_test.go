package luaapi

import (
	"strings"
	"testing"
	"time"
)

// listing returns a policy whose source lists the global listed, which begins with the given entries.
func listing(fields, entries string) string {
	return `listed = { ` + entries + ` }
web = virtual_server "10.0.0.1:80" {
  check = asked, scheduler = "wrr", ` + fields + `
  servers_from = source.lua { every = "1s", function() return listed end },
}`
}

// serve runs code, and wants a table a few seconds later, such as "1*9 2*1".
func (l *live) serve(code, want string) {
	l.Helper()
	l.expect(code, l.lua(code), "")
	l.pass(4 * time.Second)
	l.expect(code, strings.NewReplacer("192.168.0.", "", ":80", "").Replace(l.members(shop)), want)
}

func TestCanariesFollowTheTagsOfAList(t *testing.T) {
	src := listing(`policy = policy.canary { share = "10%" },`, `"192.168.0.1", { "192.168.0.2", tags = { canary = true, zone = "b" } }`)
	withActivePolicy(t, src+` two = false`, func(l *live) {
		l.serve(``, "1*9 2*1")
		status, _ := l.engine.Status(l.Context())
		if tags := status.Policies[0].Services[0].Servers[1].Tags; tags["zone"] != "b" {
			l.Errorf("the status has the tags %v", tags)
		}
		l.lua(`two = web.servers[2]; two.tags.own = 7`)
		l.serve(`listed = { { "192.168.0.1", tags = { "canary" } }, { "192.168.0.2", tags = { canary = "false" } } }`, "1*1 2*9")
		l.expect("an old object", l.lua(`return two.tags.zone, two.tags.own`), "nil 7")
		l.serve(`listed[3] = { "192.168.0.3", state = "maintenance" }`, "1*1 2*9")
		l.load(src + ` listed = false`)
		l.serve(`-- tags and states outlast a reload without a list`, "1*1 2*9")
	})
}

func TestTiersHoldUnderEveryPolicy(t *testing.T) {
	const entries = `{ "192.168.0.1", tags = { tier = 2, a = 1 } }, { "192.168.0.2", tags = { tier = 1, a = 1 } }, { "192.168.0.3", tags = { tier = "web", a = 1 } }`
	for _, policy := range []string{
		`nil`, `function(vs) return vs:up() end`, `policy.standard {}`, `policy.standard { panic = "50%" }`, `policy.ldirectord {}`,
		`policy.blue_green { blue = { tags = { a = 1 } }, green = { tags = { a = 2 } }, active = "blue" }`,
	} {
		t.Run(policy, func(t *testing.T) {
			withActivePolicy(t, listing("policy = "+policy+",", entries), func(l *live) {
				l.serve(``, "3*1")
				l.serve(`health["192.168.0.3:80"] = false`, "2*1")
				l.serve(`web:find("192.168.0.2:80"):maintenance()`, "1*1")
				l.serve(`health = {}`, "3*1")
				l.lua(`listed[3].weight = 0`)
				l.pass(4 * time.Second)
				l.expect("weight 0", strings.TrimSuffix(l.members(shop), " 192.168.0.3:80*0"), "192.168.0.1:80*1")
			})
		})
	}
}

func TestThePrimaryIsNoBackup(t *testing.T) {
	src := listing(`policy = policy.primary { roles = false },`, `{ "192.168.0.1", tags = { tier = 1 } }, "192.168.0.2"`)
	withActivePolicy(t, src, func(l *live) { l.serve(``, "2*1") })
}

// Released policies may use the name for their own purposes.
func TestTheTierOfADeclaredServerIsAnOrdinaryTag(t *testing.T) {
	withActivePolicy(t, listing(`policy = policy.standard {}, real_server "192.168.0.1:80" { tags = { tier = 1 } },`, `"192.168.0.2"`), func(l *live) {
		l.serve(``, "1*1 2*1")
	})
}

func TestGroupsAreSelectedByTag(t *testing.T) {
	const entries = `{ "192.168.0.1", tags = { slot = "a" } }, { "192.168.0.2", tags = { slot = "b" } }, "192.168.0.3"`
	withActivePolicy(t, listing(`policy = policy.standard { quorum = 2, backups = { tags = { slot = "b" } } },`, entries), func(l *live) {
		l.serve(``, "1*1 3*1")
		l.serve(`health["192.168.0.3:80"] = false`, "2*1")
	})
	const blueGreen = `policy = policy.blue_green {
	  blue = { tags = { slot = "a" } }, green = { tags = { slot = "b" } }, active = function() return colour end, every = "1s" },`
	withActivePolicy(t, `colour = "blue" `+listing(blueGreen, entries), func(l *live) {
		l.serve(``, "1*1")
		l.serve(`colour = "green"`, "2*1")
		l.serve(`listed[3] = { "192.168.0.3", tags = { slot = "b" } }`, "2*1 3*1")
	})
}

func TestInvalidSelectors(t *testing.T) {
	for _, policy := range []string{
		`policy.standard { backups = { { tags = "b" } } }`,
		`policy.standard { backups = { "192.168.0.1:80", tags = { a = 1 } } }`,
		`policy.blue_green { blue = { tags = {} }, green = { tags = { a = 1 } }, active = "blue" }`,
	} {
		_, err := Load(t.Context(), "policy.lua", []byte("local asked = check.tcp {} "+listing("policy = "+policy+",", "")), Options{})
		if err == nil || !strings.Contains(err.Error(), "want either addresses, or tags") {
			t.Errorf("%s: got %v", policy, err)
		}
	}
}

func TestAddedServersHaveTagsAndAState(t *testing.T) {
	withActivePolicy(t, growing+`rs = false`, func(l *live) {
		l.pass(3 * time.Second)
		l.expect("added", l.lua(`rs = web:add("192.168.0.2:80", { tags = { zone = "b" }, state = "drain" }) return rs.tags.zone, rs.state`), "b draining")
		l.serve(`rs:resume()`, "1*1")
		l.serve(`web:add("192.168.0.2:80")`, "1*1 2*1")
		l.expect("tags", l.lua(`return rs.tags.zone`), "nil")
		l.serve(`web:add("192.168.0.2:80", { tags = { tier = 1 } })`, "1*1")
		l.expect("tier", l.lua(`return rs.tier`), "1")
	})
}

func TestAddResolvesAHostName(t *testing.T) {
	withActivePolicy(t, growing, func(l *live) {
		l.expect("added", l.lua(`local rs = assert(web:add("localhost:80")) return rs.name, rs.addr`), "localhost 127.0.0.1:80")
	})
}

func TestServersThatJoinStartSlowly(t *testing.T) {
	const fields = `slow_start = "60s",`
	const first = `{ "192.168.0.1", weight = 100 }, { "192.168.0.2", weight = 100 }`
	withActivePolicy(t, listing(fields, first), func(l *live) {
		ramping := func(code, want string) {
			l.Helper()
			l.lua(code)
			l.pass(4 * time.Second)
			l.expect(code, l.lua(`local slow = ""
				for _, rs in ipairs(web:up()) do slow = slow .. (rs.effective_weight < 20 and rs.ip or "") end
				return slow`), want)
			l.pass(time.Minute)
		}
		l.serve(`-- the first list`, "1*100 2*100")
		ramping(`listed[3] = { "192.168.0.3", weight = 100 }`, "192.168.0.3")
		ramping(`web:add("192.168.0.4:80", { weight = 100, at_once = true })`, "192.168.0.4")
		l.serve(`web:remove("192.168.0.4:80")`, "1*100 2*100 3*100")
		l.serve(`listed = { { "192.168.0.5", weight = 100 }, { "192.168.0.6", weight = 100 } }`, "5*100 6*100")
		l.load(listing(fields+`real_server "192.168.0.7:80" { weight = 100 },`, `{ "192.168.0.5", weight = 100 }`))
		ramping(`-- declared by a reload`, "192.168.0.7")
	})
}
