package reload

import (
	"strings"
	"testing"
	"time"
)

const listedFarm = `
local farm = { name = "web" }
local excluded = data.load("excluded.txt")[1]
for _, row in ipairs(data.load "web.txt") do
  local addr = type(row) == "table" and row.addr or row
  if addr ~= excluded then farm[#farm + 1] = real_server(addr) end
end
virtual_server "10.0.0.1:80" (farm)
`

var withList = oneFile.with(files{
	"web.lua":      listedFarm,
	"web.txt":      "192.168.0.1:80\n",
	"web.csv":      "addr\n192.168.0.1:80\n",
	"web.json":     `["192.168.0.1:80"]`,
	"list.lua":     `return { "192.168.0.1:80" }`,
	"excluded.txt": "192.168.0.9:80\n",
})

func TestATruncatedListDoesNotTakeTheLastServer(t *testing.T) {
	edited := func(old, text string) string { return strings.Replace(listedFarm, old, text, 1) }
	unlessEmpty := edited("virtual_server", "if #farm > 0 then virtual_server") + "end every('1h', function() end)"
	withSource := edited(`name = "web"`, `servers_from = source.lua { function() return { "192.168.0.2:80" } end }`)
	emptied := files{"web.txt": ""}
	for name, tt := range map[string]struct {
		policy    string
		change    files
		isRefused bool
	}{
		"an empty list":             {listedFarm, emptied, true},
		"only a line end":           {listedFarm, files{"web.txt": "\n"}, true},
		"with an unrelated edit":    {listedFarm, files{"web.txt": "", "web.lua": listedFarm + "-- edit"}, true},
		"no virtual server is left": {unlessEmpty, emptied, true},

		"only a comment":          {listedFarm, files{"web.txt": "# none\n"}, false},
		"only a heading":          {edited("web.txt", "web.csv"), files{"web.csv": "addr\n"}, false},
		"an empty array":          {edited("web.txt", "web.json"), files{"web.json": "[]"}, false},
		"other servers":           {listedFarm, files{"web.txt": "192.168.0.2:80\n"}, false},
		"no exclusions":           {listedFarm, files{"excluded.txt": ""}, false},
		"empty already":           {edited(`data.load "web.txt"`, "{}"), files{"excluded.txt": ""}, false},
		"one virtual server goes": {service(2, 1) + unlessEmpty, emptied, false},
		"a source is left":        {withSource, emptied, false},
		"an edit of the policy":   {listedFarm, files{"web.lua": edited("~=", "==")}, false},
		"an edit of a module":     {edited(`data.load "web.txt"`, `(require "list")`), files{"list.lua": "return {}"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			withList.with(files{"web.lua": tt.policy}).simulate(t, func(t *testing.T, b *testbed) {
				b.writeAll(tt.change)
				pass(2 * retryAfter)

				if tt.isRefused {
					b.awaitProblems("run luavs reload")
					b.awaitTable("1=1")
					b.expectLoads(1, 1)
				} else {
					b.expectLoads(2, 0)
				}
			})
		})
	}
}

func TestAnEmptiedListWaitsForServersOrARequest(t *testing.T) {
	withList.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.txt", "")
		b.awaitProblems("web.txt is empty")
		b.write("web.txt", withList.files["web.txt"])
		b.awaitNoProblems()

		b.write("web.txt", "")
		b.awaitProblems("run luavs reload")
		b.reload()
		b.awaitNoProblems()
		expect(t, "servers", len(b.active("web.lua").Config().Services[0].Servers), 0)
	})
}

// withExport has a farm whose server has its own forwarding method, and a second farm in the same file.
var withExport = func() setup {
	saving := oneFile.with(files{"web.json": `[["192.168.0.1:80"], []]`, "web.lua": `
for n, list in ipairs(data.load "web.json") do
  local farm = {}
  for i, addr in ipairs(list) do farm[i] = real_server(addr) { weight = 3, forward = "dr" } end
  virtual_server("10.0.0." .. n .. ":80")(farm)
end
`})
	saving.savesState = true
	return saving
}()

const withoutRows = "[[], []]"

// expectSourceProblem checks the problem of the first virtual server's source. An empty text means that it has none.
func (b *testbed) expectSourceProblem(want string) {
	b.t.Helper()
	var got string
	for _, source := range b.status().Policies[0].Services[0].Sources {
		got += source.Problem
	}
	expectText(b.t, "the problem of the source", got, want)
}

func TestAnExportWithoutRowsKeepsTheServersUntilARequest(t *testing.T) {
	withExport.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.json", `[[], ["192.168.0.2:80"]]`)
		b.expectTableAfter(time.Minute, "1=3 2=3")
		b.expectSourceProblem("run luavs reload")
		table, err := b.kernel.Table()
		must(t, err)
		expect(t, "forwarding", table[0].Destinations[0].Forward.String(), "dr")

		b.write("web.lua", withExport.files["web.lua"]+"-- an edit")
		b.expectTableAfter(time.Minute, "1=3 2=3")
		must(t, b.set.ReloadBeforeUpgrade(t.Context()))
		b.reboot()
		b.expectTableAfter(time.Minute, "1=3 2=3")
		b.expectSourceProblem("run luavs reload")

		b.reload()
		b.expectTableAfter(time.Second, "2=3")
		b.expectSourceProblem("")
		b.reboot()
		b.expectTableAfter(time.Minute, "2=3")
	})
}

func TestTheNextExportReplacesTheKeptServers(t *testing.T) {
	withExport.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.json", withoutRows)
		pass(time.Minute)

		b.write("web.json", `[["192.168.0.2:80"], []]`)

		b.expectTableAfter(time.Minute, "1=3")
		b.expectSourceProblem("")
		expect(t, "server", b.status().Policies[0].Services[0].Servers[0].Addr, "192.168.0.2:80")
	})
}

func TestAStartKeepsTheServersOfAnExportWithoutRows(t *testing.T) {
	withExport.simulate(t, func(t *testing.T, b *testbed) {
		pass(time.Minute)
		b.stop()
		b.write("web.json", withoutRows)

		b.start()

		b.expectTableAfter(time.Minute, "1=3")
		b.expectSourceProblem("run luavs reload")
	})
}

func TestAnEditOfThePolicyStillRemovesTheLastServer(t *testing.T) {
	withExport.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.lua", edit(withExport.files["web.lua"], "ipairs(list)", "ipairs(list and {})"))

		b.expectTableAfter(time.Minute, "")
	})
}

func TestAServerIsKeptOnlyWithItsChecks(t *testing.T) {
	const check = `check = check.lua { function(rs) return rs.ip == "192.168.0.1" end }`
	policy := withExport.files["web.lua"]
	for name, tt := range map[string]struct{ policy, want string }{
		"of the virtual server": {edit(policy, "farm = {}", "farm = { "+check+" }"), "1=3"},
		"of its own":            {edit(policy, "weight = 3", "weight = 3, "+check), ""},
	} {
		t.Run(name, func(t *testing.T) {
			oneDead := files{"web.lua": tt.policy, "web.json": `[["192.168.0.1:80", "192.168.0.2:80"], []]`}
			withExport.with(oneDead).simulate(t, func(t *testing.T, b *testbed) {
				b.expectTableAfter(time.Minute, "1=3")

				b.write("web.json", withoutRows)

				b.expectTableAfter(time.Minute, tt.want)
				b.reboot()
				b.expectTableAfter(time.Minute, tt.want)
			})
		})
	}
}

func TestAPostponedRequestRemovesTheKeptServers(t *testing.T) {
	busy := withExport.files["web.lua"] + `every("5s", function() sleep "1h" end)`
	withExport.with(files{"web.lua": busy}).simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.json", withoutRows)
		b.expectTableAfter(time.Minute, "1=3")

		b.reload()

		b.expectTableAfter(maxPostponement+time.Minute, "")
	})
}

func TestADeletedListIsNotTruncated(t *testing.T) {
	optional := strings.Replace(listedFarm, `data.load "web.txt"`, `pcall(data.load, "web.txt") and data.load "web.txt" or {}`, 1)
	withList.with(files{"web.lua": optional}).simulate(t, func(t *testing.T, b *testbed) {
		b.remove("web.txt")
		pass(2 * retryAfter)

		b.expectLoads(2, 0)
	})
}

func TestOnlyARequestAppliesATruncatedList(t *testing.T) {
	saving := withList
	saving.savesState = true
	saving.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.txt", "")
		expectError(t, b.set.ReloadBeforeUpgrade(t.Context()), "web.txt is empty")

		b.reboot()
		b.expectTableAfter(0, "1=1")
		b.expectTableAfter(2*retryAfter, "1=1")
		b.awaitProblems("web.txt is empty")

		b.reload()
		b.reboot()
		expect(t, "servers", len(b.active("web.lua").Config().Services[0].Servers), 0)
		b.expectLoads(1, 0)
	})
}

func TestAStartJudgesATruncatedFileByTheLastGoodVersion(t *testing.T) {
	const emptyPool = `virtual_server "10.0.0.2:80" {}`
	for _, load := range []time.Duration{0, 2 * time.Second} {
		for name, want := range map[string]string{"excluded.txt": "", "web.txt": withList.files["web.txt"]} {
			saving := withList.with(files{"web.lua": takes(load) + listedFarm + emptyPool})
			saving.savesState = true
			saving.print = withSlowLoads.print
			saving.simulate(t, func(t *testing.T, b *testbed) {
				b.stop()
				b.write(name, "")

				b.start()

				expect(t, "active "+name, string(b.active("web.lua").src.files[name]), want)
			})
		}
	}
}

func TestAModuleThatHasBecomeBlankIsRefused(t *testing.T) {
	saving := withShopModule
	saving.savesState = true
	for name, apply := range map[string]func(*testbed){
		"by itself": func(*testbed) {},
		"a request": func(b *testbed) { expectError(b.t, b.set.Reload(b.t.Context()), "shop.lua has become empty") },
		"a start":   (*testbed).reboot,
	} {
		t.Run(name, func(t *testing.T) {
			for _, blank := range []string{"", " \n"} {
				saving.simulate(t, func(t *testing.T, b *testbed) {
					b.write("shop.lua", blank)

					apply(b)

					b.expectTableAfter(2*retryAfter, "1=1 2=1")
					b.awaitProblems("shop.lua has become empty")

					b.write("shop.lua", "-- closed")
					b.expectTableAfter(quietTime, "1=1")
					b.awaitNoProblems()
				})
			}
		})
	}
}

func TestAModuleThatWasAlwaysEmptyLoads(t *testing.T) {
	saving := withShopModule.with(files{"shop.lua": "", "lib/new.lua": ""})
	saving.savesState = true
	saving.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.lua", service(1, 5)+`require "shop" require "lib.new"`)
		b.expectTableAfter(quietTime, "1=5")

		b.reboot()

		b.expectLoads(1, 0)
	})
}

func TestABlankModuleDelaysNoOtherPolicy(t *testing.T) {
	site := setup{files: files{"web.lua": `require "lib.shop"` + service(1, 1), "lib/shop.lua": service(2, 1), "mail.lua": service(3, 1)}}
	site.simulate(t, func(t *testing.T, b *testbed) {
		b.writeAll(files{"lib/shop.lua": "", "mail.lua": service(3, 5)})

		b.expectTableAfter(quietTime, "1=1 2=1 3=5")
	})
}

func TestARequestAppliesAnEmptiedListThatLoadsSlowly(t *testing.T) {
	slow := withList.with(files{"web.lua": listedFarm + "if #farm == 0 then print 'slow' end"})
	slow.print = func(string) { time.Sleep(2 * quickLoad) }
	slow.configure = skipSlowFiles
	slow.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.txt", "")
		pass(pollInterval)
		b.awaitProblems("run luavs reload")

		b.reload()

		expect(t, "servers", len(b.active("web.lua").Config().Services[0].Servers), 0)
	})
}
