package control

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// A preview is what `luavs plan` prints: the steps that lead from the kernel's table to the one that a config asks for.
// Tables are written as in package tabletest: "1 wrr: 2=3" is service 1 with server 2 at weight 3.

// expectSteps compares steps with their text, which has a line for each. Tabs and surrounding blank lines are ignored.
func expectSteps(t *testing.T, steps []plan.Step, want string) {
	t.Helper()
	got := strings.Join(plan.StepLines(steps), "\n")
	want = strings.ReplaceAll(strings.TrimSpace(want), "\t", "")
	if got != want {
		t.Errorf("got the steps:\n%s\nwant:\n%s", got, want)
	}
}

// These values of the last argument of Preview say whether it runs checks and sources.
const (
	withProbes    = true
	withoutProbes = false
)

// mustPreview returns the steps for a config on a kernel with the given table.
func mustPreview(t *testing.T, config config.Config, table string, probe bool) []plan.Step {
	t.Helper()
	steps, err := Previewer{Probe: probe}.Preview(t.Context(), config, ipvstest.Table(table))
	must(t, err)
	return steps
}

func TestAPreviewAssumesThatServersAreUpUnlessItProbes(t *testing.T) {
	tests := []struct {
		name   string
		kernel string
		check  check.Check
		probe  bool
		want   string
	}{
		{"an empty kernel", "", fails, withoutProbes, `
			+ tcp 10.0.0.1:80 wrr
			+ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 1
			+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 3`},
		{"nothing to do, and a foreign service", "1 wrr: 1=1 2=3\n2 rr: 9=9", fails, withoutProbes, ""},
		{"another weight and an unknown destination", "1 wrr: 1=1 2=2 7=1", fails, withoutProbes, `
			~ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 3 (was nat weight 2)
			- tcp 10.0.0.1:80 -> 192.168.0.7:80`},
		{"the checks run and fail", "1 wrr: 1=1 2=3", fails, withProbes, `
			- tcp 10.0.0.1:80 -> 192.168.0.1:80
			- tcp 10.0.0.1:80 -> 192.168.0.2:80`},
		{"the checks run and pass", "1 wrr: 1=1 2=3", passes, withProbes, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			steps := mustPreview(t, farm(tt.check), tt.kernel, tt.probe)

			expectSteps(t, steps, tt.want)
		})
	}
}

func TestWithoutAListAPreviewAssumesThatASourceListsTheServersInTheKernel(t *testing.T) {
	listsServer8 := sourceOf(model.DynamicServer{Addr: ipvstest.RIP(8), Weight: 1})
	broken := listFunc(func() ([]model.DynamicServer, error) { return nil, errors.New("gone") })

	// The config declares servers 1 and 2, so server 7 can only have come from the source.
	tests := []struct {
		name   string
		kernel string
		source model.Source
		probe  bool
		want   string
	}{
		{"the source does not run", "1 wrr: 1=1 2=3 7=1", listsServer8, withoutProbes, ""},
		{"it does not run, and has no server in the kernel", "1 wrr: 1=1 2=3", listsServer8, withoutProbes, ""},
		{"it runs and fails", "1 wrr: 1=1 2=3 7=1", broken, withProbes, ""},
		{"it runs and returns a list", "1 wrr: 1=1 2=3 7=1", listsServer8, withProbes, `
			+ tcp 10.0.0.1:80 -> 192.168.0.8:80 nat weight 1
			- tcp 10.0.0.1:80 -> 192.168.0.7:80`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			config := farm(passes)
			config.Services[0].Sources = []model.Discovery{{ID: "dns", Source: tt.source, Timeout: time.Second}}

			steps := mustPreview(t, config, tt.kernel, tt.probe)

			expectSteps(t, steps, tt.want)
		})
	}
}

func TestAPreviewCallsThePolicyFunction(t *testing.T) {
	config := farm(passes)
	config.Services[0].Decider = decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) {
		if got := len(v.Up()); got != 2 {
			t.Errorf("the policy function sees %d servers up, want 2", got)
		}
		if got := len(v.Members); got != 1 {
			t.Errorf("the policy function sees %d servers in rotation, want the one in the kernel", got)
		}
		return ipvstest.Members("9=1"), nil
	})

	steps := mustPreview(t, config, "1 wrr: 1=1", withoutProbes)

	expectSteps(t, steps, `
		+ tcp 10.0.0.1:80 -> 192.168.0.9:80 nat weight 1
		- tcp 10.0.0.1:80 -> 192.168.0.1:80`)
}

// With persistence, the kernel keeps sending returning clients to a server of weight 0, unless the sysctl
// expire_quiescent_template is set. So an unused sorry server may only stay in the table if it is set.
func TestAPreviewRespectsSysctls(t *testing.T) {
	const withoutSorryServer = `
		+ tcp 10.0.0.1:80 wrr persistence 1m0s
		+ tcp 10.0.0.1:80 -> 192.168.0.1:80 nat weight 1
		+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 3`
	const withSorryServer = withoutSorryServer + `
		+ tcp 10.0.0.1:80 -> 192.168.0.9:80 nat weight 0`
	config := farm(passes)
	config.Services[0].Spec.Persistence = time.Minute
	config.Services[0].Decider = decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) {
		return append(upServers(v), ipvstest.Dest("9=0")), nil
	})

	for isSet, want := range map[bool]string{false: withoutSorryServer, true: withSorryServer} {
		previewer := Previewer{Sysctls: hostcheck.Sysctls{ExpireTemplates: isSet}}

		steps, err := previewer.Preview(t.Context(), config, nil)

		must(t, err)
		expectSteps(t, steps, want)
	}
}

func TestAPreviewCombinesChecksAndAppliesTheirAdvice(t *testing.T) {
	halfWeight := check.Advice{Kind: check.ScaleWeight, Value: 50}
	passing := farmCheck(always(check.Result{Outcome: check.Pass, Advice: halfWeight}))
	failing := farmCheck(fails)
	failing.ID = "second"
	bothChecks := []model.CheckGroupItem{{Check: 0}, {Check: 1}}
	setsWeight40 := combineFunc(func(_ context.Context, v *model.ServerView) check.Result {
		if got := v.Checks[0].State; got != model.StateUp {
			t.Errorf("the Combiner sees the first check %v, want up", got)
		}
		if got := v.Checks[1].State; got != model.StateDown {
			t.Errorf("the Combiner sees the second check %v, want down", got)
		}
		return check.Result{Outcome: check.Degraded, Advice: check.Advice{Kind: check.SetWeight, Value: 40}}
	})

	tests := []struct {
		name     string
		rule     *model.CheckGroup
		combiner model.Combiner
		want     string
	}{
		{name: "one of two checks is enough", rule: &model.CheckGroup{Least: 1, Parts: bothChecks}, want: `
			+ tcp 10.0.0.1:80 wrr
			+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 2`},
		{name: "both checks are needed", rule: &model.CheckGroup{Least: 2, Parts: bothChecks}, want: `
			+ tcp 10.0.0.1:80 wrr`},
		{name: "a Combiner decides", combiner: setsWeight40, want: `
			+ tcp 10.0.0.1:80 wrr
			+ tcp 10.0.0.1:80 -> 192.168.0.2:80 nat weight 20`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			config := farm(passes)
			config.Services[0].Servers = []model.Server{{
				Name:        "b",
				Destination: ipvstest.Dest("2=3"),
				Checks:      []model.Check{passing, failing},
				Rule:        tt.rule,
				Combiner:    tt.combiner,
			}}

			steps := mustPreview(t, config, "", withProbes)

			expectSteps(t, steps, tt.want)
		})
	}
}

func TestAPreviewLeavesOutOnlyTheServiceWhosePolicyFunctionFails(t *testing.T) {
	config := farms(1, 2)
	config.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
		return nil, errors.New("web.lua:3: oops")
	})

	steps, err := Previewer{Probe: withoutProbes}.Preview(t.Context(), config, nil)

	const want = "farm: virtual server web: web.lua:3: oops"
	if !strings.Contains(errorText(err), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
	expectSteps(t, steps, `
		+ tcp 10.0.0.2:80 wrr
		+ tcp 10.0.0.2:80 -> 192.168.0.1:80 nat weight 1
		+ tcp 10.0.0.2:80 -> 192.168.0.2:80 nat weight 3`)
}

func TestAPolicyDoesNotConflictWithItself(t *testing.T) {
	if err := config.Conflicts(farm(passes), farm(passes)); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}

func TestAConflictNamesBothPolicies(t *testing.T) {
	other := farm(passes)
	other.Name = "other"

	err := config.Conflicts(farm(passes), other)

	const want = "other: virtual server tcp 10.0.0.1:80 is already declared by policy farm; " +
		"declare it in one policy only"
	if got := errorText(err); got != want {
		t.Errorf("got the error %q, want %q", got, want)
	}
}

// A check with ViaService needs a private service in the kernel, which a preview must not create.
func TestADataPathCheckCountsAsPassedInAPreview(t *testing.T) {
	config := farmWith(func(c *model.Check) {
		c.Probe = fails
		c.ViaService = true
	})

	steps := mustPreview(t, config, "1 wrr: 1=1 2=3", withProbes)

	expectSteps(t, steps, "")
}

func TestAPreviewNotesWhyTheDaemonWouldKeepAServerOutOrIn(t *testing.T) {
	maintenanceOfServer1 := func(startsIn time.Duration) func(*config.Config) {
		start := time.Now().Round(0).Add(startsIn)
		window := &model.Window{
			Name:        "patching",
			Starts:      schedule.Once(start),
			Duration:    time.Hour,
			Maintenance: []string{"192.168.0.1"},
		}
		return func(c *config.Config) { c.Windows = []*model.Window{window} }
	}
	listDrainingServer := func(c *config.Config) {
		source := sourceOf(model.DynamicServer{Addr: ipvstest.RIP(8), Name: "old", Weight: 1, AdminState: model.AdminDrain})
		c.Services[0].Sources = []model.Discovery{{ID: "dns", Source: source, Timeout: time.Second}}
	}
	limitRemovals := func(c *config.Config) { c.Services[0].MaxChange = plan.MaxChange{Servers: 1, Within: time.Minute} }

	tests := []struct {
		name      string
		change    func(*config.Config)
		kernel    string
		wantTable string
		wantNote  string
	}{
		{
			name:      "a maintenance window is open",
			change:    maintenanceOfServer1(-time.Minute),
			wantTable: "1 wrr: 2=3",
			wantNote:  "is kept out by window patching",
		},
		{
			name:      "a maintenance window has not begun",
			change:    maintenanceOfServer1(time.Minute),
			wantTable: "1 wrr: 1=1 2=3",
		},
		{
			name:      "a source lists a server as draining",
			change:    listDrainingServer,
			wantTable: "1 wrr: 1=1 2=3",
			wantNote:  "web: old is kept out by source",
		},
		{
			name:      "max_change allows only one of two removals",
			change:    limitRemovals,
			kernel:    "1 wrr: 1=1 2=3 7=1 8=1",
			wantTable: "1 wrr: 1=1 2=3",
			wantNote:  "web: 192.168.0.8:80: max_change delays its removal",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			config := farm(passes)
			tt.change(&config)
			actual := ipvstest.Table(tt.kernel)
			notes := ""
			previewer := Previewer{Probe: true, Noted: func(note string) { notes += note }}

			steps, err := previewer.Preview(t.Context(), config, actual)

			must(t, err)
			want := plan.StepLines(plan.Plan(actual, ipvstest.Table(tt.wantTable)))
			if got := plan.StepLines(steps); !slices.Equal(got, want) {
				t.Errorf("got the steps %q, want %q", got, want)
			}
			if !strings.Contains(notes, tt.wantNote) {
				t.Errorf("got the notes %q, want %q in them", notes, tt.wantNote)
			}
			if tt.wantNote == "" && notes != "" {
				t.Errorf("got the notes %q, want none", notes)
			}
		})
	}
}

func TestAPreviewWhoseProbesAreCancelledHasNoSteps(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	steps, err := Previewer{Probe: withProbes}.Preview(ctx, farm(fails), ipvstest.Table("1 wrr: 1=1 2=3"))

	if !errors.Is(err, context.Canceled) {
		t.Errorf("got the error %v, want %v", err, context.Canceled)
	}
	expectSteps(t, steps, "")
}
