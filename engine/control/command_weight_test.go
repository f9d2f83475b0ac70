package control

import (
	"math"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestAWeightMayReferToTheDeclaredOne(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		for _, step := range []struct {
			command request.Command
			want    int
		}{
			{request.Command{Percent: new(200.0)}, 6},
			{request.Command{Percent: new(200.0)}, 6},
			{request.Command{Percent: new(1.0)}, 1},
			{request.Command{Percent: new(0.0)}, 0},
			{request.Command{Reset: true}, 3},
			{request.Command{Reset: true}, 3},
		} {
			step.command.Do, step.command.Server = request.DoWeight, "b"

			changed, err := e.Command(t.Context(), step.command.From(""))

			must(t, err)
			shown := firstServiceStatus(t, e).Servers[1]
			isReset := shown.WeightOverride == nil
			if *changed[0].Weight != step.want || shown.Weight != step.want || isReset != step.command.Reset {
				t.Errorf("the reply has the weight %d, and the status %+v; want %d", *changed[0].Weight, shown, step.want)
			}
		}
	})
}

func TestContradictoryOptionsAreRefused(t *testing.T) {
	for _, o := range []request.Command{
		{Do: request.DoWeight, Weight: new(1), Reset: true},
		{Do: request.DoWeight, Percent: new(1.0), Reset: true},
		{Do: request.DoWeight, Percent: new(-1.0)},
		{Do: request.DoWeight, Percent: new(math.NaN())},
		{Do: request.DoWeight, Reset: true, For: "1m"},
		{Do: request.DoWeight, Weight: new(1), For: "0s"},
		{Do: request.DoAdd, Percent: new(50.0)},
		{Do: request.DoResume, Sessions: true},
	} {
		if o.Validate() == nil {
			t.Errorf("%+v is accepted", o)
		}
	}
}

func TestAWeightShowsItsAuthorUntilItExpires(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		expires := time.Now().Add(time.Minute)
		mustSubmit(t, e, request.Command{Do: request.DoWeight, Server: "a", Weight: new(7), For: "1m", Why: "a trial"}.From("root"))
		mustCommand(t, e, request.Command{Do: request.DoWeight, Server: "b", Weight: new(9)})
		mustLoad(t, e, farm(passes))

		advance(59 * time.Second)
		expectTable(t, kernel, "1 wrr: 1=7 2=9")
		set := firstServiceStatus(t, e).Servers[0].WeightOverride
		if set.By != "root" || set.Why != "a trial" || !set.Expires.Equal(expires) {
			t.Errorf("got %+v, want the author, the reason and the expiry", set)
		}

		advance(2 * time.Second)
		expectTable(t, kernel, "1 wrr: 1=1 2=9")
	})
}

func TestTheStatusNamesEverythingThatChangesAWeight(t *testing.T) {
	halves := check.Result{Outcome: check.Pass, Reason: "busy", Advice: check.Advice{Kind: check.ScaleWeight, Value: 50}}
	config := farm(always(halves))
	config.Services[0].Servers[0].Checks[0].Label = "agent"
	config.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
		return ipvstest.Members("1=2"), nil
	})
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, config)
		must(t, config.Handle.SetWeight(t.Context(), ipvstest.VIP(1), ipvstest.RIP(1), 10))
		advance(10 * time.Second)

		const want = "weight 10 instead of 1, set by the policy; busy; weight 50 % from agent; weight 2 from the policy function"
		if got := firstServiceStatus(t, e).Servers[0].StateReason(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestTheHistorySaysOnceThatThePolicyHasReplacedAnOperatorsWeight(t *testing.T) {
	config := farm(passes)
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, config)
		mustSubmit(t, e, request.Command{Do: request.DoWeight, Server: "a", Weight: new(7)}.From("root"))

		for _, weight := range []int{8, 9} {
			advance(time.Minute)
			must(t, config.Handle.SetWeight(t.Context(), ipvstest.VIP(1), ipvstest.RIP(1), weight))
		}

		changes := filter(e.History().Find(history.Query{}).Entries, func(entry history.Entry) bool {
			return entry.Kind == history.Weight
		})
		if len(changes) != 2 {
			t.Errorf("got the entries %+v, want one for the operator and one for the policy", changes)
		}
	})
}

func TestOnlyATimedWeightThatReplacesALastingOneWarns(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		for i, step := range []struct {
			lasts string
			warns bool
		}{{"1m", false}, {"1m", false}, {"", false}, {"", false}, {"1m", true}} {
			changed, err := e.Command(t.Context(), request.Command{Do: request.DoWeight, Server: "a", Weight: new(5), For: step.lasts}.From(""))

			must(t, err)
			if warns := changed[0].Warning != ""; warns != step.warns {
				t.Errorf("step %d: got the warning %q", i+1, changed[0].Warning)
			}
		}
	})
}

func TestAPercentageThatIsRoundedAwayWarns(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		for percent, want := range map[float64]bool{0: false, 50: true, 100: false, 120: true, 200: false} {
			changed, err := e.Command(t.Context(), request.Command{Do: request.DoWeight, Server: "a", Percent: &percent}.From(""))

			must(t, err)
			if warns := changed[0].Warning != ""; warns != want {
				t.Errorf("%v%% of 1: got the warning %q", percent, changed[0].Warning)
			}
		}
	})
}
