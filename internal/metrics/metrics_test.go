package metrics

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// text returns what Write writes.
func text(t *testing.T, families []Family) string {
	t.Helper()
	var b strings.Builder
	if err := Write(&b, families); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestWrite(t *testing.T) {
	up := Family{Name: "up", Help: "Whether it is\nup, or \\not.", Kind: Gauge}
	up.Add(1, "server", `a"b\c`+"\n", "zone", "\xff")
	up.Add(0)
	late := Family{Name: "late_seconds", Kind: Summary}
	late.Add(0.25e-9, "quantile", "0.5")
	want := `# HELP up Whether it is\nup, or \\not.
# TYPE up gauge
up{server="a\"b\\c\n",zone="` + "\uFFFD" + `"} 1
up 0
# TYPE late_seconds summary
late_seconds{quantile="0.5"} 2.5e-10
`
	if diff := cmp.Diff(want, text(t, []Family{up, {Name: "none", Kind: Counter}, late})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func add(n float64) func(float64) float64 { return func(v float64) float64 { return v + n } }

// must declares a valid metric.
func must(t *testing.T, r *Registry, policy, name string, kind Kind) *Metric {
	t.Helper()
	m, err := r.Declare(policy, name, "", kind)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func change(t *testing.T, m *Metric, n float64, labels ...Label) {
	t.Helper()
	if err := m.Change(labels, add(n)); err != nil {
		t.Fatal(err)
	}
}

func TestRegistry(t *testing.T) {
	r := NewRegistry()
	a, b := must(t, r, "a.lua", "orders_total", Counter), must(t, r, "b.lua", "orders_total", Counter)
	change(t, a, 1, Label{"shop", "x"}, Label{"kind", "y"})
	change(t, a, 2, Label{"kind", "y"}, Label{"shop", "x"})
	change(t, a, 1)
	change(t, b, 7)
	change(t, must(t, r, "a.lua", "load", Gauge), -0.5)
	again, err := r.Declare("a.lua", "orders_total", "Orders.", Counter) // as after a reload
	if err != nil {
		t.Fatal(err)
	}
	change(t, again, 1)
	want := `# TYPE load gauge
load{policy="a.lua"} -0.5
# HELP orders_total Orders.
# TYPE orders_total counter
orders_total{policy="a.lua",kind="y",shop="x"} 3
orders_total{policy="a.lua"} 2
orders_total{policy="b.lua"} 7
`
	if diff := cmp.Diff(want, text(t, r.Families())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	r.Forget("a.lua")
	if got := text(t, r.Families()); got != "# HELP orders_total Orders.\n# TYPE orders_total counter\norders_total{policy=\"b.lua\"} 7\n" {
		t.Errorf("after Forget:\n%s", got)
	}
	change(t, a, 5) // by code of the policy that still runs
	if got := text(t, r.Families()); !strings.Contains(got, `orders_total{policy="a.lua"} 5`) {
		t.Errorf("after another change:\n%s", got)
	}
}

func TestInvalidMetrics(t *testing.T) {
	r := NewRegistry()
	m := must(t, r, "a.lua", "known", Gauge)
	declare := func(name, help string) error { _, err := r.Declare("a.lua", name, help, Counter); return err }
	many := make([]Label, MaxLabels+1)
	for want, err := range map[string]error{
		"want a name of letters":             declare("a-b", ""),
		`got ""`:                             declare("", ""),
		"reserved for LuaVS":                 declare("luavs_x", ""),
		"longer than 1024 bytes":             declare("x", strings.Repeat("x", MaxHelp+1)),
		"known is already a gauge":           declare("known", ""),
		"11 labels: want at most 10":         m.Change(many, add(1)),
		`label "a b": want a name`:           m.Change([]Label{{"a b", ""}}, add(1)),
		`other than "policy"`:                m.Change([]Label{{"policy", ""}}, add(1)),
		`label "__x"`:                        m.Change([]Label{{"__x", ""}}, add(1)),
		`label "a:b"`:                        m.Change([]Label{{"a:b", ""}}, add(1)),
		"a value of 257 bytes: want at most": m.Change([]Label{{"a", strings.Repeat("x", MaxValue+1)}}, add(1)),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if got := text(t, r.Families()); got != "" {
		t.Errorf("invalid metrics were added:\n%s", got)
	}
}

func TestLimits(t *testing.T) {
	r := NewRegistry()
	m := must(t, r, "a.lua", "x", Gauge)
	for i := range MaxSeries {
		change(t, m, 1, Label{"n", fmt.Sprint(i)})
	}
	change(t, m, 1, Label{"n", "0"})
	change(t, must(t, r, "a.lua", "y0", Gauge), 1) // This replaces the series 1, which is now the oldest.
	change(t, must(t, r, "b.lua", "x", Gauge), 1)  // Other policies have limits of their own.
	got := text(t, r.Families())
	for part, want := range map[string]int{`"a.lua"`: MaxSeries, `n="0"} 2`: 1, `n="1"`: 0, `n="2"`: 1, "y0{": 1, `"b.lua"`: 1} {
		if n := strings.Count(got, part); n != want {
			t.Errorf("%d series have %s, want %d", n, part, want)
		}
	}
	for i := range MaxNames - 1 {
		must(t, r, "a.lua", fmt.Sprintf("y%d", i), Gauge)
	}
	if _, err := r.Declare("a.lua", "one_more", "", Gauge); err == nil || !strings.Contains(err.Error(), "100 metrics, which is the limit") {
		t.Errorf("got %v", err)
	}
	must(t, r, "a.lua", "y7", Gauge)
}

// FuzzText checks that a sample is always one line, whatever its label contains.
func FuzzText(f *testing.F) {
	f.Add("a\"b\\\n", "help\n")
	f.Fuzz(func(t *testing.T, value, help string) {
		x := Family{Name: "x", Help: help, Kind: Gauge}
		x.Add(1, "l", value)
		lines := strings.Split(text(t, []Family{x}), "\n")
		if n := len(lines); n != 3 && !(n == 4 && help != "") || !strings.HasSuffix(lines[len(lines)-2], `"} 1`) {
			t.Errorf("wrote %q", lines)
		}
	})
}

func TestLabelsCannotControlATerminal(t *testing.T) {
	f := Family{Name: "up", Kind: Gauge}
	f.Add(1, "name", "Zürich\x1b[2J\u009b\nforged 1")
	var b strings.Builder
	if err := Write(&b, []Family{f}); err != nil {
		t.Fatal(err)
	}
	if want := "# TYPE up gauge\nup{name=\"Zürich.[2J.\\nforged 1\"} 1\n"; b.String() != want {
		t.Errorf("got %q, want %q", &b, want)
	}
}

func TestTheMetricWithTheMostSeriesMakesRoom(t *testing.T) {
	r := NewRegistry()
	rare, crowded := must(t, r, "a.lua", "rare", Counter), must(t, r, "a.lua", "crowded", Gauge)
	change(t, rare, 5)
	for i := range 2 * MaxSeries {
		label := Label{"n", fmt.Sprint(i)}
		change(t, must(t, r, "b.lua", "rare", Counter), 1, label) // The series of other policies do not count.
		change(t, crowded, 1, label)
	}
	change(t, rare, 1, Label{"n", "new"})

	got := text(t, r.Families())
	for part, want := range map[string]int{`rare{policy="a.lua"} 5`: 1, `n="new"`: 1, "crowded{": MaxSeries - 2} {
		if n := strings.Count(got, part); n != want {
			t.Errorf("%d series have %s, want %d", n, part, want)
		}
	}
}

func TestCountersInUseKeepTheirCounts(t *testing.T) {
	const rounds, excess = 5, 10
	for name, tt := range map[string]struct {
		kinds     []Kind
		wantRight int
	}{
		"one counter":           {[]Kind{Counter}, MaxSeries},
		"two counters":          {[]Kind{Counter, Counter}, MaxSeries},
		"a counter and a gauge": {[]Kind{Counter, Gauge}, MaxSeries / 2},
	} {
		r := NewRegistry()
		for range rounds {
			for i := range MaxSeries + excess {
				turn := i % len(tt.kinds)
				change(t, must(t, r, "a.lua", fmt.Sprint("x", turn), tt.kinds[turn]), 1, Label{"n", fmt.Sprint(i)})
			}
		}

		if got := strings.Count(text(t, r.Families()), fmt.Sprintln("}", rounds)); got != tt.wantRight {
			t.Errorf("%s: %d series have the right count, want %d", name, got, tt.wantRight)
		}
	}
}

func TestAFullCounterGivesUpOnlyIdleSeriesForItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRegistry()
		full := must(t, r, "a.lua", "full", Counter)
		for i := range MaxSeries {
			change(t, full, 1, Label{"n", fmt.Sprint(i)})
		}

		time.Sleep(time.Hour - time.Second)
		change(t, must(t, r, "a.lua", "small", Counter), 1)
		change(t, full, 1, Label{"n", "early"})
		time.Sleep(time.Second)
		change(t, full, 1, Label{"n", "late"})

		got := text(t, r.Families())
		for part, want := range map[string]int{"small{": 1, "early": 0, "late": 1, "full{": MaxSeries - 1} {
			if n := strings.Count(got, part); n != want {
				t.Errorf("%d series have %s, want %d", n, part, want)
			}
		}
	})
}
