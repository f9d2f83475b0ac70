package simulate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lib"
	"luavs/luaapi/stubs"
)

// A stubbedFunction is a function in the editor definitions.
type stubbedFunction struct {
	name       string // such as "http.get" or "RealServer:drain"
	parameters []string
}

var functionStub = regexp.MustCompile(`(?m)^function ([\w.:]+)\((.*)\)`)

// stubbedFunctions returns the functions of each file of definitions.
func stubbedFunctions(t *testing.T) map[string][]stubbedFunction {
	files, err := stubs.Files()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]stubbedFunction{}
	for file, text := range files {
		for _, m := range functionStub.FindAllStringSubmatch(string(text), -1) {
			all[file] = append(all[file], stubbedFunction{m[1], strings.Fields(m[2])})
		}
	}
	return all
}

// usesOfFurtherArguments show that the functions without a limit use what they get.
var usesOfFurtherArguments = map[string]string{
	"spawn":      `wait(spawn(function(_, last) assert(last == "x") end, 1, "x"))`,
	"try":        `assert(select(4, try(1, 2, 3, "x")) == "x")`,
	"must":       `assert(select(4, must(1, 2, 3, "x")) == "x")`,
	"table.pack": `assert(table.pack(1, "x")[2] == "x")`,
	"exec.quote": `assert(exec.quote("a", "x") == "'a' 'x'")`,
	"log.debug":  `log.debug(1, 2, "x")`,
	"log.info":   `log.info(1, 2, "x")`,
	"log.warn":   `log.warn(1, 2, "x")`,
	"log.error":  `log.error(1, 2, "x")`,
	"bytes.pack": `assert(not pcall(bytes.pack, "B", 1, 2))`,
}

// callWithSurplus returns a line of Lua that calls the function with one argument too many. The others are nil, so
// most calls then fail.
func (f stubbedFunction) callWithSurplus() string {
	if use, takesAny := usesOfFurtherArguments[f.name]; takesAny {
		return use
	}
	return fmt.Sprintf(`pcall(function() %s(%s"surplus") end)`, f.name, strings.Repeat("nil, ", len(f.parameters)))
}

// The objects have the names of their classes in the definitions. Each of these texts must stay on one line.
const (
	objectsOfAPolicy = `local VirtualServer = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" } ` +
		`local Handler = on("stop", print) local counter, gauge = metrics.counter "c_total", metrics.gauge "g" ` +
		`after(0, function() local RealServer, Job, Task = VirtualServer.servers[1], after("1h", print), spawn(print) ` +
		`local service = ipvs.service { addr = "10.0.0.2:80" } ` +
		`local result, stream = try(http.get "http://a/"), try(http.stream "http://a/") ` +
		`local connection, socket = try(tcp.connect "192.168.0.1:80"), try(udp.connect "192.168.0.1:80") `
	objectsOfATest = `local Test, TestServer, TestTrack, TestMock = t, t:server "192.168.0.1:80", t:track "a", t:answer("http.get", {}) ` +
		`local TestConnection = t:connect "10.0.0.1:80" `
)

func TestEachFunctionUsesOrReportsAnArgumentTooMany(t *testing.T) {
	var ofPolicies []stubbedFunction
	stubs := stubbedFunctions(t)
	for _, file := range slices.Sorted(maps.Keys(stubs)) {
		if file != "test.d.lua" && file != "keepalived.d.lua" {
			ofPolicies = append(ofPolicies, stubs[file]...)
		}
	}
	const play = `for _, call in ipairs { "http.get", "tcp.connect", "udp.connect" } do t:answer(call, {}, {}) end
t:load "p.lua" t:wait "10s"`

	t.Run("policy", func(t *testing.T) {
		policy := loadsTheLibrary() + objectsOfAPolicy + pausedCallsOf(ofPolicies) + "end)"
		expectReports(t, runStory(t, policy, play), "p.lua", 2, ofPolicies)
	})
	t.Run("keepalived", func(t *testing.T) {
		// The block url is a callable table, because url is also a module.
		// TestASurplusArgumentOfKeepalivedsURLIsAnError in package policy covers it.
		words := slices.DeleteFunc(stubs["keepalived.d.lua"], func(f stubbedFunction) bool { return f.name == "url" })
		policy := `require "keepalived" after(0, function()` + pausedCallsOf(words) + "end)"
		expectReports(t, runStory(t, policy, play), "p.lua", 2, words)
	})
	t.Run("test", func(t *testing.T) {
		methods := stubs["test.d.lua"]
		policy := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
vrrp "web" { interface = "eth0", id = 1, addresses = { "10.0.0.1/32" }, track = { { check.interface "eth0", name = "a" } } }`
		expectReports(t, runStory(t, policy, `local _, TestDirector = t:pair() t:load "p.lua" `+objectsOfATest+callsOf(methods)), "p_test.lua", 3, methods)
	})
}

// loadsTheLibrary returns Lua code that makes the checks of the library, which an active policy can no longer do.
func loadsTheLibrary() (code string) {
	for _, name := range lib.Names() {
		if strings.HasPrefix(name, "check.") {
			code += "assert(" + name + ") "
		}
	}
	return code
}

// callsOf returns a new line for each function.
func callsOf(functions []stubbedFunction) string {
	lines := "\n"
	for _, f := range functions {
		lines += f.callWithSurplus() + "\n"
	}
	return lines
}

// pausedCallsOf is [callsOf] for a job. Each line begins with a wait, which renews the CPU budget: under the race
// detector, all calls together can exceed it. A test file needs no waits, because it has the larger budget for loading.
func pausedCallsOf(functions []stubbedFunction) string {
	return strings.ReplaceAll(callsOf(functions), "\n", "\nsleep(0) ")
}

// expectReports expects a warning for each function that has a limit. Their calls begin at a line of a file.
func expectReports(t *testing.T, r Result, file string, firstLine int, functions []stubbedFunction) {
	t.Helper()
	if len(functions) == 0 {
		t.Fatal("the definitions have no functions")
	}
	for i, f := range functions {
		at := fmt.Sprintf(`%s:%d" err=`, file, firstLine+i)
		isReported := slices.ContainsFunc(r.Timeline, func(line string) bool {
			return strings.Contains(line, misuse.Ignored) && strings.Contains(line, at)
		})
		if _, isUsed := usesOfFurtherArguments[f.name]; isReported == isUsed {
			t.Errorf("%s: used %v, reported %v", f.name, isUsed, isReported)
		}
	}
}

func TestATestNotesAnIgnoredArgumentAndTakesALastTable(t *testing.T) {
	r := runStory(t, `virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "a" } }
every("1s", function() time.now "UTC" end)`, `t:load "p.lua"
t:server("a"):maintenance("disk", { duration = "1m" })
t:expect("web", {})
t:expect("web", { "a" }, { within = "61s" })`)
	if len(r.Gaps) != 1 || !strings.Contains(r.Gaps[0], `p.lua:2" err="time.now: takes no arguments"`) {
		t.Errorf("got the notes %q", r.Gaps)
	}
}
