package control

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestTheHealthOfADirectorFollowsItsChecks(t *testing.T) {
	halfDown := farm(passes)
	halfDown.Services[0].Servers[0].Checks[0].Probe = fails
	falling := farmWith(func(c *model.Check) {
		c.Probe = fails
		c.Initial = model.InitialFullyUp
		c.Limits.Fall = 100
	})
	failingOpen := func(c config.Config) config.Config {
		c.Services[0].FailOpen = model.FailOpenAll
		return c
	}
	wrong := always(check.Result{Outcome: check.Fail, Cause: check.Status})
	tests := map[string]struct {
		config config.Config
		policy string
		want   vrrp.Health
	}{
		"one server is up":             {halfDown, "farm", vrrp.Health{}},
		"no checks":                    {farms(1), "farm", vrrp.Health{}},
		"all are falling":              {falling, "farm", vrrp.Health{Failing: true}},
		"all are down":                 {farm(fails), "farm", vrrp.Health{NoneUp: true}},
		"all are up with fail_open":    {failingOpen(farm(passes)), "farm", vrrp.Health{}},
		"it fails open":                {failingOpen(farm(wrong)), "farm", vrrp.Health{Incomplete: true}},
		"a policy without services":    {farm(fails), "vips", vrrp.Health{NoneUp: true}},
		"a policy with other services": {farm(fails), "other", vrrp.Health{}},
	}
	for name, tt := range tests {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			other := farms(2)
			other.Name = "other"
			mustLoad(t, e, tt.config, other, config.Config{Name: "vips"})
			advance(10 * time.Second)

			got, err := e.Health(t.Context(), tt.policy)

			must(t, err)
			got = withoutDetails(got)
			if got != tt.want {
				t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
			}
		})
	}
}

func TestADirectorComparesItsFailureOnlyWhenItsPeersHaveHadARun(t *testing.T) {
	expectComparison(t, time.Minute)
}

func TestADirectorWaitsAtMostAMinuteForItsPeers(t *testing.T) { expectComparison(t, 5*time.Minute) }

// expectComparison lets all servers fail within an interval, and wants that to count a minute later.
func expectComparison(t *testing.T, interval time.Duration) {
	var runs atomic.Int32
	config := farmWith(func(c *model.Check) {
		c.Schedule = schedule.Every(interval)
		c.Limits.Fall = 1
		c.Probe = check.Func(func(context.Context, check.Target) check.Result {
			if runs.Add(1) == 1 {
				return check.Result{Outcome: check.Pass}
			}
			return check.Result{Outcome: check.Fail, Cause: check.Status}
		})
	})
	config.Services[0].FailOpen = model.FailOpenAll
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, config)
		advance(interval + 5*time.Second)

		for i, want := range []bool{false, true} {
			got, err := e.Health(t.Context(), config.Name)
			must(t, err)
			if (got.Lacks != "") != want {
				t.Errorf("after %d minutes got %+v, want it to lack the service: %t", i, got, want)
			}
			advance(time.Minute)
		}
	})
}

func TestADirectorVouchesOnlyForAServerThatPassesSteadily(t *testing.T) {
	var hasRecovered atomic.Bool
	config := farm(check.Func(func(context.Context, check.Target) check.Result {
		if hasRecovered.Load() {
			return check.Result{Outcome: check.Pass}
		}
		return check.Result{Outcome: check.Fail, Cause: check.Status}
	}))
	config.Services[0].FailOpen = model.FailOpenAll
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, config)
		advance(10 * time.Second)
		hasRecovered.Store(true)

		// The check runs every two seconds, and its tenth pass makes it steady.
		for i, want := range []vrrp.Level{vrrp.Unsure, vrrp.Unsure, vrrp.Steady} {
			advance(8 * time.Second)
			got, err := e.Health(t.Context(), config.Name)
			must(t, err)
			id := vrrp.NewServiceID(config.Services[0].Spec.ServiceKey.String())
			if got.Standing != vrrp.NewStanding([]vrrp.Rating{{ID: id, Level: want}}) {
				t.Errorf("after %d passes: got %+v, want %+v", 4*(i+1), got, want)
			}
		}
	})
}

type sourceWithoutServers struct{ err error }

func (s sourceWithoutServers) List(context.Context) (model.Listing, error) {
	return model.Listing{}, s.err
}

func TestHealthThatOnlyARestartedProxyRemembersMakesNoDirectorEligible(t *testing.T) {
	saved := newMemorySaver()
	cannotRun := always(check.Result{Outcome: check.Unknown, Reason: "no token"})
	for _, start := range []struct {
		config     config.Config
		wantNoneUp bool
	}{
		{farm(passes), false},
		{farm(cannotRun), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			kernel := ipvs.NewMemory()
			e := New(Options{Kernel: kernel, Log: slog.New(slog.DiscardHandler), Services: saved, Boot: "the same"})
			defer startEngine(t, e)()
			mustLoad(t, e, start.config)
			must(t, e.Release(t.Context()))
			advance(2 * time.Minute)

			got, err := e.Health(t.Context(), start.config.Name)

			must(t, err)
			if got.NoneUp != start.wantNoneUp || !strings.Contains(kernel.String(), "-a ") {
				t.Errorf("got NoneUp %v, want %v and servers in the table:\n%v", got.NoneUp, start.wantNoneUp, kernel)
			}
		})
	}
}

func TestADirectorNeedsEvidenceThatItCanServe(t *testing.T) {
	cannotRun := always(check.Result{Outcome: check.Unknown, Reason: "no token"})
	unchecked := farm(cannotRun).Services[0]
	down := farm(fails).Services[0]
	withoutChecks := farms(2).Services[0]
	empty := model.Service{Name: "web", Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "wrr"}}
	discovered := func(err error) model.Service {
		s := empty
		s.Sources = []model.Discovery{{ID: "consul", Source: sourceWithoutServers{err}, Every: time.Minute, Timeout: time.Second}}
		return s
	}
	unlisted := discovered(errors.New("no token"))

	eligible := vrrp.Health{}
	incomplete := vrrp.Health{Incomplete: true}
	const lacksCheckResult, lacksServerList = "it cannot check its servers", "it cannot get the list of its servers"
	faulty := func(fault string) vrrp.Health {
		return vrrp.Health{NoneUp: true, Incomplete: true, Fault: fault, FaultAt: &[]netip.Addr{ipvstest.VIP(1).Addr.Addr()}}
	}
	tests := map[string]struct {
		services                           []model.Service
		hasTable, lacksFile, rejectsReload bool
		want                               vrrp.Health
	}{
		"only a vrrp":                        {want: eligible},
		"a service without servers":          {services: []model.Service{empty}, want: eligible},
		"a pool that is scaled to zero":      {services: []model.Service{discovered(nil)}, want: eligible},
		"a boot without a token":             {services: []model.Service{unchecked}, want: faulty(lacksCheckResult)},
		"a restart without a token":          {services: []model.Service{unchecked}, hasTable: true, want: eligible},
		"one of two lacks its token":         {services: []model.Service{unchecked, withoutChecks}, want: incomplete},
		"all checked servers are down":       {services: []model.Service{down, withoutChecks}, want: vrrp.Health{NoneUp: true}},
		"a boot without the registry":        {services: []model.Service{unlisted}, want: faulty(lacksServerList)},
		"a restart without the registry":     {services: []model.Service{unlisted}, hasTable: true, want: eligible},
		"a boot with a rejected file":        {lacksFile: true, want: vrrp.Health{Incomplete: true, LacksPolicy: true}},
		"a restart with a rejected file":     {lacksFile: true, hasTable: true, want: incomplete},
		"one of two files is rejected":       {services: []model.Service{withoutChecks}, lacksFile: true, want: eligible},
		"a new file is rejected by a reload": {rejectsReload: true, want: eligible},
	}
	for name, tt := range tests {
		kernel := ipvs.NewMemory()
		if tt.hasTable {
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				mustLoad(t, e, farms(1))
				advance(time.Second)
			})
		}
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			e.Hold()
			mustLoad(t, e, config.Config{Name: "farm", Services: tt.services}, config.Config{Name: "vips"})
			if !tt.lacksFile {
				must(t, e.Release(t.Context()))
			}
			if tt.rejectsReload {
				e.Hold()
			}
			advance(2 * time.Minute)

			got, err := e.Health(t.Context(), "vips")

			must(t, err)
			got = withoutDetails(got)
			if !reflect.DeepEqual(got, tt.want) {
				t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
			}
		})
	}
}
