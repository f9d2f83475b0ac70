package plan_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

func TestPlan(t *testing.T) {
	for _, tt := range []struct{ name, have, want, steps string }{
		{"nothing to do", "1 wrr: 1=1 2=2", "1 wrr: 1=1 2=2", ""},
		{"a new service comes before its destinations", "", "1 wrr: 1=1 2=2", `
			+ tcp 10.0.0.1:80 wrr
			+ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 1
			+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 2`},
		{"a service is deleted with its destinations", "1 wrr: 1=1 2=2", "", `
			- tcp 10.0.0.1:80`},
		{"only what changed is set", "1 wrr: 1=1 2=2", "1 wrr: 1=1 2=5", `
			~ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 5 (was nat weight 2)`},
		{"another scheduler keeps the destinations", "1 wrr: 1=1", "1 wlc: 1=1", `
			~ tcp 10.0.0.1:80 wlc (was wrr)`},
		{"the sorry server is added before the last server is removed", "1 rr: 1=1", "1 rr: 9=1", `
			+ tcp 10.0.0.1:80 -> 192.168.0.9:80 nat weight 1
			- tcp 10.0.0.1:80 -> 192.168.0.1:80`},
		{"weights are raised before others are lowered", "1 rr: 1=1 2=0", "1 rr: 1=0 2=1", `
			~ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 1 (was nat weight 0)
			~ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 0 (was nat weight 1)`},
		{"additions to all services come before removals from any", "1 rr: 1=1\n2 rr: 3=1", "1 rr: 2=1\n2 rr: 4=1", `
			+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 1
			+ tcp 10.0.0.2:80 -> 192.168.0.4:80 nat weight 1
			- tcp 10.0.0.1:80 -> 192.168.0.1:80
			- tcp 10.0.0.2:80 -> 192.168.0.3:80`},
		{"a forwarding method is changed in place", "1 rr: 1=1", "1 rr: 1=1d", `
			~ tcp 10.0.0.1:80 -> 192.168.0.1:80 dr weight 1 (was nat weight 1)`},
		{"also from and to local", "1 rr: 1=1l 2=1", "1 rr: 1=1 2=1l", `
			~ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 1 (was local weight 1)
			~ tcp 10.0.0.1:80 -> 192.168.0.2:80 local weight 1 (was nat weight 1)`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := strings.Join(plan.StepLines(plan.Plan(ipvstest.Table(tt.have), ipvstest.Table(tt.want))), "\n")
			want := strings.ReplaceAll(strings.TrimSpace(tt.steps), "\t", "")
			if got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

func TestPlanShowsAllSettingsThatChange(t *testing.T) {
	have, want := ipvstest.Table("1 sh: 1=1"), ipvstest.Table("1 sh: 1=1")
	want[0].SchedFlags = ipvs.SchedFlag1
	want[0].Persistence = 5 * time.Minute
	want[0].Netmask = netip.MustParseAddr("255.255.255.0")
	want[0].PE = "sip"
	want[0].Destinations[0].UpperThreshold = 100
	want[0].Destinations[0].Encapsulation = ipvs.Encapsulation{Type: ipvs.GUE, Port: 6080}
	got := strings.Join(plan.StepLines(plan.Plan(have, want)), "\n")
	const wanted = `~ tcp 10.0.0.1:80 sh flags sh-fallback persistence 5m0s netmask 255.255.255.0 pe sip (was sh)
~ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 1 thresholds 100/0 tunnel type gue port 6080 flags 0 (was nat weight 1)`
	if got != wanted {
		t.Errorf("got:\n%s\nwant:\n%s", got, wanted)
	}
}

// For random actual and desired tables, the plan leads from one to the other, no step is rejected, and a
// service with servers in rotation before and afterwards has some after each step.
func TestPlanLeadsFromAnyTableToAnyOther(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 7))
	random := func() string {
		var b strings.Builder
		for s := 1; s <= 3; s++ {
			if rnd.IntN(4) == 0 {
				continue
			}
			fmt.Fprintf(&b, "%d %s:", s, []string{"rr", "wrr", "sh"}[rnd.IntN(3)])
			for d := 1; d <= 5; d++ {
				if rnd.IntN(2) == 0 {
					fmt.Fprintf(&b, " %d=%d", d, rnd.IntN(3))
				}
			}
			b.WriteString("\n")
		}
		return b.String()
	}
	for range 500 {
		have, want := random(), random()
		m := ipvs.NewMemory()
		ipvstest.MustApply(t, m, plan.Plan(nil, ipvstest.Table(have)))
		before, after := filled(ipvstest.Table(have)), filled(ipvstest.Table(want))
		for _, step := range plan.Plan(mustTable(t, m), ipvstest.Table(want)) {
			ipvstest.MustApply(t, m, []plan.Step{step})
			now := filled(mustTable(t, m))
			for key := range before {
				if after[key] && !now[key] {
					t.Fatalf("from %q to %q: %v has no server in rotation after %v", have, want, key, step)
				}
			}
		}
		if again := plan.Plan(mustTable(t, m), ipvstest.Table(want)); len(again) > 0 {
			t.Fatalf("from %q to %q: more steps are left: %v", have, want, again)
		}
	}
}

// filled returns the services that have a destination with a weight.
func filled(t ipvs.Table) map[ipvs.ServiceKey]bool {
	full := map[ipvs.ServiceKey]bool{}
	for _, e := range t {
		if slices.ContainsFunc(e.Destinations, func(d ipvs.DestinationEntry) bool { return d.Weight > 0 }) {
			full[e.ServiceKey] = true
		}
	}
	return full
}

func mustTable(t *testing.T, k plan.Kernel) ipvs.Table {
	t.Helper()
	held, err := k.Table()
	if err != nil {
		t.Fatal(err)
	}
	return held
}

// BenchmarkPlan changes one percent of 20,000 destinations.
func BenchmarkPlan(b *testing.B) {
	var have, want ipvs.Table
	for s := range 200 {
		e := ipvs.Entry{Service: ipvs.Service{ServiceKey: ipvstest.VIP(s), Scheduler: "wrr"}}
		w := e
		for d := range 100 {
			dst := ipvs.Destination{Addr: ipvstest.RIP(s*100 + d), Weight: 1}
			e.Destinations = append(e.Destinations, ipvs.DestinationEntry{Destination: dst})
			if d == 0 {
				dst.Weight = 2
			}
			w.Destinations = append(w.Destinations, ipvs.DestinationEntry{Destination: dst})
		}
		have, want = append(have, e), append(want, w)
	}
	b.ReportAllocs()
	for b.Loop() {
		if n := len(plan.Plan(have, want)); n != 200 {
			b.Fatalf("%d steps, want 200", n)
		}
	}
}
