package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/plan"
	"luavs/engine/tabletest"
)

func TestDifferencesAreLines(t *testing.T) {
	for name, c := range map[string]struct{ left, found, want string }{
		"nothing":                   {"1 wrr: 1=1", "1 wrr: 1=1", ""},
		"the service was deleted":   {"1 wrr: 1=1", "", "the service was deleted, it had wrr"},
		"it was added":              {"", "1 wrr: 1=1", "the service was added with wrr; 192.168.0.1:80 was added with nat weight 1"},
		"it was changed":            {"1 wrr: 1=1", "1 rr: 1=1", "the service has rr, it had wrr"},
		"a destination was added":   {"1 wrr:", "1 wrr: 1=1", "192.168.0.1:80 was added with nat weight 1"},
		"a destination was deleted": {"1 wrr: 1=7", "1 wrr:", "192.168.0.1:80 was deleted, it had nat weight 7"},
		"a weight was changed":      {"1 wrr: 1=7", "1 wrr: 1=2", "192.168.0.1:80 has nat weight 2, it had nat weight 7"},
		"a method was changed":      {"1 wrr: 1=7", "1 wrr: 1=7d", "192.168.0.1:80 has dr weight 7, it had nat weight 7"},
		"several":                   {"1 wrr: 1=7 2=1", "1 wrr: 2=3 3=1", "192.168.0.3:80 was added with nat weight 1; 192.168.0.2:80 has nat weight 3, it had nat weight 1; 192.168.0.1:80 was deleted, it had nat weight 7"},
	} {
		var got []string
		for _, d := range plan.Differences(plan.ByKey(tabletest.Table(c.left))[tabletest.VIP(1)], plan.ByKey(tabletest.Table(c.found))[tabletest.VIP(1)]) {
			got = append(got, fmt.Sprint(d))
		}
		if text := strings.Join(got, "; "); text != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, text, c.want)
		}
	}
}

func TestDriftRecursAfterManyChangesInAShortTime(t *testing.T) {
	start := time.Now()
	var f plan.DriftHistory
	for n := range plan.RecurringCount {
		if f.IsRecurring() || f.Problem() != "" {
			t.Errorf("recurring after %d changes", n)
		}
		f = append(f.Prune(start.Add(time.Duration(n)*5*time.Second)), start.Add(time.Duration(n)*5*time.Second))
	}
	if !f.IsRecurring() || f.Problem() == "" {
		t.Errorf("not recurring after %d changes", plan.RecurringCount)
	}
	f = f.Prune(start.Add(plan.RecurringWindow + time.Second))
	if f.IsRecurring() {
		t.Error("still recurring although the first change is long ago")
	}
	f = f.Prune(start.Add(time.Hour))
	if len(f) > 0 {
		t.Errorf("%d changes are left after an hour", len(f))
	}
}
