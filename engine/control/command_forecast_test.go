package control

import (
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// forecastText returns the refusal or the sentences of a forecast.
func forecastText(t *testing.T, e *Engine, o request.Submission) string {
	t.Helper()
	f, err := e.Forecast(t.Context(), o)
	must(t, err)
	text := f.Refusal
	for _, effect := range f.Effects {
		text += effect.Text + "\n"
	}
	return text
}

func TestAForecastChangesNothing(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		advance(time.Second)
		before := firstServiceStatus(t, e)

		for want, o := range map[string]request.Submission{
			"may finish":              {Command: request.Command{Do: request.DoDrain, Server: "b"}},
			"will be cut within 5m":   {Command: request.Command{Do: request.DoDrain, Server: "b", Deadline: "5m"}},
			"will be cut immediately": {Command: request.Command{Do: request.DoMaintenance, Server: "b"}},
			"will go to":              {Command: request.Command{Do: request.DoForce, Server: "b", For: "1h"}},
			"will be refused":         {Command: request.Command{Do: request.DoClose, Service: before.Service}},
			"but keep is 9":           {Command: request.Command{Do: request.DoDrain, Server: "b", Keep: "9"}},
			"is neither drained":      {Command: request.Command{Do: request.DoResume, Server: "b"}},
			"unknown server":          {Command: request.Command{Do: request.DoDrain, Server: "b"}, Within: []string{"other"}},
			"go to 1 of 2 servers: a": {Command: request.Command{Do: request.DoWeight, Server: "b", Weight: new(0)}},
			"no forecast for remove":  {Command: request.Command{Do: request.DoRemove, Server: "b"}},
		} {
			if got := forecastText(t, e, o); !strings.Contains(got, want) {
				t.Errorf("the forecast of %+v is %q, want %q", o, got, want)
			}
		}

		if after := firstServiceStatus(t, e); !reflect.DeepEqual(after.Servers, before.Servers) {
			t.Errorf("the servers are now %+v, want %+v", after.Servers, before.Servers)
		}
	})
}

func TestAForecastCallsOnlyAPurePolicyFunction(t *testing.T) {
	for isPure, want := range map[bool]string{false: "Only the policy function", true: "will go to " + ipvstest.RIP(9).String()} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			config, calls := farm(passes), 0
			config.Services[0].DeciderTraits.IsPure = isPure
			config.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
				calls++
				return []ipvs.Destination{ipvstest.Dest("9=1")}, nil
			})
			mustLoad(t, e, config)
			advance(time.Second)
			calls = 0

			got := forecastText(t, e, request.Command{Do: request.DoDrain, Server: "b"}.From(""))

			if wasCalled := calls > 0; wasCalled != isPure || !strings.Contains(got, want) {
				t.Errorf("after %d calls, the forecast is %q, want %q", calls, got, want)
			}
		})
	}
}

func TestTheFingerprintOfAForecastIgnoresTheTimeThatRemains(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(passes))
		advance(time.Second)
		must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(2), 1, 0))
		drain := request.Command{Do: request.DoDrain, Server: "b"}.From("maria")
		forecast := func() request.Forecast {
			f, err := e.Forecast(t.Context(), drain)
			must(t, err)
			return f
		}
		alone := forecast()
		_, err := e.Command(t.Context(), request.Command{Do: request.DoDrain, Server: "b", For: "1h", Deadline: "1h"}.From("alice"))
		must(t, err)
		first := forecast()

		advance(time.Minute)
		drain.Why = "new kernel"
		later := forecast()

		hasSameText := reflect.DeepEqual(first.Effects, later.Effects)
		if alone.Fingerprint == first.Fingerprint || later.Fingerprint != first.Fingerprint || hasSameText {
			t.Errorf("alone: %+v\nafter a colleague's drain: %+v\na minute later: %+v", alone, first, later)
		}
	})
}

func TestWithoutAForecastOfTheClientsAnyOtherServerChangesTheFingerprint(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farm(passes)
		web := &config.Services[0]
		web.Servers = append(web.Servers, model.Server{Name: "c", Destination: ipvstest.Dest("3=1")})
		web.Decider = decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) { return selectUp(v).Members, nil })
		mustLoad(t, e, config)
		advance(time.Second)
		drain := request.Command{Do: request.DoDrain, Server: "a"}
		before, err := e.Forecast(t.Context(), drain.From(""))
		must(t, err)

		_, err = e.Command(t.Context(), request.Command{Do: request.DoMaintenance, Server: "b"}.From(""))
		must(t, err)
		after, err := e.Forecast(t.Context(), drain.From(""))
		must(t, err)

		if after.Fingerprint == before.Fingerprint {
			t.Errorf("the fingerprint has stayed, although only one server would be left: %+v", after)
		}
	})
}

func TestAForecastKnowsWhenClientsGetTheSorryPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel, config := ipvs.NewMemory(), farm(passes)
		e := New(Options{Kernel: kernel, Log: discardLog, Simulated: true})
		startEngine(t, e)
		config.Services[0].SorryPage = &sorrypage.Page{}
		mustLoad(t, e, config)

		for _, step := range []struct {
			command  request.Command
			getsPage bool
		}{
			{request.Command{Do: request.DoClose, Service: "web"}, true},
			{request.Command{Do: request.DoReopen, Service: "web"}, false},
			{request.Command{Do: request.DoDrain, Server: "a"}, false},
			{request.Command{Do: request.DoWeight, Server: "b", Weight: new(0)}, true},
			{request.Command{Do: request.DoResume, Server: "a"}, false},
		} {
			advance(3 * time.Second)
			f, err := e.Forecast(t.Context(), step.command.From(""))
			must(t, err)

			mustCommand(t, e, step.command)
			advance(3 * time.Second)

			getsPage := plan.HasWeight(&mustTable(t, kernel)[0], sorrypage.Destination(ipvstest.VIP(1)).Addr)
			namesPage := strings.Contains(f.Effects[0].Text, "the sorry page")
			if getsPage != step.getsPage || namesPage != getsPage || (f.AtRisk != "") != getsPage {
				t.Errorf("%s: the table is %v, but the forecast was %+v", step.command.Do, kernel, f)
			}
		}
	})
}
