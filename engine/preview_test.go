package engine

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/hint"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

func TestPreview(t *testing.T) {
	fails := always(checks.Result{Outcome: checks.Fail, Reason: "refused"})
	for _, tt := range []struct {
		name, have string
		probe      checks.Check
		really     bool
		want       string
	}{
		{"all servers up, on an empty kernel", "", fails, false, `
			+ tcp 10.0.0.1:80 wrr
			+ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 1
			+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 3`},
		{"nothing to do, and a foreign service", "1 wrr: 1=1 2=3\n2 rr: 9=9", fails, false, ""},
		{"another weight and an unknown destination", "1 wrr: 1=1 2=2 7=1", fails, false, `
			~ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 3 (was nat weight 2)
			- tcp 10.0.0.1:80 -> 192.168.0.7:80`},
		{"with checks, which fail", "1 wrr: 1=1 2=3", fails, true, `
			- tcp 10.0.0.1:80 -> 192.168.0.1:80
			- tcp 10.0.0.1:80 -> 192.168.0.2:80`},
		{"with checks, which pass", "1 wrr: 1=1 2=3", passes, true, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			steps, err := Preview(t.Context(), farm(tt.probe), tabletest.Table(tt.have), tt.really)
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(plan.StepLines(steps), "\n")
			if want := strings.ReplaceAll(strings.TrimSpace(tt.want), "\t", ""); got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

// listFunc is a function used as a Source.
type listFunc func() ([]model.Member, error)

func (f listFunc) List(context.Context) (model.Listing, error) {
	members, err := f()
	return model.Listing{Members: members}, err
}

func TestPreviewOfSources(t *testing.T) {
	lists := func(addr string) listFunc {
		return func() ([]model.Member, error) {
			return []model.Member{{Addr: tabletest.Dest(addr).Addr, Weight: 1}}, nil
		}
	}
	fails := listFunc(func() ([]model.Member, error) { return nil, errors.New("gone") })
	for _, tt := range []struct {
		name, have string
		source     model.Source
		ask        bool
		want       string
	}{
		{"it does not run: servers in rotation count as listed", "1 wrr: 1=1 2=3 7=1", lists("8=1"), false, ""},
		{"it does not run, and there are no others in rotation", "1 wrr: 1=1 2=3", lists("8=1"), false, ""},
		{
			"it runs", "1 wrr: 1=1 2=3 7=1", lists("8=1"), true,
			"+ tcp 10.0.0.1:80 -> 192.168.0.8:80 nat weight 1\n- tcp 10.0.0.1:80 -> 192.168.0.7:80",
		},
		{"it runs and fails", "1 wrr: 1=1 2=3 7=1", fails, true, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := farm(passes)
			c.Services[0].Sources = []model.Discovery{{ID: "dns", Source: tt.source, Timeout: time.Second}}
			steps, err := Preview(t.Context(), c, tabletest.Table(tt.have), tt.ask)
			if got := strings.Join(plan.StepLines(steps), "\n"); err != nil || got != tt.want {
				t.Errorf("%v, got:\n%s\nwant:\n%s", err, got, tt.want)
			}
		})
	}
}

// decideFunc is a function used as a Decider.
type decideFunc func(v *model.ServiceView) ([]ipvs.Destination, error)

func (f decideFunc) Decide(_ context.Context, v *model.ServiceView) (model.Decision, error) {
	members, err := f(v)
	return model.Decision{Members: members}, err
}

func TestPreviewCallsThePolicyFunction(t *testing.T) {
	c := farm(passes)
	c.Services[0].Decider = decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) {
		if len(v.Up()) != 2 || len(v.Members) != 1 {
			t.Errorf("the policy function gets %+v", v)
		}
		return []ipvs.Destination{tabletest.Dest("9=1")}, nil
	})
	steps, err := Preview(t.Context(), c, tabletest.Table("1 wrr: 1=1"), false)
	if err != nil {
		t.Fatal(err)
	}
	const want = "+ tcp 10.0.0.1:80 -> 192.168.0.9:80 nat weight 1\n- tcp 10.0.0.1:80 -> 192.168.0.1:80"
	if got := strings.Join(plan.StepLines(steps), "\n"); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// A sorry server with weight 0 stays only where persistence would not lead clients to it.
func TestPreviewHeedsSysctls(t *testing.T) {
	c := farm(passes)
	c.Services[0].Spec.Persistence = time.Minute
	c.Services[0].Decider = decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) {
		return append(upServers(v), tabletest.Dest("9=0")), nil
	})
	for want, sysctls := range map[int]hint.Sysctls{3: {}, 4: {ExpireTemplates: true}} {
		steps, err := Previewer{Sysctls: sysctls}.Preview(t.Context(), c, nil)
		if err != nil || len(steps) != want {
			t.Errorf("%+v: %v, %v, want %d steps", sysctls, plan.StepLines(steps), err, want)
		}
	}
}

func TestPreviewAppliesRulesAndAdvice(t *testing.T) {
	half := always(checks.Result{Outcome: checks.Pass, Advice: checks.Advice{Kind: checks.ScaleWeight, Value: 50}})
	fails := always(checks.Result{Outcome: checks.Fail, Reason: "refused"})
	for _, tt := range []struct {
		name  string
		least int
		says  model.Combiner
		want  string
	}{
		{"one of two is enough", 1, nil, "+ tcp 10.0.0.1:80 wrr + tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 2"},
		{"both are needed", 2, nil, "+ tcp 10.0.0.1:80 wrr"},
		{"a Combiner decides", 0, combineFunc(func(_ context.Context, v *model.ServerView) checks.Result {
			if v.Checks[0].State != health.StateUp || v.Checks[1].State != health.StateDown {
				t.Errorf("the Combiner gets %+v", v.Checks)
			}
			return checks.Result{Outcome: checks.Degraded, Advice: checks.Advice{Kind: checks.SetWeight, Value: 40}}
		}), "+ tcp 10.0.0.1:80 wrr + tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 20"},
	} {
		c := farm(half)
		srv := c.Services[0].Servers[1]
		second := srv.Checks[0]
		second.ID, second.Probe = "second", fails
		srv.Checks, srv.Combiner = append([]model.Check{srv.Checks[0]}, second), tt.says
		if tt.says == nil {
			srv.Rule = &model.Rule{Least: tt.least, Parts: []model.Part{{Check: 0}, {Check: 1}}}
		}
		c.Services[0].Servers = []model.Server{srv}
		steps, err := Preview(t.Context(), c, nil, true)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(plan.StepLines(steps), " "); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestPreviewLeavesOutWhatFails(t *testing.T) {
	c := farm(passes)
	good := c.Services[0]
	good.Spec.ServiceKey = tabletest.VIP(2)
	c.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
		return nil, errors.New("web.lua:3: oops")
	})
	c.Services = append(c.Services, good)
	steps, err := Preview(t.Context(), c, nil, false)
	if err == nil || !strings.Contains(err.Error(), "farm: virtual server web: web.lua:3: oops") {
		t.Errorf("got error %v", err)
	}
	if len(steps) != 3 || steps[0].Service.ServiceKey != tabletest.VIP(2) {
		t.Errorf("got %v, want the three steps of the other service", steps)
	}
}

func TestConflictsNameBothPolicies(t *testing.T) {
	a, b := farm(passes), farm(passes)
	b.Name = "other"
	if err := Conflicts(a, a); err != nil {
		t.Errorf("one policy: %v", err)
	}
	err := Conflicts(a, b)
	const want = "other: virtual server tcp 10.0.0.1:80 is already declared by policy farm; " +
		"declare it in one policy only"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

// The check path does not exist yet when a preview is made.
func TestACheckWithAPathPassesInAPreview(t *testing.T) {
	have := tabletest.Table("1 rr: 1=1")
	s := model.Service{
		Spec: have[0].Service,
		Servers: []model.Server{
			{
				Destination: tabletest.Dest("1=1"),
				Checks:      []model.Check{{ViaService: true, Limits: health.Limits{Rise: 1, Fall: 1}}},
			},
		},
	}
	steps, err := Preview(t.Context(), model.Config{Name: "web", Services: []model.Service{s}}, have, true)
	if err != nil || len(steps) != 0 {
		t.Errorf("steps %v, %v; want none", steps, err)
	}
}

func TestPreviewLeavesOutWhomTheDaemonKeepsOut(t *testing.T) {
	window := func(start time.Duration) func(*model.Config) {
		return func(c *model.Config) {
			begins := model.Once(time.Now().Round(0).Add(start))
			c.Windows = []*model.Window{
				{Name: "patching", Starts: begins, Duration: time.Hour, Maintenance: []string{"192.168.0.1"}},
			}
		}
	}
	listedDraining := func(c *model.Config) {
		list := listFunc(func() ([]model.Member, error) {
			return []model.Member{{Addr: tabletest.RIP(8), Name: "old", Weight: 1, Mark: model.MarkDrain}}, nil
		})
		c.Services[0].Sources = []model.Discovery{{ID: "dns", Source: list, Timeout: time.Second}}
	}
	limited := func(c *model.Config) { c.Services[0].MaxChange = plan.MaxChange{Servers: 1, Within: time.Minute} }
	for _, tt := range []struct {
		name       string
		change     func(*model.Config)
		have, want string
		note       string
	}{
		{"an active window", window(-time.Minute), "", "1 wrr: 2=3", "is kept out by window patching"},
		{"a window that is to come", window(time.Minute), "", "1 wrr: 1=1 2=3", ""},
		{"a source", listedDraining, "", "1 wrr: 1=1 2=3", "web: old is kept out by source"},
		{
			"max_change", limited, "1 wrr: 1=1 2=3 7=1 8=1", "1 wrr: 1=1 2=3",
			"web: 192.168.0.8:80: max_change delays its removal",
		},
	} {
		c, notes := farm(passes), ""
		tt.change(&c)
		have := tabletest.Table(tt.have)
		steps, err := Previewer{Probe: true, Noted: func(note string) { notes += note }}.Preview(t.Context(), c, have)
		if err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}

		want := plan.StepLines(plan.Plan(have, tabletest.Table(tt.want)))
		if got := plan.StepLines(steps); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, want)
		}
		if !strings.Contains(notes, tt.note) {
			t.Errorf("%s: the notes are %q, want %q", tt.name, notes, tt.note)
		}
		if tt.note == "" && notes != "" {
			t.Errorf("%s: the notes are %q, want none", tt.name, notes)
		}
	}
}
