package luaapi

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/checks/servertest"
)

// queryScript runs a script that has the URL of a server, and a function that expects a query to fail.
func queryScript(t *testing.T, server, script string) error {
	prelude := fmt.Sprintf(`local server = %q
local function fails(want, result, reason, cause)
  assert(result == nil and (cause .. ": " .. reason):find(want, 1, true), reason or want)
end
`, server)
	return Exec(t.Context(), "query.lua", []byte(prelude+script), Options{Log: quiet})
}

func TestPrometheusQueryWithTheRealServer(t *testing.T) {
	if !servertest.Installed(t, "prometheus") {
		return
	}
	s := servertest.New(t, servertest.Nobody)
	server := "http://" + s.Addr.String()
	s.Write("prometheus.yml", `{global: {scrape_interval: 1s}, scrape_configs: [{job_name: self, static_configs: [{targets: ["ADDR"]}]}]}`)
	// A scrape that misses its second on a busy machine makes its series stale. last_over_time still finds them.
	s.Start("prometheus", "/usr/bin/prometheus --config.file DIR/prometheus.yml --storage.tsdb.path DIR/data --web.listen-address ADDR", func() error {
		return queryScript(t, server, `assert(#try(prometheus.query(server, "last_over_time(go_gc_duration_seconds[1h])")) > 0)`)
	})
	script := `
local function query(...) return prometheus.query(server .. "/", ...) end
local info = try(query 'last_over_time(prometheus_build_info{job=~"self|a&b"}[1h]) + 1')
assert(#info == 1 and info[1].value == 2 and info[1].labels.job == "self")
assert(query("last_over_time(prometheus_build_info[1h])", { by = "job" }).self == 1)
assert(query("1e-9")[1].value == 1e-9 and query("vector(-1) / 0")[1].value == -math.huge)
assert(query("time()", { query = { time = "1000" } })[1].value == 1000)
assert(#query "no_such_metric" == 0 and #query "vector(0) / 0" == 0)
fails("parse error", query "sum(")
fails("body: the result is a matrix", query "up[1m]")
fails('several series have job="self"', query("last_over_time(go_gc_duration_seconds[1h])", { by = "job" }))
fails('no label "host"', query("up", { by = "host" }))
fails("status 404", prometheus.query(server .. "/wrong", "up"))
`
	for _, example := range []string{"load-weights", "canary-rollout"} {
		_, rest, _ := strings.Cut(readFile(t, "../examples/"+example+"/policy.lua"), "[[")
		expression, _, _ := strings.Cut(rest, "]]")
		script += "assert(#try(query [[" + expression + "]]) == 0)\n"
	}
	if err := queryScript(t, server, script); err != nil {
		t.Error(err)
	}
}

func TestPrometheusQueryWithAnotherServer(t *testing.T) {
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.FormValue("query"))
	}))
	defer echo.Close()
	err := queryScript(t, echo.URL, `
for _, body in ipairs { "<html>", "null", '{"data": null}', '{"data": {"resultType": "vector", "result": [null]}}' } do
  fails("protocol: ", prometheus.query(server, body))
end
local function warnings(list, options)
  local body = '{"data": {"resultType": "vector", "result": []}, "warnings": ' .. list .. '}'
  local result, text = prometheus.query(server, body, options)
  assert(next(result) == nil)
  return text
end
assert(warnings('["no store", "too\\nslow"]') == "Prometheus warns: no store; too slow")
assert(warnings('["no store"]', { by = "job" }) == "Prometheus warns: no store")
assert(not warnings "null" and not warnings "[]" and not warnings '["PromQL info: metric might not be a counter"]')
fails("refused: ", prometheus.query("http://`+servertest.Port(t).String()+`", "up"))
assert(select(2, pcall(prometheus.query, "up")):find "want a URL, an expression")`)
	if err != nil {
		t.Error(err)
	}
}

func TestPoliciesKeepTheirOwnPrometheus(t *testing.T) {
	path := besidePolicy(t, map[string]string{
		"prometheus.lua":       `return "mine"`,
		"prometheus/query.lua": `return "mine"`,
		"settings.lua":         `prometheus = prometheus or "mine"`,
	})
	for _, text := range []string{
		`prometheus = { url = "mine" } assert(prometheus.url == "mine")`,
		`function prometheus() return "mine" end assert(prometheus() == "mine")`,
		`require "settings" assert(prometheus == "mine")`,
		`assert(require "prometheus" == "mine" and require "prometheus.query" == "mine")`,
		`if prometheus then error(prometheus) end`,
	} {
		load(t, path, text+` on("start", print)`, Options{})
	}
}

func TestAMisspeltPrometheusFunctionIsFoundAtLoadTime(t *testing.T) {
	_, err := Load(t.Context(), "policy.lua", []byte(`on("start", function() prometheus.qeury() end)`), Options{Log: quiet})
	if err == nil || !strings.Contains(err.Error(), `did you mean "query"`) {
		t.Error(err)
	}
}
