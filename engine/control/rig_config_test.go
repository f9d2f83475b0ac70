package control

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// This file has the configs, checks and policy functions that most tests of the package share. A farm is a config
// whose services balance clients over a few web servers.

// always returns a probe that has the same result on each run.
func always(r check.Result) check.Check {
	return check.Func(func(context.Context, check.Target) check.Result { return r })
}

// These probes stand for a healthy server and a broken one.
var (
	passes = always(check.Result{Outcome: check.Pass, Reason: "status 200"})
	fails  = always(check.Result{Outcome: check.Fail, Reason: "refused"})
)

// farmCheck returns a check that runs a probe every two seconds. A single result changes its state.
func farmCheck(probe check.Check) model.Check {
	return model.Check{
		ID:       "probe",
		Probe:    probe,
		Schedule: schedule.Every(2 * time.Second),
		Timeout:  time.Second,
		Limits:   model.HealthLimits{Rise: 1, Fall: 1},
	}
}

// tcpCheck returns a TCP check that services can share. Port 0 stands for the port of the server. The check would
// really connect, so it is only for loops that do not run; see idleLoop.
func tcpCheck(port uint16) model.Check {
	tcp := checks.TCP{Route: connect.Route{Port: port}}
	return model.Check{
		ID:       tcp.String(),
		Probe:    tcp,
		Shared:   true,
		Schedule: schedule.Every(time.Second),
		Timeout:  time.Second,
		Limits:   model.HealthLimits{Rise: 1, Fall: 1},
	}
}

// farm returns the config "farm" with service 1, which is named "web". Its servers are "a" (number 1, weight 1) and
// "b" (number 2, weight 3), and each has a farmCheck with the probe. Package tabletest turns these numbers into
// addresses, and writes a destination as NUMBER=WEIGHT.
func farm(probe check.Check) config.Config {
	web := model.Service{
		Name: "web",
		Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "wrr"},
		Servers: []model.Server{
			{Name: "a", Destination: ipvstest.Dest("1=1"), Checks: []model.Check{farmCheck(probe)}},
			{Name: "b", Destination: ipvstest.Dest("2=3"), Checks: []model.Check{farmCheck(probe)}},
		},
	}
	return config.Config{Name: "farm", Handle: &model.Handle{}, Services: []model.Service{web}}
}

// farmWith returns a farm whose checks pass, after change has modified the check of each server.
func farmWith(change func(*model.Check)) config.Config {
	config := farm(passes)
	for _, srv := range config.Services[0].Servers {
		change(&srv.Checks[0])
	}
	return config
}

// farms returns a config with the services of the given numbers. Each has the two servers of farm, but without checks,
// so they are up immediately.
func farms(numbers ...int) config.Config {
	config := config.Config{Name: "farm", Handle: &model.Handle{}}
	for _, n := range numbers {
		config.Services = append(config.Services, model.Service{
			Name: "web",
			Spec: ipvs.Service{ServiceKey: ipvstest.VIP(n), Scheduler: "wrr"},
			Servers: []model.Server{
				{Name: "a", Destination: ipvstest.Dest("1=1")},
				{Name: "b", Destination: ipvstest.Dest("2=3")},
			},
		})
	}
	return config
}

// sharingFarm returns a config of any size, whose services all have the same servers with the same check. Services and
// servers are named after their index. The server with index 0 has the first address, which is ipvstest.RIP(1). The
// config has no Handle, because its tests do not call the loop as the code of a policy would.
func sharingFarm(services, servers int, check model.Check) config.Config {
	config := config.Config{Name: "farm"}
	for i := range services {
		vip := netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)})
		key := ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(vip, 80))
		s := model.Service{Name: fmt.Sprint(i), Spec: ipvs.Service{ServiceKey: key, Scheduler: "wrr"}}
		for j := range servers {
			s.Servers = append(s.Servers, model.Server{
				Name:        fmt.Sprint(j),
				Destination: ipvs.Destination{Addr: ipvstest.RIP(j + 1), Weight: 1},
				Checks:      []model.Check{check},
			})
		}
		config.Services = append(config.Services, s)
	}
	return config
}

// listFunc makes a function a [model.Source].
type listFunc func() ([]model.DynamicServer, error)

func (f listFunc) List(context.Context) (model.Listing, error) {
	members, err := f()
	return model.Listing{Members: members}, err
}

// sourceOf returns a source that always lists one server.
func sourceOf(member model.DynamicServer) model.Source {
	return listFunc(func() ([]model.DynamicServer, error) { return []model.DynamicServer{member}, nil })
}

// decideFunc makes a function a [model.Decider], which stands for the policy function of a service.
type decideFunc func(v *model.ServiceView) ([]ipvs.Destination, error)

func (f decideFunc) Decide(_ context.Context, v *model.ServiceView) (model.Decision, error) {
	members, err := f(v)
	return model.Decision{Members: members}, err
}

// upServers selects the servers that are up, as the engine does for a service without a policy function.
func upServers(v *model.ServiceView) (up []ipvs.Destination) {
	for _, srv := range v.Up() {
		up = append(up, srv.Destination)
	}
	return plan.SortMembers(up)
}

// combineFunc makes a function a [model.Combiner].
type combineFunc func(ctx context.Context, v *model.ServerView) check.Result

func (f combineFunc) Combine(ctx context.Context, v *model.ServerView) check.Result {
	return f(ctx, v)
}

// timesOfDay is a schedule that follows the wall clock, as a cron line does. It is due at each multiple of its
// duration. Round(0) removes the reading of the monotonic clock, which is how the engine recognises a time of day.
type timesOfDay time.Duration

func (every timesOfDay) Next(after time.Time) time.Time {
	period := time.Duration(every)
	return after.Round(0).Truncate(period).Add(period)
}

// hourly is due at each full hour.
const hourly = timesOfDay(time.Hour)

// idleJob returns a job that does nothing.
func idleJob(when schedule.Schedule) model.Job {
	return model.Job{Name: "idle", Schedule: when, Run: func(context.Context) {}}
}
