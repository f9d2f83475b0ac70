package control

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

var closeWeb, reopenWeb = request.Command{Do: request.DoClose, Service: "web"}, request.Command{Do: request.DoReopen, Service: "web"}

func conditionOf(t *testing.T, e *Engine) assess.Condition {
	t.Helper()
	s := firstServiceStatus(t, e)
	return summary.OfService("", &s).Condition
}

// closureEvents describes the entries for closures in the event history.
func closureEvents(e *Engine) string {
	var all []string
	for _, entry := range e.History().Find(history.Query{}).Entries {
		if entry.Kind == history.Close || entry.Kind == history.Reopen {
			all = append(all, string(entry.Kind)+" by "+entry.By)
		}
	}
	return strings.Join(all, ", ")
}

func TestAClosureTakesOutAllServersInSpiteOfMaxChange(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		config := farms(1)
		config.Services[0].MaxChange = plan.MaxChange{Servers: 1, Within: time.Hour}
		mustLoad(t, e, config)
		advance(time.Second)

		mustCommand(t, e, closeWeb)

		expectTable(t, kernel, "1 wrr:")
	})
}

func TestAVirtualServerWithoutServersCanBeClosed(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farms(1)
		config.Services[0].Servers = nil
		mustLoad(t, e, config)
		advance(time.Second)

		changed, err := e.Command(t.Context(), closeWeb.From(""))

		must(t, err)
		if len(changed) != 1 || !strings.Contains(changed[0].Warning, "will be refused") {
			t.Errorf("got %+v, want one virtual server whose clients are refused", changed)
		}
	})
}

func TestKeepRefusesAClosureInAllPolicies(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		guarded := farms(2)
		guarded.Name = "guarded"
		guarded.Services[0].Keep = model.Reserve{Amount: 1}
		mustLoad(t, e, farms(1), guarded)
		advance(time.Second)
		before := kernel.String()

		_, err := e.Command(t.Context(), closeWeb.From(""))

		if !errors.Is(err, model.ErrKeep) || kernel.String() != before {
			t.Errorf("got the error %v and the table\n%v", err, kernel)
		}
	})
}

// webAndShop returns two policies with one virtual server each.
func webAndShop() (web, shop config.Config) {
	web, shop = farms(1), farms(2)
	shop.Name, shop.Services[0].Name = "shop", "shop"
	return web, shop
}

func TestARefusedCommandForSeveralVirtualServersClosesNone(t *testing.T) {
	for want, o := range map[string]request.Submission{
		`unknown virtual server "shpo"`: {Command: request.Command{Do: request.DoClose, Services: []string{"web", "shpo"}}},
		`unknown virtual server "shop"`: {
			Command: request.Command{Do: request.DoClose, Services: []string{"web", "shop"}},
			Within:  []string{"web"},
		},
		"keep is 1":             {Command: request.Command{Do: request.DoClose, Services: []string{"web", "shop"}}},
		"services: want":        {Command: request.Command{Do: request.DoClose, Services: []string{"web", ""}}},
		"one or more names":     {Command: request.Command{Do: request.DoClose, Services: []string{}}},
		"only one of":           {Command: request.Command{Do: request.DoClose, Service: "web", Services: []string{"web"}}},
		"only close and reopen": {Command: request.Command{Do: request.DoDrain, Server: "a", Services: []string{"web"}}},
	} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			web, shop := webAndShop()
			shop.Services[0].Keep = model.Reserve{Amount: 1}
			mustLoad(t, e, web, shop)
			advance(time.Second)
			before := kernel.String()

			_, err := e.Command(t.Context(), o)
			advance(time.Minute)

			if !strings.Contains(errorText(err), want) || kernel.String() != before {
				t.Errorf("want the error %q and no change, but got %v and the table\n%v", want, err, kernel)
			}
		})
	}
}

func TestReopenChangesNothingIfAWindowClosesOneOfItsNames(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		web, shop := webAndShop()
		shop.Windows = []*model.Window{{Name: "night", Starts: schedule.Once(time.Now()), Duration: time.Hour, Close: true}}
		mustLoad(t, e, web, shop)
		advance(time.Minute)
		mustCommand(t, e, closeWeb)

		_, err := e.Command(t.Context(), request.Command{Do: request.DoReopen, Services: []string{"web", "shop"}}.From(""))

		if !strings.Contains(errorText(err), "closed by window night") || strings.Contains(closureEvents(e), "reopen") {
			t.Errorf("got the error %v and the events %q", err, closureEvents(e))
		}
	})
}

func TestAClosureCountsTheConnectionsOfItsServers(t *testing.T) {
	for deadline, want := range map[string]struct{ active, cutOff uint32 }{"0s": {0, 5}, "1m": {5, 0}} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			mustLoad(t, e, farms(1))
			advance(time.Second)
			must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), 2, 0))
			must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(2), 3, 0))

			changed, err := e.Command(t.Context(), request.Command{Do: request.DoClose, Service: "web", Deadline: deadline}.From(""))

			must(t, err)
			if got := changed[0]; got.Active != want.active || got.CutOff != want.cutOff {
				t.Errorf("deadline %s: got %+v, want %+v", deadline, got, want)
			}
			advance(61 * time.Second)
			expectTable(t, kernel, "1 wrr:")
		})
	}
}

func TestAPolicyThatRepeatsItsClosureDoesNotPostponeThePage(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farms(1)
		mustLoad(t, e, config)

		for _, why := range []string{"copying", "copying", "checking the copy"} {
			must(t, config.Handle.Close(t.Context(), ipvstest.VIP(1), model.AdminState{Why: why}))
			advance(21 * time.Minute)
		}

		if got := conditionOf(t, e); got != assess.Bad {
			t.Errorf("the condition is %s", got)
		}
		if got, want := closureEvents(e), "close by "+history.ByPolicy; got != want {
			t.Errorf("the event history has %q, want %q", got, want)
		}
	})
}

func TestAPolicyThatExtendsItsClosureDoesNotPostponeTheDeadline(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		config := farms(1)
		mustLoad(t, e, config)
		advance(time.Second)
		must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), 2, 0))

		for range 8 {
			m := model.AdminState{Until: time.Now().Add(30 * time.Second), Expires: time.Now().Add(10 * time.Minute)}
			must(t, config.Handle.Close(t.Context(), ipvstest.VIP(1), m))
			advance(5 * time.Second)
		}

		expectTable(t, kernel, "1 wrr:")
	})
}

func TestAClosureThatLosesItsEndGetsAWholeHour(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farms(1)
		mustLoad(t, e, config)
		must(t, config.Handle.Close(t.Context(), ipvstest.VIP(1), model.AdminState{Expires: time.Now().Add(time.Hour)}))
		advance(40 * time.Minute)

		must(t, config.Handle.Close(t.Context(), ipvstest.VIP(1), model.AdminState{}))
		advance(21 * time.Minute)

		if got := conditionOf(t, e); got != assess.Hand {
			t.Errorf("the condition is %s", got)
		}
	})
}

// Service discovery may list no server while the site is closed, so that only the closure is left to be noticed.
func TestAForgottenClosureIsReportedEvenWithoutServers(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farms(1)
		config.Services[0].Servers = nil
		config.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
			return []ipvs.Destination{ipvstest.Dest("9=1")}, nil
		})
		mustLoad(t, e, config)
		mustCommand(t, e, closeWeb)
		advance(61 * time.Minute)

		found, err := e.survey(t.Context())

		must(t, err)
		if len(found.Present) != 1 || found.Present[0].Name != problem.ServiceAffected {
			t.Errorf("the survey has found %v, want an outage", found.Present)
		}
	})
}

func TestTheClosureOfAWindowIsNeverOverdue(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farms(1)
		starts := schedule.Once(time.Now().Add(time.Minute))
		config.Windows = []*model.Window{{Name: "night", Starts: starts, Duration: 2 * time.Hour, Close: true}}
		mustLoad(t, e, config)

		advance(90 * time.Minute)
		_, err := e.Command(t.Context(), reopenWeb.From(""))

		if got := conditionOf(t, e); got != assess.Hand {
			t.Errorf("the condition is %s", got)
		}
		if !strings.Contains(errorText(err), "luavs pause") {
			t.Errorf("reopen has returned %v, want the advice to pause the window", err)
		}
		advance(time.Hour)
		if got, want := closureEvents(e), "close by window night, reopen by window night"; got != want {
			t.Errorf("the event history has %q, want %q", got, want)
		}
	})
}

// A closure must neither move the VIP, nor keep it on a director that cannot serve the sites that are open.
func TestOnlyOpenServicesMakeADirectorIneligible(t *testing.T) {
	for _, hasFailedShop := range []bool{false, true} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			config := farm(fails)
			if hasFailedShop {
				shop := farm(fails).Services[0]
				shop.Name, shop.Spec.ServiceKey = "shop", ipvstest.VIP(2)
				config.Services = append(config.Services, shop)
			}
			mustLoad(t, e, config)
			mustCommand(t, e, closeWeb)
			advance(10 * time.Second)

			got, err := e.Health(t.Context(), "farm")

			must(t, err)
			if got.NoneUp != hasFailedShop {
				t.Errorf("with a failed shop (%t), the health is %+v", hasFailedShop, got)
			}
		})
	}
}

func TestTheServersOfAClosedServiceAreNotDiagnosed(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farms(1))
		mustCommand(t, e, closeWeb)
		advance(time.Second)

		all, err := e.Forwarding(t.Context())

		must(t, err)
		if len(all[0].Servers) > 0 {
			t.Errorf("the diagnosis gets %v", all[0].Servers)
		}
	})
}

func TestAClusterSharesAClosure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		etcd := etcdtest.NewMemory()
		join := func(name string) (*Engine, *ipvs.Memory) {
			kernel := ipvs.NewMemory()
			e := New(Options{Kernel: kernel, Log: discardLog})
			startEngine(t, e)
			mustLoad(t, e, farms(1))
			joinCluster(t, e, name, etcd, cluster.Spec{Observers: 1, DownIf: 1})
			advance(5 * time.Second)
			return e, kernel
		}
		first, firstKernel := join("lb1")
		mustCommand(t, first, request.Command{Do: request.DoDrain, Server: "b"})
		mustCommand(t, first, closeWeb)
		advance(30 * time.Minute)

		late, lateKernel := join("lb2")
		expectTable(t, lateKernel, "1 wrr:")

		mustCommand(t, late, reopenWeb)
		advance(5 * time.Second)
		expectTable(t, firstKernel, "1 wrr: 1=1")
		expectTable(t, lateKernel, "1 wrr: 1=1")
		const want = "close by an operator on lb1, reopen by an operator on lb2"
		for _, e := range []*Engine{first, late} {
			if got := closureEvents(e); got != want {
				t.Errorf("the event history has %q, want %q", got, want)
			}
		}
	})
}

// A closure keeps out only real servers, so the operator must learn of the others, such as those of a monitor.
func TestAClosureWarnsOfServersThatThePolicyFunctionStillSelects(t *testing.T) {
	for _, isSorryServer := range []bool{false, true} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			guests := []ipvs.Destination{ipvstest.Dest("9=1")}
			config := farms(1)
			config.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) { return guests, nil })
			if isSorryServer {
				config.Services[0].SorryServers = guests
			}
			mustLoad(t, e, config)
			advance(time.Second)

			changed, err := e.Command(t.Context(), closeWeb.From(""))

			must(t, err)
			warns := strings.Contains(changed[0].Warning, "still selects "+ipvstest.RIP(9).String())
			if warns == isSorryServer {
				t.Errorf("with a declared sorry server (%t), the result is %+v", isSorryServer, changed[0])
			}
		})
	}
}
