package stdlib_test

import (
	"strings"
	"testing"

	"luavs/internal/metrics"
	"luavs/internal/testkit/luatest"
)

// counted is what a bench has counted, as text.
func counted(t *testing.T, b *luatest.Bench) string {
	t.Helper()
	var text strings.Builder
	if err := metrics.Write(&text, b.Host.Metrics.Families()); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func TestMetrics(t *testing.T) {
	b := luatest.New(t)
	b.Host.Loading.Store(true)
	b.Must(t, `orders = metrics.counter("orders_total", "Orders.") load = metrics.gauge("load")`)
	b.Host.Loading.Store(false)
	got := b.Must(t, `orders:add() orders:add(2.5, { shop = "x", kind = "y z" }) load:set(7) load:add(-2) load:add() print(load:set(1, { zone = "a" }), tostring(orders), tostring(load))`)
	b.Must(t, `load:set(1, { a = 1, b = 2 }) assert(load:delete { b = 2, a = 1 }) assert(load:delete { zone = "none" })
		orders:delete() orders:add() orders:delete { shop = "x" }`)
	if got != "true\tcounter\tgauge" {
		t.Errorf("printed %q", got)
	}
	want := `# TYPE load gauge
load{policy="test.lua",zone="a"} 1
load{policy="test.lua"} 6
# HELP orders_total Orders.
# TYPE orders_total counter
orders_total{policy="test.lua",kind="y z",shop="x"} 2.5
orders_total{policy="test.lua"} 1
`
	if got := counted(t, b); got != want {
		t.Errorf("counted\n%s\nwant\n%s", got, want)
	}
}

func TestInvalidMetrics(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "a wrong name", Script: `metrics.counter("a b")`, Err: `metrics.counter: want a name of letters, digits and _ such as "shop_orders_total", got "a b"`},
		{Name: "a name of ours", Script: `metrics.gauge("luavs_servers")`, Err: `names that begin with luavs_ are reserved for LuaVS`},
		{Name: "two kinds", Script: `metrics.gauge("x") metrics.counter("x")`, Err: `metrics.counter: x is already a gauge`},
		{Name: "less than nothing", Script: `metrics.counter("x"):add(-1)`, Err: `counter:add: argument 1: a counter only grows, got -1 (metrics.gauge goes both ways)`},
		{Name: "no number", Script: `metrics.gauge("x"):set()`, Err: `gauge:set: argument 2: want a number, got nil`},
		{Name: "infinity", Script: `metrics.gauge("x"):set(1/0)`, Err: `want a number`},
		{Name: "a label that is no text", Script: `metrics.gauge("x"):set(1, { n = {} })`, Err: `field "n": want a string or a number, got a table`},
		{Name: "labels that are none", Script: `metrics.gauge("x"):set(1, "y")`, Err: `gauge:set: argument 3: want a table, got a string`},
		{Name: "a label of ours", Script: `print(metrics.gauge("x"):set(1, { policy = "y" }))`, Want: "nil\tlabel \"policy\": want a name of letters, digits and _ other than \"policy\""},
		{Name: "a method it has not", Script: `metrics.counter("x"):set(1)`, Err: `a counter has no field "set"`},
		{Name: "deleting by a label of ours", Script: `print((metrics.gauge("x"):delete { policy = "y" }))`, Want: "nil"},
		{Name: "deleting by a string", Script: `metrics.counter("x"):delete "y"`, Err: `counter:delete: argument 2: want a table, got a string`},
	})
}

func TestMetricsDoNotChangeWhileThePolicyLoads(t *testing.T) {
	for _, call := range []string{`metrics.counter("x"):add()`, `metrics.gauge("x"):set(1)`} {
		b := luatest.New(t)
		b.Host.Loading.Store(true)
		if _, err := b.Run(t, t.Context(), call); err == nil || !strings.Contains(err.Error(), "a policy only declares while it loads") {
			t.Errorf("%s: error %v", call, err)
		}
	}
}
