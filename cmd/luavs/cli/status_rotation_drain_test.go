package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

func TestStatusOfDrains(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	since := now.Add(-12 * time.Second)
	var b strings.Builder
	printStatus(&page{out: &b}, status.Status{Policies: []status.PolicyStatus{{
		Name: "web.lua", Since: since, Removed: true,
		Services: []status.ServiceStatus{{
			Name: "web", Service: "tcp 10.0.0.1:80", Scheduler: "wrr", Leaving: true,
			Draining: []status.DrainStatus{
				{Addr: "192.168.0.1:80", Why: "removed\x1b from rotation", Since: since, Until: now.Add(4*time.Minute + 48*time.Second), Active: 3},
				{Addr: "192.168.0.2:80", Why: "disks", Since: since, Active: 1, Hint: "a sysctl helps"},
			},
		}},
	}}}, now, countManyMembers)
	want := `policy web.lua, removed 12s ago, draining its virtual servers

tcp 10.0.0.1:80 wrr "web", will be deleted once its connections have drained
  no servers in rotation
  draining: 192.168.0.1:80 for 12s, 3 active connections, cut off in 4m48s: removed. from rotation
  draining: 192.168.0.2:80 for 12s, 1 active connection, no deadline: disks
  HINT a sysctl helps
`
	if diff := cmp.Diff(want, b.String()); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestDescribeResult(t *testing.T) {
	now := time.Unix(1000, 0)
	r := request.Result{Service: "tcp 10.0.0.1:80", Server: "192.168.0.1:80", State: model.StateDraining, Active: 7}
	for want, change := range map[string]func(*request.Result){
		"192.168.0.1:80 in tcp 10.0.0.1:80: draining, 7 active connections":                  func(*request.Result) {},
		"web1 192.168.0.1:80 in tcp 10.0.0.1:80: draining, 1 active connection":              func(o *request.Result) { o.Name, o.Active = "web1", 1 },
		"192.168.0.1:80 in tcp 10.0.0.1:80: draining, 0 active connections":                  func(o *request.Result) { o.Active, o.Until = 0, now.Add(time.Minute) },
		"192.168.0.1:80 in tcp 10.0.0.1:80: draining, 7 active connections, cut off in 1m0s": func(o *request.Result) { o.Until = now.Add(time.Minute) },
		"192.168.0.1:80 in tcp 10.0.0.1:80: maintenance, 7 active connections, cut off now":  func(o *request.Result) { o.State, o.Until = model.StateMaintenance, now },
		"192.168.0.1:80 in tcp 10.0.0.1:80: unknown, its checks have to pass first":          func(o *request.Result) { o.State = model.StateUnknown },
		"192.168.0.1:80 in tcp 10.0.0.1:80: down, refused":                                   func(o *request.Result) { o.State, o.Reason = model.StateDown, "refused\n" },
	} {
		r := r
		change(&r)
		if got := describeResult(r, now); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestTheReplySaysWhenADrainExpires(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	for lasts, want := range map[time.Duration]string{0: "", time.Hour: "; this drain lasts until 2026-05-01 13:00:00"} {
		o := newMarkOptions(request.DoDrain)
		o.lasts = lasts

		if got := o.expiryText(now); got != want {
			t.Errorf("--for %v: got %q, want %q", lasts, got, want)
		}
	}
}
