package control

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A checkTrend says how the checks of some servers fare.
type checkTrend string

const (
	passing    checkTrend = "passing"
	falling    checkTrend = "falling"
	allDead    checkTrend = "dead"
	goneSilent checkTrend = "silent"
	checkless  checkTrend = "unchecked"
)

// serviceIn returns the virtual server with a number, whose three machines are in a condition after ten seconds.
func serviceIn(c checkTrend, number int) model.Service {
	s := model.Service{Name: fmt.Sprint("site", number), Spec: ipvs.Service{ServiceKey: ipvstest.VIP(number), Scheduler: "wrr"}}
	decl := farmCheck(passes)
	switch c {
	case allDead:
		decl.Probe = fails
	case falling:
		decl.Probe = always(check.Result{Outcome: check.Fail, Cause: check.Status})
		decl.Initial, decl.Limits.Fall = model.InitialFullyUp, 100
	case goneSilent:
		decl.Probe = silentAfter(4 * time.Second)
	}
	for i := range 3 {
		srv := model.Server{Name: fmt.Sprint("rs", i), Destination: ipvstest.Dest(fmt.Sprintf("%d=1", 10*number+i))}
		if c != checkless {
			srv.Checks = []model.Check{decl}
		}
		s.Servers = append(s.Servers, srv)
	}
	return s
}

func silentAfter(d time.Duration) check.Check {
	began := time.Now()
	return check.Func(func(context.Context, check.Target) check.Result {
		if time.Since(began) < d {
			return check.Result{Outcome: check.Pass}
		}
		return check.Result{Outcome: check.Fail, Cause: check.Timeout}
	})
}

func monitorIn(c checkTrend, number int) model.Service {
	s := serviceIn(c, number)
	s.Spec = ipvs.Service{ServiceKey: ipvs.MonitorKey(uint32(number))}
	return s
}

func onMainVIP(s model.Service) model.Service {
	s.Spec.Addr = netip.AddrPortFrom(ipvstest.VIP(1).Addr.Addr(), 8080)
	return s
}

// withoutDetails returns what decides on eligibility without a comparison.
func withoutDetails(h vrrp.Health) vrrp.Health {
	h.Changes, h.Standing, h.Lacks = 0, "", ""
	h.SiteStanding, h.SiteLacks = "", ""
	return h
}

// healthOf loads each list of services as a file, and returns the health for a vrrp in the first, which has the
// address of virtual server 1.
func healthOf(t *testing.T, e *Engine, files ...[]model.Service) vrrp.Health {
	var configs []config.Config
	for i, services := range files {
		isolation := model.Isolation{Hosts: 3, Services: 1, Hold: time.Minute}
		configs = append(configs, config.Config{Name: fmt.Sprint("file", i), Services: services, Isolation: isolation})
	}
	address := vrrp.Address{Prefix: netip.PrefixFrom(ipvstest.VIP(1).Addr.Addr(), 24), Interface: "eth0"}
	configs[0].VIPs = []vrrp.Spec{{Name: "pair", Policy: "file0", ID: 51, Addresses: []vrrp.Address{address}}}
	mustLoad(t, e, configs...)
	advance(20 * time.Second)
	h, err := e.Health(t.Context(), "file0")
	must(t, err)
	return withoutDetails(h)
}

// All servers have checks here. For the others, see [TestMonitorsStandInForMissingChecks].
func TestNeitherAMonitorNorOneDoubtDecidesForTheDirector(t *testing.T) {
	servertest.Slow(t)
	sites := []struct {
		shop, staging checkTrend
		want          vrrp.Health
	}{
		{passing, passing, vrrp.Health{}},
		{passing, falling, vrrp.Health{}},
		{passing, goneSilent, vrrp.Health{}},
		{passing, allDead, vrrp.Health{}},
		{falling, falling, vrrp.Health{Failing: true}},
		{falling, allDead, vrrp.Health{Failing: true}},
		{allDead, allDead, vrrp.Health{NoneUp: true}},
	}
	type services = []model.Service
	layouts := map[string]func(shop, staging model.Service, monitors services) []services{
		"one file": func(shop, staging model.Service, monitors services) []services {
			return []services{append(monitors, shop, staging)}
		},
		"monitors beside the vrrp": func(shop, staging model.Service, monitors services) []services {
			return []services{monitors, {shop}, {staging}}
		},
		"a file for each": func(shop, staging model.Service, monitors services) []services {
			return []services{nil, monitors, {shop}, {staging}}
		},
	}
	for _, site := range sites {
		for layout, filesOf := range layouts {
			for _, monitor := range []checkTrend{"", passing, falling, allDead, goneSilent} {
				withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
					var monitors services
					if monitor != "" {
						monitors = services{monitorIn(monitor, 3)}
					}
					got := healthOf(t, e, filesOf(serviceIn(site.shop, 1), onMainVIP(serviceIn(site.staging, 2)), monitors)...)
					want := site.want
					want.Isolated = want.NoneUp && layout == "one file" && monitor == goneSilent
					if got != want {
						t.Errorf("%s and %s, %s, monitor %q: got %+v, want %+v", site.shop, site.staging, layout, monitor, got, want)
					}
				})
			}
		}
	}
}

func TestADirectorIsIsolatedWhileNoVirtualServerPasses(t *testing.T) {
	for _, other := range []checkTrend{allDead, checkless} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			monitored := []model.Service{monitorIn(passing, 3), serviceIn(other, 2)}
			got := healthOf(t, e, nil, monitored, []model.Service{serviceIn(goneSilent, 1)})
			if !got.Isolated {
				t.Errorf("with another site that is %s, got %+v, want it to be isolated despite its monitor", other, got)
			}
		})
	}
}

func TestADirectorWithOnlyMonitorsGoesByThoseBesideItsVRRP(t *testing.T) {
	for own, isRight := range map[checkTrend]func(vrrp.Health) bool{
		passing:    func(h vrrp.Health) bool { return h == vrrp.Health{} },
		falling:    func(h vrrp.Health) bool { return h.Failing },
		allDead:    func(h vrrp.Health) bool { return h.NoneUp },
		goneSilent: func(h vrrp.Health) bool { return h.Isolated },
	} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			got := healthOf(t, e, []model.Service{monitorIn(own, 1)}, []model.Service{monitorIn(passing, 2)})
			if !isRight(got) {
				t.Errorf("with a %s monitor got %+v", own, got)
			}
		})
	}
}

// A policy function may select the servers of a monitor, and its handlers may add or drain servers that have no checks.
func TestMonitorsStandInForMissingChecks(t *testing.T) {
	unchecked := serviceIn(checkless, 1)
	serverless := serviceIn(checkless, 1)
	serverless.Servers = nil
	partlyChecked := serviceIn(allDead, 1)
	partlyChecked.Servers[0].Checks = nil

	type files = [][]model.Service
	eligible, noneUp := vrrp.Health{}, vrrp.Health{NoneUp: true}
	tests := map[string]struct {
		files files
		want  vrrp.Health
	}{
		"no servers, and the monitor passes":      {files{{serverless, monitorIn(passing, 3)}}, eligible},
		"no servers, and it falls":                {files{{serverless, monitorIn(falling, 3)}}, vrrp.Health{Failing: true}},
		"no servers, and it is dead":              {files{{serverless, monitorIn(allDead, 3)}}, noneUp},
		"no checks, and no monitor":               {files{{unchecked}}, eligible},
		"no checks, and it is dead":               {files{{unchecked, monitorIn(allDead, 3)}}, noneUp},
		"it is dead beside the vrrp":              {files{{monitorIn(allDead, 3)}, {unchecked}}, noneUp},
		"the same, and a third file passes":       {files{{monitorIn(allDead, 3)}, {unchecked}, {serviceIn(passing, 2)}}, noneUp},
		"it is dead in a third file":              {files{nil, {unchecked}, {monitorIn(allDead, 3)}}, eligible},
		"it is dead in a file that is ignored":    {files{{unchecked}, {monitorIn(allDead, 3)}}, eligible},
		"it is dead, and another site passes":     {files{{unchecked, serviceIn(passing, 2), monitorIn(allDead, 3)}}, eligible},
		"it passes, and another site is dead":     {files{{unchecked, serviceIn(allDead, 2), monitorIn(passing, 3)}}, eligible},
		"no monitor, and another site is dead":    {files{{unchecked, serviceIn(allDead, 2)}}, noneUp},
		"it passes, and a checked server is dead": {files{{partlyChecked, monitorIn(passing, 3)}}, eligible},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
				got := healthOf(t, e, test.files...)
				if got != test.want {
					t.Errorf("got %+v, want %+v", got, test.want)
				}
			})
		})
	}
}

func TestTheMonitorOfAClosedSiteMovesNoVIP(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		healthOf(t, e, []model.Service{serviceIn(checkless, 1), monitorIn(allDead, 3)})
		mustCommand(t, e, closeSite1())

		got, err := e.Health(t.Context(), "file0")

		must(t, err)
		if got.NoneUp {
			t.Errorf("got %+v, although the servers of a closed site may be stopped", got)
		}
	})
}

func TestAVIPThatNoCheckedVirtualServerUsesGoesByTheMonitorsBesideIt(t *testing.T) {
	takenOut, wildcard := serviceIn(passing, 2), serviceIn(passing, 2)
	takenOut.Spec.ServiceKey = ipvs.ServiceKey{Family: ipvs.INET, FWMark: 7}
	wildcard.Spec.Addr = netip.MustParseAddrPort("0.0.0.0:80")
	tests := map[string]struct {
		monitor    checkTrend
		other      model.Service
		wantNoneUp bool
	}{
		"the monitor fails":             {allDead, serviceIn(passing, 2), true},
		"an unrelated site fails":       {passing, serviceIn(allDead, 2), false},
		"a site is on the VIP":          {allDead, serviceIn(passing, 1), false},
		"a firewall mark may be on it":  {allDead, takenOut, false},
		"a wildcard gets those clients": {allDead, wildcard, false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
				got := healthOf(t, e, []model.Service{monitorIn(test.monitor, 3)}, []model.Service{test.other})
				if got.NoneUp != test.wantNoneUp {
					t.Errorf("got %+v", got)
				}
			})
		})
	}
}

func closeSite1() request.Command {
	command := closeWeb
	command.Service = "site1"
	return command
}
