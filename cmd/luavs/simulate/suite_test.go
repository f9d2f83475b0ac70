package simulate

import (
	"encoding/xml"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

func runFile(t testing.TB, path string) (results []Result) {
	t.Helper()
	s, err := Open(path, 5*time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range s.Names {
		results = append(results, s.Run(name))
	}
	return results
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// policyWithTests writes a policy and, unless they are empty, its tests into a new directory.
func policyWithTests(t *testing.T, name, policy, tests string) string {
	path := filepath.Join(t.TempDir(), name)
	checktest.Write(t, path+".lua", []byte(policy))
	if tests != "" {
		checktest.Write(t, path+"_test.lua", []byte(tests))
	}
	return path + ".lua"
}

const testingPage = "how-to/testing.md"

// fromDocs returns a test file beside the policy of docs/how-to/testing.md, with the page's tests or with others.
func fromDocs(t *testing.T, tests string) string {
	if tests == "" {
		tests = strings.Join(doctest.Blocks(doctest.Snippet(t, testingPage, "tests"), "lua"), "")
	}
	dir := t.TempDir()
	os.WriteFile(dir+"/web.lua", []byte(doctest.Snippet(t, testingPage, "policy")), 0o644)
	os.WriteFile(dir+"/web_test.lua", []byte(tests), 0o644)
	return dir + "/web_test.lua"
}

func TestStoriesThatMustFail(t *testing.T) {
	servertest.Slow(t)
	var all []Result
	for story, want := range map[string]string{
		`t:server("web1"):answers { status = 404 } t:wait "9s" t:expect("web", { "web1" })`: `(?s)web_test.lua:2: t:expect: web differs after 14s.*- web1 +not in the table +down for .s: status 404.*\+ web2 .*server down`,
		`t:expect("web", { "web1", web2 = 3 }, { within = "1m" })`:                          `! web2 +weight 1 +want weight 3`,
		`t:expect("web", { "web1", "web2", "web3" })`:                                       `- web3 .*no server of web`,
		`t:expect("wbe", {})`:                                       `unknown virtual server "wbe"; there are web`,
		`t:server "wbe1"`:                                           `did you mean "web1"`,
		`t:server "192.168.0.11:80"`:                                `unknown server`,
		`t:server("web1"):answers { stauts = 1 }`:                   `did you mean "status"`,
		`t:expect_called("http.psot", {}, 0)`:                       `did you mean "http.post"`,
		`t:expect_called("http.post", { uri = "" }, 0)`:             `did you mean "url"`,
		`t:expect_called "http.post"`:                               `0 calls of http.post after 5s, want 1 or more`,
		`t:server("web1"):hangs() t:expect_logged "hangs"`:          `no line of the log`,
		`t:run "nightly"`:                                           `there is no job "nightly"`,
		`t:expect_problem "server-down"`:                            `no matching problem server-down is open`,
		`t:expect_no_problem "server-dwon"`:                         `did you mean "server-down"`,
		`t:server("web1"):dies() t:wait "1m" t:expect_no_problem()`: `(?s)a matching problem is open.*open: server-down: web1 in web`,
		`t:expect_metric("runs_total", 0)`:                          `declares no metric "runs_total"`,
		`t:edit('on("quorum', [[metrics.counter("runs_total") on("quorum]]) t:expect_metric("runs_total", 1)`: `runs_total is 0 after 5s, want 1`,
		`t:expect_error "oops"`:     `no function of the policy has failed`,
		`t:source("dns", {})`:       `no source has dns`,
		`t:edit("web", "x")`:        `times, want once`,
		`t:edit("path =", "pth =")`: `(?s)the policy has errors.*web.lua:3: .*"pth"`,
		`t:edit('on("quorum', [[after('1s', error) on("quorum]]) t:wait "2s"`:           `after .*web.lua`,
		`t:edit('on("quorum', [[on('stop', function() error 'late' end) on("quorum]])`:  `late`,
		`t:edit("policy.standard", "function() error 'oops' end, --")`:                  `policy function of web: .*oops`,
		`t:never_empty "web" t:edit("policy.standard", "function() return {} end, --")`: `web had no server in rotation`,
		`t:answer("http.get", {}, function() t:wait(1) end) http.get "http://a/"`:       `only the test function itself`,
		`assert(http.get "http://127.0.0.1:1/<")`:                                       `no t:answer for http.get`,
		`t:file("wbe.csv", "")`:                                                         `no policy loads wbe.csv`,
		`t:store("a", print)`:                                                           `t:store: .*no JSON form`,
		`t:server("web1"):stats { conection_rate = 1 }`:                                 `did you mean "connection_rate"`,
		`t:server("web1"):answers { body = "", json = 1 }`:                              `one of body and json`,
		`http.get "http://a/" t:expect_called("http.get", { headers = { Key = "k" } })`: `(?s)0 calls of http.get key="k".*got .* without key`,
		`while true do end`:                                                             `without waiting`,
	} {
		r := runFile(t, fromDocs(t, "test('it', function(t) t:load 'web.lua' t:wait '5s'\n"+story+"\nend)"))[0]
		all = append(all, r)
		if r.Err == nil || !regexp.MustCompile(want).MatchString(r.Report(false)) || strings.Contains(r.Err.Error(), "stuck") {
			t.Errorf("%s\nwant %s, got\n%s", story, want, r.Report(false))
		}
	}
	var junit struct {
		Failures []string `xml:"testsuite>testcase>failure"`
	}
	if err := xml.Unmarshal(JUnit(append(all, Result{Name: "<\x00\xff"})), &junit); err != nil || len(junit.Failures) != len(all) {
		t.Errorf("JUnit has %d failures of %d: %v", len(junit.Failures), len(all), err)
	}
}

func TestStubsAndDocsHaveAllWords(t *testing.T) {
	stubs, page := read(t, "../../../luaapi/stubs/test.d.lua"), doctest.Page(t, "how-to/testing.md")
	methods := slices.AppendSeq(slices.Collect(maps.Keys(testMethods())), maps.Keys(serverClass().Methods))
	methods = slices.AppendSeq(methods, maps.Keys(trackClass().Methods))
	methods = slices.AppendSeq(methods, maps.Keys(mockClass().Methods))
	methods = slices.AppendSeq(methods, maps.Keys(connectionClass().Methods))
	methods = slices.AppendSeq(methods, maps.Keys(directorMethods()))
	for _, name := range methods {
		if !strings.Contains(stubs, ":"+name+"(") || !strings.Contains(page, ":"+name+"(") {
			t.Errorf("the stubs or the page lack %s", name)
		}
	}
	if n := strings.Count(stubs, "\nfunction Test"); n != len(methods) {
		t.Errorf("%d stubs for %d methods", n, len(methods))
	}
}
