package engine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/status"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// runningServices reads the services of a daemon, such as "web:1 web:2! old:3": 1 and 2 of the policy
// web, of which 2 is foreign, and 3 of the policy old.
func runningServices(t *testing.T, notation string) Running {
	t.Helper()
	var s status.Status
	for word := range strings.FieldsSeq(notation) {
		policy, n, _ := strings.Cut(word, ":")
		n, foreign := strings.CutSuffix(n, "!")
		service := status.ServiceStatus{Service: tabletest.VIP(tabletest.Number(n)).String(), Foreign: foreign}
		s.Policies = append(s.Policies, status.PolicyStatus{Name: policy, Services: []status.ServiceStatus{service}})
	}
	r, err := RunningOf(s)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAPreviewLeavesForeignServicesAlone(t *testing.T) {
	for _, tt := range []struct{ name, have, running, left string }{
		{"the kernel has it, and no daemon runs", "1 rr: 9=1", "", "[tcp 10.0.0.1:80]"},
		{"the daemon owns it", "1 rr: 9=1", "farm:1", "[]"},
		{"the daemon owns it for another policy", "1 rr: 9=1", "old:1", "[]"},
		{"it is foreign to the daemon", "1 rr: 9=1", "farm:1!", "[tcp 10.0.0.1:80]"},
		{"the kernel does not have it", "3 rr: 9=1", "", "[]"},
		{"it may be adopted", "2 rr: 9=1", "", "[]"},
	} {
		c := farms(1, 2)
		c.Services[0].RefuseExisting = true
		rest, left := runningServices(t, tt.running).Refused(c, tabletest.Table(tt.have))
		if got := fmt.Sprint(left); got != tt.left {
			t.Errorf("%s: left alone %s, want %s", tt.name, got, tt.left)
		}
		if len(rest.Services) != 2-len(left) || len(c.Services) != 2 {
			t.Errorf("%s: %d services of %d remain", tt.name, len(rest.Services), len(c.Services))
		}
	}
}

func TestAPreviewDeletesServicesThatAreNotDeclaredAnyMore(t *testing.T) {
	for _, tt := range []struct{ name, have, running, want string }{
		{"no daemon", "1 rr: 1=1\n2 rr: 2=1", "", ""},
		{"a service that is not declared any more", "1 rr: 1=1\n2 rr: 2=1", "farm:1 farm:2", "- tcp 10.0.0.2:80"},
		{"one that the kernel does not have", "1 rr: 1=1", "farm:1 farm:2", ""},
		{"foreign services stay", "2 rr: 2=1\n3 rr: 3=1", "farm:1 farm:2!", ""},
		{"services of other policies stay", "2 rr: 2=1", "farm:1 old:2", ""},
		{"a service that moves to the policy stays", "1 rr: 1=1", "old:1", ""},
	} {
		isFarm := func(policy string) bool { return policy == "farm" }
		steps := runningServices(t, tt.running).Gone(tabletest.Table(tt.have), isFarm, farms(1))
		if got := strings.Join(plan.StepLines(steps), "\n"); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestAnInvalidStatusIsAnError(t *testing.T) {
	s := status.Status{
		Policies: []status.PolicyStatus{{Name: "web", Services: []status.ServiceStatus{{Service: "nonsense"}}}},
	}
	_, err := RunningOf(s)
	if err == nil || !strings.Contains(err.Error(), `status of policy web: service "nonsense"`) {
		t.Errorf("got %v", err)
	}
}

func TestPreviewCountsWhatWasSetInTheDaemon(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		c := farm(passes)
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		for _, o := range []Order{
			{Do: DoAdd, Server: "192.168.0.9:80", Weight: new(4)},
			{Do: DoWeight, Server: "192.168.0.2:80", Weight: new(7)},
			{Do: DoDrain, Server: "192.168.0.1:80"},
		} {
			if _, err := e.Order(t.Context(), o); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		status, _ := e.Status(t.Context())
		running, _ := RunningOf(status)
		have, _ := kernel.Table()
		stepsByDeclaredWeight := map[int]string{
			3: "",
			5: "~ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 5 (was nat weight 7)",
		}
		for declared, want := range stepsByDeclaredWeight {
			next := farm(passes)
			next.Services[0].Servers[1].Destination.Weight = declared
			steps, err := Previewer{Running: running}.Preview(t.Context(), next, have)
			if got := strings.Join(plan.StepLines(steps), "\n"); err != nil || got != want {
				t.Errorf("declared weight %d: got %q, %v; want %q", declared, got, err, want)
			}
		}
	})
}

func TestPreviewKnowsAListedServerOfWeightZero(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		c := farm(passes)
		list := listFunc(func() ([]model.Member, error) { return []model.Member{{Addr: tabletest.RIP(8)}}, nil })
		c.Services[0].Sources = []model.Discovery{{ID: "dns", Source: list, Every: time.Minute, Timeout: time.Second}}
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		status, _ := e.Status(t.Context())
		running, _ := RunningOf(status)
		have, _ := kernel.Table()
		steps, err := Previewer{Running: running}.Preview(t.Context(), c, have)
		if err != nil {
			t.Fatal(err)
		}
		if len(have[0].Destinations) != 3 {
			t.Errorf("the daemon has\n%s\nwant 3 destinations", have)
		}
		if len(steps) > 0 {
			t.Errorf("got the steps %q, want none", plan.StepLines(steps))
		}
	})
}
