//go:build !race

package simulate

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// faultySite precedes the policies of these tests. Its checks are rare, so that a simulated day is cheap.
const faultySite = `local web = virtual_server "10.0.0.1:80" { name = "web", check = check.tcp { every = "10s" }, ` +
	`real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" } }` + "\n"

// A searchReport is one call of the function that [FaultSearch.Run] gets.
type searchReport struct {
	Result
	test   string
	advice Advice // only in the first
}

// searchFaults must not run in parallel tests. A search limits the process to one thread, so that it is repeatable, and
// the race detector would shuffle its goroutines.
func searchFaults(t *testing.T, policy string, allowedOut ...string) (all []searchReport) {
	servertest.Slow(t)
	secret.Use(secret.Key{}) // as luavs test does, because the timing of health checks follows from the key
	search := FaultSearch{Policy: policy, AllowedOut: allowedOut, Limit: 5 * time.Minute}
	search.Advise = func(a Advice) { all[0].advice = a }
	search.Run(func(r Result, test string) { all = append(all, searchReport{Result: r, test: test}) })
	return all
}

// wantNoFault returns the notes of a search that must pass.
func wantNoFault(t *testing.T, policy string, allowedOut ...string) []string {
	t.Helper()
	return passingSearch(t, policy, allowedOut...).Gaps
}

// wantExemplary is wantNoFault for a policy that users copy, which must also get no hint, except those about a pair
// that contain a text which its page explains.
func wantExemplary(t *testing.T, policy string, explained ...string) []string {
	t.Helper()
	report := passingSearch(t, policy)
	ofPair := slices.DeleteFunc(report.advice.PairHints, func(hint faults.PairHint) bool {
		return slices.ContainsFunc(explained, func(text string) bool { return strings.Contains(hint.Text, text) })
	})
	if len(report.advice.Hints())+len(ofPair) > 0 {
		t.Error(report.advice.Hints(), textsOf(ofPair))
	}
	return report.Gaps
}

func passingSearch(t *testing.T, policy string, allowedOut ...string) searchReport {
	t.Helper()
	reports := searchFaults(t, policy, allowedOut...)
	for _, r := range reports {
		if r.Err != nil {
			t.Errorf("%s: %v\n%s", r.Name, r.Err, r.test)
		}
	}
	return reports[0]
}

// wantFault wants exactly one fault, with a text, and a printed test that fails for the same reason once it is saved.
func wantFault(t *testing.T, policy, text string) (test string) {
	t.Helper()
	reports := searchFaults(t, policy)
	if len(reports) != 1 || !strings.Contains(fmt.Sprint(reports[0].Err), text) {
		t.Fatalf("got %+v, want one fault with %q", reports, text)
	}
	saved := FaultSearch{Policy: policy}.testPath()
	checktest.Write(t, saved, []byte(reports[0].test))
	if err := runFile(t, saved)[0].Err; !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("the saved test ends with %v, want %q\n%s", err, text, reports[0].test)
	}
	return reports[0].test
}

var bugLine = regexp.MustCompile(`(?m)^.* -- bug\n *-- fix: `)

func TestFaultsAreFoundAndTheirFixesPass(t *testing.T) {
	findAndFix(t, map[string]string{
		"interrupted_wait": "web1 in web is healthy, but stays in maintenance",
		"refused_value":    "refused_value.lua:3: store.set:",
		"nil_response":     "nil_response.lua:4:",
		"empty_pool":       "empty_pool.lua:7:",
		"error_page":       "error_page.lua:6:",
	})
}

// To prove that a server stays out takes several simulated days.
func TestExtendedMoreWaysToLeaveAServerOutAreFound(t *testing.T) {
	servertest.Extended(t)
	findAndFix(t, map[string]string{
		"drained_after_failed_call": "web1 in web is healthy, but stays drained",
		"forgotten_variable":        "web1 in web is healthy, but stays drained",
		"lasting_connections":       "web1 in web is healthy, but stays drained",
		"weight_zero":               "web1 in web is healthy, but stays at weight 0",
	})
}

// findAndFix wants a fault in each named file of testdata/faults, and none after its fix. Such a file has a line that
// ends in "-- bug", and its replacement in the comment below it.
func findAndFix(t *testing.T, faults map[string]string) {
	for name, want := range faults {
		t.Run(name, func(t *testing.T) {
			policy := faultySite + read(t, "testdata/faults/"+name+".lua")
			mocks, _ := os.ReadFile("testdata/faults/" + name + "_test.lua") // most have none
			test := wantFault(t, policyWithTests(t, name, policy, string(mocks)), want)

			fixed := policyWithTests(t, name, bugLine.ReplaceAllString(policy, ""), string(mocks))
			wantNoFault(t, fixed)
			checktest.Write(t, FaultSearch{Policy: fixed}.testPath(), []byte(test))
			if err := runFile(t, FaultSearch{Policy: fixed}.testPath())[0].Err; err != nil {
				t.Errorf("the saved test still fails after the fix: %v", err)
			}
		})
	}
}

// The policies have a line with a bug and its fix, like the files of testdata/faults.
func TestFaultSearchComparesEffects(t *testing.T) {
	const pair = `local db = virtual_server "10.0.0.1:5432" { name = "db", check = check.tcp { every = "10s" },
		real_server "192.168.0.1:5432", real_server "192.168.0.2:5432", policy = decide }`
	const lateReaction = `local function decide(vs)
			local primary = vs.servers[store.get("primary", 1)]
			return { primary }, { quorum = primary.failed and "lost" or "gained" }
		end
		` + pair + `
		local function promote() if db.servers[1].failed then %s end end
		on("quorum_lost", function() %s end) -- bug
-- fix: every("1m", promote)`
	for name, c := range map[string]struct{ policy, wantInTest string }{
		// Without a third server in rotation, the decision would wait for the results of the resumed one.
		"a failover at a resume": {`local function decide(vs)
			local first = vs.servers[1]
			local isLost = first.state ~= "up" and first.state ~= "maintenance" -- bug
-- fix: local isLost = first.failed
			return { isLost and vs.servers[2] or first, vs.servers[3] }
		end
		` + strings.Replace(pair, "policy =", `real_server "192.168.0.3:5432", policy =`, 1), `assert(not t:has_served("db", "192.168.0.2:5432")`},
		"a lost call": {
			fmt.Sprintf(lateReaction, `http.post "http://db2/promote"`, `sleep "2m" promote()`), `t:expect_called("http.post"`,
		},
		"a lost failover": {
			fmt.Sprintf(lateReaction, `store.set("primary", 2) db:decide()`, `after("2m", promote)`), `assert(t:has_served(`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			reports := searchFaults(t, policyWithTests(t, "db", c.policy, ""))
			test := reports[0].test
			if len(reports) != 1 || !strings.Contains(test, c.wantInTest) {
				t.Fatalf("got %+v, want one fault whose test has %s", reports, c.wantInTest)
			}

			fixed := policyWithTests(t, "db", bugLine.ReplaceAllString(c.policy, ""), test)
			wantNoFault(t, fixed)
			if err := runFile(t, FaultSearch{Policy: fixed}.testPath())[0].Err; err != nil {
				t.Errorf("the saved test still fails after the fix: %v", err)
			}
		})
	}
}

func TestFaultSearchAcceptsAnIntendedDrain(t *testing.T) {
	policy := policyWithTests(t, "web", faultySite+doctest.Snippet(t, testingPage, "faulty"), "")
	for _, allowed := range []string{"backup", "web1", "192.168.0.1"} {
		wantNoFault(t, policy, allowed)
	}
}

func TestFaultSearchGivesTheSameResultEachTime(t *testing.T) {
	source := faultySite + read(t, "testdata/faults/nil_response.lua")
	first := searchFaults(t, policyWithTests(t, "web", source, ""))[0]
	second := searchFaults(t, policyWithTests(t, "web", source, ""))[0]
	if first.test == "" || first.test != second.test {
		t.Errorf("got the tests\n%s\nand\n%s", first.test, second.test)
	}
}

func TestFaultSearchNeedsAMockToGoFurther(t *testing.T) {
	const (
		source = faultySite + `every("1m", function()
			local report = try(http.get("http://monitor.example.org/load"))
			if report.status == 200 then store.set("load", report:json().load + 1) end
		end)`
		mocks = `test("load", function(t) t:answer("http.get", {}, { json = { load = 3 } }) t:load "web.lua" end)`
	)
	namesCall := func(note string) bool { return strings.Contains(note, "http://monitor.example.org/load") }
	if notes := wantNoFault(t, policyWithTests(t, "web", source, "")); !slices.ContainsFunc(notes, namesCall) {
		t.Errorf("without a mock, the notes are %q", notes)
	}
	if notes := wantNoFault(t, policyWithTests(t, "web", source, mocks)); len(notes) > 0 {
		t.Errorf("with a mock, the notes are %q", notes)
	}
}

// An empty response causes the same error here, but only the error page is the policy's fault.
func TestFaultSearchShowsTheRealCauseOfADoubtedBug(t *testing.T) {
	test := wantFault(t, policyWithTests(t, "web", faultySite+read(t, "testdata/faults/error_page.lua"), ""), "web.lua:6:")
	if !strings.Contains(test, "status = 500") {
		t.Errorf("the test has no error page:\n%s", test)
	}
}

func TestFaultSearchAcceptsABackupThatLeavesAgain(t *testing.T) {
	backup := `name = "web", policy = policy.haproxy { backups = { "192.168.0.2:80" } },`
	wantNoFault(t, policyWithTests(t, "web", strings.Replace(faultySite, `name = "web",`, backup, 1), ""))
}

func TestExtendedFaultSearchDoubtsAnInventedStatus(t *testing.T) {
	servertest.Extended(t)
	for name, c := range map[string]struct{ isFlagged, mock string }{
		"exit code": {`try(exec.run { "test", "-e", "/etc/maint" }).code == 0`, `"exec.run", {}, { code = 1 }`},
		"status":    {`try(http.get("http://cmdb.example.org/disabled")).status == 200`, `"http.get", {}, { status = 404 }`},
	} {
		t.Run(name, func(t *testing.T) {
			source := faultySite + `every("30s", function()
				if ` + c.isFlagged + ` then web.servers[1]:drain("flag") else web.servers[1]:resume() end
			end)`
			if notes := wantNoFault(t, policyWithTests(t, "web", source, "")); len(notes) == 0 {
				t.Error("without a mock, there is no note")
			}
			mocks := `test("normal", function(t) t:answer(` + c.mock + `) t:load "web.lua" end)`
			if notes := wantNoFault(t, policyWithTests(t, "web", source, mocks)); len(notes) > 0 {
				t.Errorf("with a mock, the notes are %q", notes)
			}
		})
	}
}

func TestFaultSearchAcceptsADrainThatLastsAsLongAsAFailure(t *testing.T) {
	wantNoFault(t, policyWithTests(t, "web", faultySite+`every("1m", function()
		local res = http.get "http://db.example.org/health"
		if res and res.ok then web.servers[1]:resume() else web.servers[1]:drain("no database") end
	end)`, ""))
}

func TestFaultSearchAcceptsARefusalThatThePolicyHandles(t *testing.T) {
	wantNoFault(t, policyWithTests(t, "web", faultySite+`on("start", function() print(json.encode(0 / 0) or "null") end)`, ""))
}

func TestFaultSearchSeesTheFailureOfAStandby(t *testing.T) {
	const standby = `policy = function(vs) return vs:up(), { standby = vs:down() } end,`
	source := strings.Replace(faultySite, `name = "web",`, standby, 1)
	if notes := wantNoFault(t, policyWithTests(t, "web", source, "")); len(notes) > 0 {
		t.Errorf("the notes are %q", notes)
	}
}

func TestFaultSearchAcceptsALongWindow(t *testing.T) {
	wantNoFault(t, policyWithTests(t, "web", faultySite+`window { name = "monthly", cron = "0 0 1 * *", duration = "3d",
		enter = function() web.servers[1]:drain("closing") end, leave = function() web.servers[1]:resume() end }`, ""))
}

func TestFaultSearchDoesNotSimulateDaysOfAHeartbeat(t *testing.T) {
	const source = faultySite + `every("2s", function() end)
		cron("0 0 * * *", function()
			local turn = store.get("turn", 0) % 2 + 1
			store.set("turn", turn)
			web.servers[turn]:drain("rest")
			web.servers[3 - turn]:resume()
		end)`
	if r := searchFaults(t, policyWithTests(t, "web", source, ""))[0]; r.Err != nil || r.Played > 20*time.Hour {
		t.Errorf("got %v after %v of simulated time", r.Err, r.Played)
	}
}

func TestFaultSearchShowsTheErrorOfAnAwaitedTask(t *testing.T) {
	const source = faultySite + `every("1m", function() wait(spawn(function() return web.servers[3].name end)) end)`
	r := searchFaults(t, policyWithTests(t, "web", source, ""))[0]
	if trace := strings.Join(r.Timeline, "\n"); r.Err == nil || !strings.Contains(trace, "web.lua:2:") {
		t.Errorf("got %v after\n%s", r.Err, trace)
	}
}

func TestFaultSearchBlamesOnlyThePolicyForALoadError(t *testing.T) {
	text := fmt.Sprint(searchFaults(t, policyWithTests(t, "web", `error("broken")`, ""))[0].Err)
	if !strings.Contains(text, "web.lua:1:") || strings.Contains(text, "web_test.lua") {
		t.Errorf("got %s", text)
	}
}

// The path on which the job gives up needs no reload, only connections that last longer than the job waits.
func TestExtendedFaultSearchOutlastsAWaitForConnections(t *testing.T) {
	servertest.Extended(t)
	source := faultySite + read(t, "testdata/faults/lasting_connections.lua")
	if r := searchFaults(t, policyWithTests(t, "web", source, ""))[0]; r.Err == nil || strings.Contains(r.test, "t:reload") {
		t.Errorf("got %v with the test\n%s", r.Err, r.test)
	}
}

func TestExtendedExamplesHaveNoFaults(t *testing.T) {
	servertest.Extended(t)
	examples, err := filepath.Glob("../../../examples/*/policy.lua")
	if len(examples) == 0 {
		t.Fatalf("found no example: %v", err)
	}
	for _, policy := range examples {
		t.Run(filepath.Base(filepath.Dir(policy)), func(t *testing.T) { wantExemplary(t, policy) })
	}
	t.Run("witness", func(t *testing.T) { wantExemplary(t, "../../../examples/production/witness.lua") })
}

func TestExtendedRecipesHaveNoFaults(t *testing.T) {
	servertest.Extended(t)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../luaapi/policy/testdata/docs")); err != nil {
		t.Fatal(err)
	}
	for _, page := range doctest.Pages() {
		if page == testingPage || page == guidePage || page == "reference/kernel-level.md" { // these have tests and scripts
			continue
		}
		for i, recipe := range doctest.Blocks(doctest.Page(t, page), "lua") {
			name := fmt.Sprintf("%s-%d", strings.ReplaceAll(page, "/", "-"), i+1)
			policy := filepath.Join(dir, name+".lua")

			// A policy must declare something, but some recipes only define a function, or a handler for servers.
			if !strings.Contains(recipe, "virtual_server") {
				recipe += `every("1h", function() end) `
			}
			checktest.Write(t, policy, []byte(recipe+`on("start", function() end)`))
			var explained []string
			if page == "how-to/failover.md" {
				explained = []string{"fails once"} // The page says that a handler does not repeat a failed command.
			}
			t.Run(name, func(t *testing.T) { wantExemplary(t, policy, explained...) })
		}
	}
}

func TestFaultSearchUsesADataFileThatOnlyTheTestsProvide(t *testing.T) {
	const (
		source = faultySite + `assert(data.load("secrets.yaml").key)`
		tests  = `test("without a key", function(t) t:file("secrets.yaml", "a: b") assert(not pcall(t.load, t, "web.lua")) end)
			test("with a key", function(t) t:file("secrets.yaml", "key: k") t:load "web.lua" end)`
	)
	if notes := wantNoFault(t, policyWithTests(t, "web", source, tests)); len(notes) > 0 {
		t.Errorf("the notes are %q", notes)
	}
}

func TestFaultSearchNotesAPolicyThatCannotLoadWhatItHasStored(t *testing.T) {
	notes := wantNoFault(t, policyWithTests(t, "web", faultySite+`local last = store.get("last")
		if last then log.info(last.server.name) end
		on("down", function() store.set("last", {}) end)`, ""))
	if len(notes) != 1 || !strings.Contains(notes[0], "web.lua:3:") {
		t.Errorf("the notes are %q, want one with the error", notes)
	}
}
