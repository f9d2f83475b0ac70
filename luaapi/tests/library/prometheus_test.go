package library_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// queryPrelude begins the Lua scripts of these tests. It is a format string for the URL of the server. The function
// expect_failure takes a part of the expected "cause: reason", followed by the results of a query.
const queryPrelude = `
local server = %q
local function query(...) return prometheus.query(server, ...) end
local function expect_failure(want, result, reason, cause)
  assert(result == nil, "got a result, want the failure " .. want)
  local got = cause .. ": " .. reason
  assert(got:find(want, 1, true), "got the failure " .. got .. ", want " .. want)
end
`

// runQueryScript runs a Lua script after queryPrelude, and returns its error.
func runQueryScript(t *testing.T, serverURL, script string) error {
	src := fmt.Sprintf(queryPrelude, serverURL) + script
	return policy.Exec(t.Context(), "query.lua", []byte(src), policy.Options{Log: policytest.DiscardLog})
}

// expectQueryScripts runs each script as a subtest, which fails if the script raises an error.
func expectQueryScripts(t *testing.T, serverURL string, scriptsByName map[string]string) {
	t.Helper()
	for name, script := range scriptsByName {
		t.Run(name, func(t *testing.T) {
			err := runQueryScript(t, serverURL, script)
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// startPrometheus starts a Prometheus that scrapes itself, waits for its first samples, and returns its URL.
func startPrometheus(t *testing.T) string {
	t.Helper()
	server := servertest.New(t, servertest.Nobody)
	url := "http://" + server.Addr.String()
	server.Write("prometheus.yml", `
global: {scrape_interval: 1s}
scrape_configs:
  - {job_name: self, static_configs: [{targets: ["ADDR"]}]}
`)
	const command = "/usr/bin/prometheus --config.file DIR/prometheus.yml --storage.tsdb.path DIR/data " +
		"--web.listen-address ADDR"
	hasSamples := func() error {
		return runQueryScript(t, url, `assert(#try(query "last_over_time(go_gc_duration_seconds[1h])") > 0)`)
	}
	server.Start("prometheus", command, hasSamples)
	return url
}

// promQLOfExample returns the query of an example policy, which is the first string in long brackets.
func promQLOfExample(t *testing.T, example string) string {
	t.Helper()
	policy := policytest.ReadFile(t, "../../../examples/"+example+"/policy.lua")
	_, rest, _ := strings.Cut(policy, "[[")
	expression, _, _ := strings.Cut(rest, "]]")
	return expression
}

// On a busy machine a scrape can time out, which marks its series as stale. The queries use last_over_time, which
// still finds such series.
func TestExtendedPrometheusQueryWithTheRealServer(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "prometheus")
	// The trailing slash is deliberate: users copy URLs with one.
	url := startPrometheus(t) + "/"

	expectQueryScripts(t, url, map[string]string{
		"a sample has a value and labels, and the expression is escaped": `
			local samples = try(query 'last_over_time(prometheus_build_info{job=~"self|a&b"}[1h]) + 1')
			assert(#samples == 1)
			assert(samples[1].value == 2)
			assert(samples[1].labels.job == "self")`,
		"by indexes the values by a label": `
			assert(query("last_over_time(prometheus_build_info[1h])", { by = "job" }).self == 1)`,
		"tiny and infinite values are numbers": `
			assert(query("1e-9")[1].value == 1e-9)
			assert(query("vector(-1) / 0")[1].value == -math.huge)`,
		"query parameters are passed on": `
			assert(query("time()", { query = { time = "1000" } })[1].value == 1000)`,
		"a missing metric and NaN give no sample": `
			assert(#query "no_such_metric" == 0)
			assert(#query "vector(0) / 0" == 0)`,
		"a syntax error fails": `
			expect_failure("parse error", query "sum(")`,
		"a range vector fails": `
			expect_failure("body: the result is a matrix", query "up[1m]")`,
		"by fails for a label that is ambiguous or missing": `
			local quantiles = "last_over_time(go_gc_duration_seconds[1h])"
			expect_failure('several series have job="self"', query(quantiles, { by = "job" }))
			expect_failure('no label "host"', query("up", { by = "host" }))`,
		"a wrong path fails": `
			expect_failure("status 404", prometheus.query(server .. "wrong", "up"))`,
		"the query of the example load-weights is valid": `
			assert(#try(query [[` + promQLOfExample(t, "load-weights") + `]]) == 0)`,
		"the query of the example canary-rollout is valid": `
			assert(#try(query [[` + promQLOfExample(t, "canary-rollout") + `]]) == 0)`,
	})
}

func TestPrometheusQueryWithAFakeServer(t *testing.T) {
	// The server responds with the text of the query, so each script chooses the body that it gets.
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.FormValue("query"))
	}))
	defer echo.Close()

	expectQueryScripts(t, echo.URL, map[string]string{
		"a malformed body is a protocol error": `
			expect_failure("protocol: ", query "<html>")
			expect_failure("protocol: ", query "null")
			expect_failure("protocol: ", query '{"data": null}')
			expect_failure("protocol: ", query '{"data": {"resultType": "vector", "result": [null]}}')`,
		"warnings are the second result": `
			local function warning_for(list, options)
			  local body = '{"data": {"resultType": "vector", "result": []}, "warnings": ' .. list .. '}'
			  local result, warning = query(body, options)
			  assert(next(result) == nil)
			  return warning
			end
			assert(warning_for('["no store", "too\\nslow"]') == "Prometheus warns: no store; too slow")
			assert(warning_for('["no store"]', { by = "job" }) == "Prometheus warns: no store")
			assert(not warning_for "null")
			assert(not warning_for "[]")
			assert(not warning_for '["PromQL info: metric might not be a counter"]')`,
		"a closed port has the cause refused": `
			expect_failure("refused: ", prometheus.query("http://` + servertest.Port(t).String() + `", "up"))`,
		"a missing argument raises an error": `
			local _, message = pcall(prometheus.query, "up")
			assert(message:find "want a URL, an expression")`,
	})
}

func TestPoliciesMayStillUseTheNamePrometheus(t *testing.T) {
	path := policytest.BesidePolicy(t, map[string]string{
		"prometheus.lua":       `return "mine"`,
		"prometheus/query.lua": `return "mine"`,
		"settings.lua":         `prometheus = "mine"`,
	})
	policies := []string{
		`prometheus = { url = "mine" } assert(prometheus.url == "mine")`,
		`function prometheus() return "mine" end assert(prometheus() == "mine")`,
		`require "settings" assert(prometheus == "mine")`,
		`assert(require "prometheus" == "mine" and require "prometheus.query" == "mine")`,
	}
	for _, source := range policies {
		policytest.Load(t, path, source+` on("start", print)`, policy.Options{})
	}
}

func TestAMisspeltPrometheusFunctionIsFoundAtLoadTime(t *testing.T) {
	const src = `on("start", function() prometheus.qeury() end)`
	policytest.ExpectLoadError(t, src, policy.Options{}, `did you mean "query"`)
}
