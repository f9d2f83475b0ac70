package reload

import (
	"strings"
	"testing"
)

// farm is a module whose function declares the virtual server 10.0.0.1:80 with the weight w.
var farm = "return function(w) " + strings.TrimSpace(serviceWithWeight(1, "w")) + " end"

func TestFilesBesideThePolicyAreReloadedWithIt(t *testing.T) {
	const policy = `for _, row in ipairs(data.load "web.csv") do
		virtual_server(row.vip .. ":80") { real_server "192.168.0.1:80" { weight = row.weight } }
	end`
	s := oneFile.with(files{"web.lua": policy, "web.csv": "vip,weight\n10.0.0.1,1\n", "rest.csv": "x\n"})
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1")

		b.write("web.csv", "vip,weight\n10.0.0.1,5\n10.0.0.2,1\n")
		b.awaitTable("1=5 2=1")

		b.write("web.csv", "vip,weight\n10.0.0.1\n")
		b.awaitProblems("wrong number of fields")
		b.awaitTable("1=5 2=1")

		b.remove("web.csv")
		b.awaitProblems("no such file")
		b.awaitTable("1=5 2=1")

		b.write("web.csv", "vip,weight\n10.0.0.1,7\n")
		b.awaitNoProblems()
		b.awaitTable("1=7")
	})
}

func TestRequiredFilesAreReloadedToo(t *testing.T) {
	s := oneFile.with(files{
		"web.lua":      "require 'lib.farm'(require 'weight')",
		"lib/farm.lua": farm,
		"weight.lua":   "return 3",
	})
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=3")

		b.write("weight.lua", "return 4")
		b.awaitTable("1=4")

		b.write("lib/farm.lua", edit(farm, "weight = w", "weight = w * 2"))
		b.awaitTable("1=8")

		b.write("lib/farm.lua", farm+" end")
		b.awaitProblems("lib/farm.lua:1")
		b.awaitTable("1=8")

		b.remove("lib/farm.lua")
		b.awaitProblems("no such file")
		b.awaitTable("1=8")

		b.write("lib/farm.lua", farm)
		b.awaitNoProblems()
		b.awaitTable("1=4")
	})
}

func TestAFileWithAMistakeKeepsItsActiveVersion(t *testing.T) {
	oneFile.simulate(t, func(t *testing.T, b *testbed) {
		for _, step := range []struct{ text, problem string }{
			{strings.TrimSuffix(service(1, 2), "}\n"), "web.lua:1"},
			{"virtual_server '10.0.0.1:80' { wight = 1 }", "web.lua:1"},
			{"error('no')", "web.lua:1"},
			{"\n  \n", "the file is empty"},
		} {
			b.write("web.lua", step.text)
			b.awaitProblems(step.problem)
			b.awaitTable("1=1")
		}

		b.remove("web.lua")
		b.awaitProblems("no such file")
		b.awaitTable("1=1")

		b.write("web.lua", service(1, 3))
		b.awaitNoProblems()
		b.awaitTable("1=3")
	})
}

func TestADirectoryIsReloadedWithItsFiles(t *testing.T) {
	twoFiles.simulate(t, func(t *testing.T, b *testbed) {
		b.writeAll(files{"c.lua": service(3, 1), "notes.txt": "not a policy", ".hidden.lua": "not a policy either"})
		b.awaitTable("1=1 2=1 3=1")

		b.remove("a.lua")
		b.awaitTable("2=1 3=1")

		// A second file may declare a service only once the first one is removed.
		b.write("d.lua", service(2, 9))
		b.awaitProblems("is already declared by policy")
		b.awaitTable("2=1 3=1")

		b.remove("b.lua")
		b.awaitTable("2=9 3=1")
		b.awaitNoProblems()
	})
}

func TestAnEmptyOrMissingDirectoryKeepsItsServices(t *testing.T) {
	setup{files: files{"a.lua": service(1, 1)}}.simulate(t, func(t *testing.T, b *testbed) {
		b.remove("a.lua")
		b.awaitProblems("no *.lua files")
		b.expectTableAfter(2*absenceGrace, "1=1")

		b.remove(".")
		expectError(t, b.set.Reload(t.Context()), "no such file")
		b.awaitTable("1=1")
	})
}

func TestReloadLoadsUnchangedFilesToo(t *testing.T) {
	oneFile.simulate(t, func(t *testing.T, b *testbed) {
		old := b.active("web.lua")

		b.reload()

		if current := b.active("web.lua"); current == old || current == nil {
			t.Error("want a newly loaded policy to be active")
		}
	})
}

func TestAMissingFileDoesNotBlockTheOthers(t *testing.T) {
	setup{files: twoFiles.files, paths: []string{"a.lua", "b.lua"}}.simulate(t, func(t *testing.T, b *testbed) {
		b.remove("a.lua")
		b.write("b.lua", service(2, 8))

		b.awaitTable("1=1 2=8")
		b.awaitProblems("a.lua: no such file")
	})
}

func TestAnOrdinaryReloadWarnsOfNothing(t *testing.T) {
	threeSites.simulate(t, func(t *testing.T, b *testbed) {
		b.write("a.lua", service(1, 2))

		b.reload()

		b.expectLogged("replaced policy is still running", 0)
		b.expectLogged("too large to be saved", 0)
	})
}

func TestAnUnchangedPolicyThatReadsFilesIsNotLoadedAgain(t *testing.T) {
	threeSites.simulate(t, func(t *testing.T, b *testbed) {
		must(t, b.reloadChanged())

		b.expectLoads(3, 0)
	})
}
