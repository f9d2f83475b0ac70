package stdlib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/internal/metrics"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// metricsModule is the module metrics.
type metricsModule struct {
	host           *host.Host
	counter, gauge *object.Class[*metrics.Metric]
}

// newMetrics returns the module metrics. Names may be declared while the policy
// loads.
func newMetrics(h *host.Host, L *lua.LState) *lua.LTable {
	m := &metricsModule{host: h}
	m.counter = metricClass("counter", map[string]func(*lua.LState, *metrics.Metric) int{
		"add": m.count, "delete": m.deleter("counter:delete"),
	})
	m.gauge = metricClass("gauge", map[string]func(*lua.LState, *metrics.Metric) int{
		"add": m.add, "set": m.set, "delete": m.deleter("gauge:delete"),
	})
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"counter": func(L *lua.LState) int { return m.declare(L, "metrics.counter", metrics.Counter, m.counter) },
		"gauge":   func(L *lua.LState) int { return m.declare(L, "metrics.gauge", metrics.Gauge, m.gauge) },
	})
}

func metricClass(name string, methods map[string]func(*lua.LState, *metrics.Metric) int) *object.Class[*metrics.Metric] {
	return &object.Class[*metrics.Metric]{Name: name, Methods: methods, Print: func(*metrics.Metric) string { return name }}
}

// declare implements metrics.counter(name [, help]) or metrics.gauge(name [, help]).
func (m *metricsModule) declare(L *lua.LState, what string, kind metrics.Kind, c *object.Class[*metrics.Metric]) int {
	metric, err := m.host.Metrics.Declare(m.host.Name, object.ArgText(L, 1, what), object.TextOr(L, 2, what, ""), kind)
	if err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	if m.host.Loading.Load() {
		vm.Of(L).Undo().AddExternal(metric.Retract)
	}
	L.Push(c.Object(L, metric))
	return 1
}

// count implements counter:add([n [, labels]]).
func (m *metricsModule) count(L *lua.LState, metric *metrics.Metric) int {
	const what = "counter:add"
	if n := numberOr(L, 2, what, 1); n < 0 {
		L.RaiseError("%s: argument 1: a counter only grows, got %v (metrics.gauge goes both ways)", what, n)
	}
	return m.change(L, what, metric, func(v, n float64) float64 { return v + n })
}

// add implements gauge:add([n [, labels]]).
func (m *metricsModule) add(L *lua.LState, metric *metrics.Metric) int {
	return m.change(L, "gauge:add", metric, func(v, n float64) float64 { return v + n })
}

// set implements gauge:set(n [, labels]).
func (m *metricsModule) set(L *lua.LState, metric *metrics.Metric) int {
	const what = "gauge:set"
	object.ArgNumber(L, 2, what)
	return m.change(L, what, metric, func(_, n float64) float64 { return n })
}

// change changes a metric by the first argument of the method. It returns true, or nil and
// a reason.
func (m *metricsModule) change(L *lua.LState, what string, metric *metrics.Metric, f func(v, n float64) float64) int {
	m.host.RequireActive(L, what)
	n, labels := numberOr(L, 2, what, 1), readLabels(L, 3, what)
	if err := metric.Change(labels, func(v float64) float64 { return f(v, n) }); err != nil {
		return misuse.Refuse(L, what, err)
	}
	L.Push(lua.LTrue)
	return 1
}

// deleter returns the method delete([labels]), which returns true, or nil and a reason.
func (m *metricsModule) deleter(what string) func(*lua.LState, *metrics.Metric) int {
	return func(L *lua.LState, metric *metrics.Metric) int {
		m.host.RequireActive(L, what)
		err := metric.Delete(readLabels(L, 2, what))
		if err != nil {
			return misuse.Refuse(L, what, err)
		}
		L.Push(lua.LTrue)
		return 1
	}
}

// numberOr returns argument n of a method, which must be a number if it is there.
func numberOr(L *lua.LState, n int, what string, def float64) float64 {
	if L.Get(n) == lua.LNil {
		return def
	}
	return object.ArgNumber(L, n, what)
}

// readLabels reads the table of labels in argument n of a method.
func readLabels(L *lua.LState, n int, what string) (labels []metrics.Label) {
	if L.Get(n) == lua.LNil {
		return nil
	}
	f := args.Optional(L, n, what)
	f.Each(func(name string) { labels = append(labels, metrics.Label{Name: name, Value: f.Text(name)}) })
	f.Raise()
	return labels
}
