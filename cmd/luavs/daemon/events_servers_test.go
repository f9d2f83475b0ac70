package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// leavingVariables begins the policy.
const leavingVariables = "local declared, added, discovered, monitored, backup, sorry, page, deleted, moved, source_id, no_service, port "

// leavingPolicy follows the assignments of a [serverKind] and of an edit. It tells the events of all servers but the
// neighbour. Its drains last longer than the identity of a server would be kept without them.
const leavingPolicy = `
local vm = { "192.168.0.2:80", name = "vm", tags = { zone = "a" } }
local function declare_vm() return real_server(vm[1]) { name = vm.name, tags = vm.tags } end
local function inventory(id)
  return source.lua { id = id, every = "5s", allow_empty = true, function() return store.get "unlisted" and {} or { vm } end }
end

web = false
if not no_service then
  local fields = {
    real_server "192.168.0.1:80" { name = "neighbour" },
    check = check.lua { every = "5s", rise = 1, fall = 1, function(rs) return not store.get(rs.name .. " fails") end },
  }
  if not deleted then
    fields[2] = declared and declare_vm() or nil
    fields.servers_from = discovered and inventory(source_id or "inventory") or nil
    fields.policy = backup and policy.standard { backups = { vm[1] } } or sorry and policy.standard { sorry_server = vm[1] } or nil
    fields.sorry_redirect = page and "http://sorry.example.org/" or nil
  end
  fields.drain = not monitored and "3m" or nil
  web = monitored and monitor "web" (fields) or virtual_server("10.0.0.1:" .. (port or 80))(fields)
end
virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80" { name = "neighbour" }, servers_from = moved and inventory "inventory" or nil }

on({ "removed", "drained", "down", "problem", "resolved" }, function(ev)
  if ev.name and ev.name ~= "server-down" then return end
  local rs = ev.server
  if rs.ip ~= "192.168.0.1" then tell(ev.kind, rs.name, rs.addr, tostring(rs.tags.zone), tostring(rs.origin)) end
end)
`

const (
	addVM         = `try(web:add("192.168.0.2:80", { name = "vm", tags = { zone = "a" } }))`
	failVM        = `store.set("vm fails", true)`
	failNeighbour = `store.set("neighbour fails", true)`

	// These are the name, the address, a tag and the origin.
	declaredVM   = "vm 192.168.0.2:80 a declared"
	addedVM      = "vm 192.168.0.2:80 a added"
	discoveredVM = "vm 192.168.0.2:80 a inventory"
	namelessVM   = "192.168.0.2:80 192.168.0.2:80 nil declared"
)

// A serverKind is a way to get an address into a virtual server. Its traits become true variables of the policy.
type serverKind struct{ traits, setUp, identity string }

var serverKinds = []serverKind{
	{"declared", "", declaredVM},
	{"added", addVM, addedVM},
	{"discovered", "", discoveredVM},
	{"declared monitored", "", declaredVM},
	{"discovered monitored", "", discoveredVM},
	{"declared backup", failNeighbour, declaredVM},
	{"sorry", failNeighbour, namelessVM},
	{"page", failNeighbour, ""},
}

// is reports whether the kind has one of some traits.
func (k serverKind) is(traits string) bool {
	return slices.ContainsFunc(strings.Fields(k.traits), func(own string) bool { return strings.Contains(traits, own) })
}

func (k serverKind) policy(edit string) string {
	return leavingVariables + strings.ReplaceAll(k.traits+" ", " ", " = true ") + edit + leavingPolicy
}

// A wayOut is either code that an operator runs or an edit. Its events are those for a healthy server with clients.
type wayOut struct{ name, traits, code, edit, events string }

const (
	realServers = "declared added discovered"
	everyKind   = realServers + " sorry page"
)

var waysOut = []wayOut{
	{name: "failure", traits: realServers, code: failVM, events: "down problem"},
	{name: "drain", traits: realServers, code: `try(web:find("vm"):drain("test"))`, events: "drained"},
	{name: "not needed", traits: "backup sorry page", code: `store.set("neighbour fails", false)`, events: "drained"},
	{name: "remove", traits: "added", code: `try(web:remove "vm")`, events: "removed drained"},
	{name: "unlisted", traits: "discovered", code: `store.set("unlisted", true)`, events: "removed drained"},
	{name: "deleted", traits: "declared sorry page", edit: "deleted = true", events: "drained"},
	{name: "source deleted", traits: "discovered", edit: "deleted = true", events: "removed drained"},
	{name: "source moved", traits: "discovered", edit: "deleted, moved = true, true", events: "drained"},
	{name: "source replaced", traits: "discovered", edit: `source_id = "other"`},
	{name: "service deleted", traits: everyKind, edit: "no_service = true", events: "drained"},
	{name: "another port", traits: everyKind, edit: "port = 81", events: "drained"},
}

// An interlude follows the way out, before any drain or problem is over.
type interlude struct {
	name              string
	play              func(*eventRig)
	editsWhileStopped bool
}

var interludes = []interlude{
	{name: "undisturbed", play: func(*eventRig) {}},
	{name: "reload", play: (*eventRig).reload},
	{name: "restart", play: (*eventRig).restart},
	{name: "reboot", play: (*eventRig).reboot},
	{name: "edited while stopped", play: func(*eventRig) {}, editsWhileStopped: true},
}

// A departure is one cell of the table.
type departure struct {
	kind      serverKind
	way       wayOut
	interlude interlude
	wasDead   bool
}

// An event about a server has its name, address, tags and origin, also after the server has gone. What an event opens,
// another closes, except where docs/reference/events.md says that it cannot.
func TestEventsOfServersThatLeave(t *testing.T) {
	servertest.Slow(t)
	for _, kind := range serverKinds {
		for _, way := range waysOut {
			for _, interlude := range interludes {
				for past, wasDead := range map[string]bool{"healthy": false, "dead": true} {
					d := departure{kind, way, interlude, wasDead}
					if d.isPossible() {
						name := strings.Join([]string{kind.traits, past, way.name, interlude.name}, ",")
						t.Run(name, func(t *testing.T) {
							servertest.Sampled(t)
							withEventRig(t, "leaves", kind.policy(""), d.play)
						})
					}
				}
			}
		}
	}
}

func (d departure) isPossible() bool {
	// These ways leave a server under the same checks, so they change nothing for a dead one.
	staysChecked := slices.Contains([]string{"failure", "not needed", "source replaced", "another port"}, d.way.name)
	switch {
	case d.wasDead && (staysChecked || !d.kind.is(realServers)):
		return false
	case d.interlude.editsWhileStopped && d.way.edit == "":
		return false
	}
	return d.kind.is(d.way.traits)
}

func (d departure) play(r *eventRig) {
	r.eval("do " + d.kind.setUp + " end")
	advance(10 * time.Second)
	r.connectClients()
	if d.wasDead {
		r.eval(failVM)
		advance(20 * time.Second)
		r.expectNews("down "+d.kind.identity, "problem "+d.kind.identity)
	}

	r.write(sitePolicy, d.kind.policy(d.way.edit))
	switch {
	case d.way.edit == "":
		r.eval(d.way.code)
	case d.interlude.editsWhileStopped:
		r.restart()
	default:
		r.reload()
	}
	advance(7 * time.Second)
	d.interlude.play(r)
	advance(200 * time.Second)

	r.expectNews(d.wantedEvents()...)
}

func (d departure) wantedEvents() (events []string) {
	kinds := strings.Fields(d.way.events)
	// A drain does not end the problem of a server that is still listed and dead.
	if d.wasDead && d.way.name != "drain" {
		kinds = append(kinds, "resolved")
	}
	// Checks start without a state if the kernel lacks their service, and it never has a monitor.
	restartsMonitor := d.kind.is("monitored") && d.interlude.name == "restart"
	losesHealth := restartsMonitor || d.interlude.name == "reboot"
	if d.way.name == "failure" && losesHealth {
		kinds = append(kinds, "down")
	}

	// Only a command starts a drain if there are no connections to wait for.
	hasClients := !d.wasDead && !d.kind.is("monitored")
	hasDrain := hasClients || d.way.name == "drain"
	// The name and the tags of a declared server are not saved until it is removed, but a problem has the name.
	isForgotten := d.kind.is("declared") && d.interlude.editsWhileStopped
	endsService := d.way.name == "service deleted" || d.way.name == "another port"
	for _, kind := range kinds {
		switch {
		case d.kind.is("page"), kind == "drained" && !hasDrain:
		case isForgotten && kind == "resolved":
			events = append(events, "resolved vm 192.168.0.2:80 nil declared")
		case isForgotten, kind == "drained" && endsService:
			events = append(events, kind+" "+namelessVM)
		default:
			events = append(events, kind+" "+d.kind.identity)
		}
	}
	return events
}

// A deleted source raises removed only once it is known that no policy uses the machine.
func TestEventsSpareAMachineThatStays(t *testing.T) {
	const (
		prelude = `local function list(id, addr)
		  return source.lua { id = id, every = "1m", function() sleep "2s" return { addr } end }
		end
		local function vm() return list("vm", "192.168.0.2:80") end
		local function neighbour() return list("neighbour", "192.168.0.1:80") end
		on("removed", function(ev) if ev.server.ip == "192.168.0.2" then tell "destroyed" end end) `
		both    = `virtual_server "10.0.0.1:80" { servers_from = { vm(), neighbour() } }`
		without = `virtual_server "10.0.0.1:80" { servers_from = neighbour() }`
		merged  = `virtual_server "10.0.0.1:80" { servers_from = list("neighbour", "192.168.0.2:80") }`
		newPort = `virtual_server "10.0.0.1:80" { real_server "192.168.0.2:81" { forward = "nat" } }`
		sorry   = `virtual_server "10.0.0.1:80" { servers_from = neighbour(), policy = policy.standard { sorry_server = "192.168.0.2:80" } }`
		idle    = `virtual_server "10.0.0.2:80" { servers_from = neighbour() }`
		heir    = `virtual_server "10.0.0.2:80" { servers_from = vm() }`
		broken  = `error "typo"`
	)
	for name, tt := range map[string]struct {
		site         string
		others, want []string
	}{
		"deleted":                        {without, []string{idle}, []string{"destroyed"}},
		"deleted beside a rejected file": {without, []string{broken, idle}, []string{"destroyed"}},
		"deleted in a rejected edit":     {without + broken, []string{idle}, nil},
		"moved to another file":          {without, []string{heir}, nil},
		"moved to a rejected file":       {without, []string{broken, heir}, nil},
		"moved with its virtual server":  {idle, []string{both}, nil},
		"merged into another source":     {merged, []string{idle}, nil},
		"declared with another port":     {newPort, []string{idle}, nil},
		"made the sorry server":          {sorry, []string{idle}, nil},
	} {
		for _, way := range []string{"reload", "restart"} {
			withEventRig(t, name+","+way, prelude+both, func(r *eventRig) {
				r.write("other.lua", prelude+idle)
				r.reload()
				advance(10 * time.Second)

				r.write(sitePolicy, prelude+tt.site)
				for i, other := range tt.others {
					r.write("other.lua", prelude+other)
					if way == "restart" && i == 0 {
						r.restart()
					}
					err := r.admin.Reload(r.Context())
					if !strings.Contains(tt.site+other, broken) {
						must(r.T, err)
					}
					advance(20 * time.Second)
				}

				r.expectNews(tt.want...)
			})
		}
	}
}

// A deleted source raises removed only after an edit of Lua, and not if the source that takes over skips entries.
func TestEventsBelieveOnlyADeliberateDeletionOfASource(t *testing.T) {
	const (
		site = `on("removed", function(ev) tell(ev.server.ip) end)
		function list(id, ...)
		  local entries = { ... }
		  return source.lua { id = id, function() return entries end }
		end
		wanted, heir, invalid = false, false, { "192.168.0.3:81", weight = -1 }
		require "lib.site"
		local pool = data.load("lib/site.json").pool
		virtual_server "10.0.0.1:80" {
		  real_server "192.168.0.1:80",
		  servers_from = wanted and pool and list(pool, "192.168.0.2:80", "192.168.0.3:80") or nil,
		}
		virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80", servers_from = heir or nil }`
		module, export = "lib/site.lua", "lib/site.json"
	)
	for name, tt := range map[string]struct{ file, text, want string }{
		"a gap in an export":            {export, `{}`, ""},
		"an edited module":              {module, "-- retired", "192.168.0.2 192.168.0.3"},
		"one machine moves":             {module, `heir = list("new", "192.168.0.2:81")`, "192.168.0.3"},
		"one moves, and one is skipped": {module, `heir = list("new", "192.168.0.2:81", invalid)`, ""},
		"an unrelated source skips":     {module, `heir = list("new", "192.168.1.1:81", { "192.168.1.2:81", weight = -1 })`, "192.168.0.2 192.168.0.3"},
	} {
		for way, apply := range map[string]func(*eventRig){"reload": (*eventRig).reload, "restart": (*eventRig).restart} {
			withEventRig(t, name+","+way, `on("stop", print)`, func(r *eventRig) {
				write := func(file, text string) {
					must(r.T, os.WriteFile(filepath.Join(r.policyDir, file), []byte(text), 0o600))
				}
				must(r.T, os.Mkdir(filepath.Join(r.policyDir, "lib"), 0o700))
				write(module, "wanted = true")
				write(export, `{"pool": "shop"}`)
				r.write(sitePolicy, site)
				r.reload()
				advance(10 * time.Second)

				write(tt.file, tt.text)
				apply(r)
				advance(time.Minute)

				r.expectNews(strings.Fields(tt.want)...)
			})
		}
	}
}

// A file that is not reloaded may have a list from before the machines have moved there.
func TestEventsAwaitTheSourcesOfAnUnchangedFile(t *testing.T) {
	const (
		site = `on("removed", function() tell "destroyed" end)
		virtual_server "10.0.0.1:80" {
		  real_server "192.168.0.1:80",
		  servers_from = not deleted and source.lua { id = "vm", function() return { "192.168.0.2:80" } end } or nil,
		}`
		other = `local list, began = { "192.168.0.3:80" }, os.time()
		local function poll() return list end
		local function grow() return os.time() > began + 30 and { "192.168.0.2:80" } or list end
		local function stay(publish) publish(list) sleep "1h" end
		local function skip(publish) publish(list, { skipped = { "x" } }) sleep "1h" end
		local function fail(publish) assert(os.time() < began + 5) publish(list) sleep "5s" error "lost" end
		virtual_server "10.0.0.2:80" { servers_from = source.lua { id = "other", %s } }`
	)
	for fields, want := range map[string][]string{
		`poll, every = "1m"`: {"destroyed"},
		`grow, every = "1m"`: nil,
		"watch = stay":       {"destroyed"},
		"watch = skip":       {"destroyed"},
		"watch = fail":       nil,
	} {
		withEventRig(t, fields, site, func(r *eventRig) {
			r.write("other.lua", fmt.Sprintf(other, fields))
			r.watches = true
			r.restart()
			advance(10 * time.Second)

			r.write(sitePolicy, "deleted = true "+site)
			advance(2 * time.Minute)

			r.expectNews(want...)
		})
	}
}

func TestEventsForgetTheDeletionOfASourceThatIsRestored(t *testing.T) {
	discovered := serverKind{traits: "discovered"}
	withEventRig(t, "beside a rejected file", discovered.policy(""), func(r *eventRig) {
		r.write("other.lua", `error "typo"`)
		for _, edit := range []string{"deleted = true", ""} {
			r.write(sitePolicy, discovered.policy(edit))
			if r.admin.Reload(r.Context()) == nil {
				r.Fatal("the other file was not rejected")
			}
			advance(20 * time.Second)
		}
		r.news()
		r.eval(`store.set("unlisted", true)`)
		advance(time.Minute)

		r.write("other.lua", `every("1h", function() end)`)
		r.reload()
		advance(time.Minute)

		r.expectNews("removed "+discoveredVM, "drained "+discoveredVM)
	})
}

func TestEventsTellAServerFromTheNextOneAtItsAddress(t *testing.T) {
	policy := leavingVariables + `successor = false on("removed", function() sleep "5s" end)` + leavingPolicy
	withEventRig(t, "dead and replaced", policy, func(r *eventRig) {
		r.eval(addVM)
		advance(10 * time.Second)
		r.eval(failVM)
		advance(20 * time.Second)
		r.expectNews("down "+addedVM, "problem "+addedVM)

		r.eval(`web:remove "vm" successor = web:add("192.168.0.2:80", { name = "next", tags = { zone = "b" } })`)
		advance(time.Minute)
		r.eval(`tell(successor.name, successor.tags.zone)`)

		r.expectNews("removed "+addedVM, "resolved "+addedVM, "next b")
	})
}

func TestEventsOfARemovedServerShareItsObject(t *testing.T) {
	policy := leavingVariables + leavingPolicy + `notes = {}
	on("removed", function(ev)
	  local _, err = pcall(function() ev.server.weight = 2 end)
	  tell(notes[ev.server], ev.server.tags.written, tostring(err):match "is not a server")
	end)`
	withEventRig(t, "retagged and removed", policy, func(r *eventRig) {
		r.eval(`local rs = web:add("192.168.0.2:80", { tags = { zone = "old" } }) rs.tags.written = "tag" notes = { [rs] = "note" }`)
		r.eval(addVM)
		advance(10 * time.Second)

		r.eval(`web:remove "vm"`)
		advance(10 * time.Second)

		r.expectNews("removed "+addedVM, "drained "+addedVM, "note tag is not a server")
	})
}

// The machines that a sibling lists never leave the virtual server, but they show that it takes over.
func TestEventsSpareAMachineThatASiblingSourceSkips(t *testing.T) {
	const site = `on("removed", function(ev) tell(ev.server.ip) end)
	local function old() return source.lua { id = "old", function() return { "192.168.0.2:80", "192.168.0.3:80" } end } end
	local new = source.lua { id = "new", function() return { "192.168.0.2:80", { "192.168.0.3:80", weight = -1 } } end }
	virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", servers_from = { %s } }`
	for _, sources := range []string{"old(), new", "new, old()"} {
		for way, apply := range map[string]func(*eventRig){"reload": (*eventRig).reload, "restart": (*eventRig).restart} {
			withEventRig(t, sources+","+way, fmt.Sprintf(site, sources), func(r *eventRig) {
				advance(10 * time.Second)

				r.write(sitePolicy, fmt.Sprintf(site, "new"))
				apply(r)
				advance(time.Minute)

				r.expectNews()
			})
		}
	}
}

func TestEventsSpareOnlyTheSourceWhoseMachinesMayBeSkipped(t *testing.T) {
	const site = `on("removed", function(ev) tell(ev.server.ip) end)
	local function old(list) return not deleted and source.lua { id = "old", function() return list end } or nil end
	local new = source.lua { id = "new", function() return { "192.168.0.2:80", { "192.168.0.3:80", weight = -1 } } end }
	virtual_server "10.0.0.1:80" { servers_from = { new, old { "192.168.0.2:80", "192.168.0.3:80" } } }
	virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80", servers_from = old { "192.168.0.3:81", "192.168.1.1:80" } }`
	for way, apply := range map[string]func(*eventRig){"reload": (*eventRig).reload, "restart": (*eventRig).restart} {
		withEventRig(t, way, site, func(r *eventRig) {
			advance(10 * time.Second)

			r.write(sitePolicy, "deleted = true "+site)
			apply(r)
			advance(time.Minute)

			r.expectNews("192.168.1.1")
		})
	}
}
