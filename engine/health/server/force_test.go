package server

import (
	"net/netip"
	"testing"
	"testing/synctest"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/ipvs"
)

func (f *fixture) force() {
	f.SetForce(&model.OverrideRecord{})
	f.wait(0)
}

func TestAnEarlierVerdictDoesNotMakeAForcedServerDead(t *testing.T) {
	verdict := check.Result{Outcome: check.Fail, Cause: check.Verdict}
	late := check.Result{Outcome: check.Fail, Cause: check.Timeout, Contact: check.Accepted}
	reset := check.Result{Outcome: check.Fail, Cause: check.Refused, Contact: check.Accepted}
	mismatched := check.Result{Outcome: check.Fail, Cause: check.Timeout, Contact: check.Mismatched}

	for name, tt := range map[string]struct {
		results  []check.Result
		wantDead bool
	}{
		"late":                  {results(late), false},
		"reset":                 {results(reset), false},
		"wrong greeting":        {results(mismatched), false},
		"late, one lost packet": {results(late, timeout), false},
		"late, then silent":     {results(late, timeout, timeout), true},
		"late, then refused":    {results(late, fail), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := after(t, append(results(verdict, verdict), tt.results...), needingTwoResults)
			f.Service().FailOpen = model.FailOpenAll
			f.wait(0)
			expect(t, name+": usable for fail_open", f.StillResponds(), false)

			f.force()

			expect(t, name+": failed", f.Failed(), tt.wantDead)
			expect(t, name+": refuses clients", f.MayRefuseClients(), tt.wantDead)
		})
	}
}

// An agentProbe connects to another port than clients do.
type agentProbe struct{ check.Func }

func (agentProbe) Asks(addr netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(addr.Addr(), 9200)
}

// withDeadAgent returns a server whose only check is refused by another port.
func withDeadAgent(t *testing.T, fall int, options ...option) *fixture {
	withAgent := func(d *Declaration) {
		d.Checks[0].Probe = agentProbe{}
		d.Checks[0].Limits.Fall = fall
		d.Destination.Forward = ipvs.NAT
	}
	f := after(t, results(fail), append([]option{withAgent}, options...)...)
	f.Service().Spec.Protocol = ipvs.TCP
	f.Service().PortProbe = &model.Check{}
	return f
}

// probePort gives results to the probes of the clients' port, as far as the server asks for them.
func (f *fixture) probePort(all ...check.Result) {
	for _, result := range all {
		isWanted := f.StartPortProbe(true)
		if isWanted {
			f.PortProbed(result)
			f.wait(0)
		}
	}
}

func TestThePortOfAForcedServerTellsADeadAgentFromADeadServer(t *testing.T) {
	tunnelled := []option{func(d *Declaration) { d.Destination.Forward = ipvs.Tunnel }}
	for name, tt := range map[string]struct {
		fall        int
		options     []option
		probes      []check.Result
		wantRefusal bool
	}{
		"open":                       {3, nil, results(pass, pass, pass), false},
		"closed":                     {3, nil, results(fail, fail, fail), true},
		"short restarts":             {3, nil, results(fail, fail, pass, fail, fail), false},
		"one refusal":                {1, nil, results(fail), false},
		"two refusals":               {1, nil, results(fail, fail), true},
		"open again":                 {3, nil, results(fail, fail, fail, pass), false},
		"a full listen queue":        {3, nil, results(timeout, timeout, timeout), false},
		"listens only on the VIP":    {3, tunnelled, results(fail, fail, fail, fail), false},
		"tunnelled, and then closed": {3, tunnelled, results(pass, fail, fail, fail), true},
	} {
		for _, scope := range []model.FailOpenScope{model.FailOpenNever, model.FailOpenHealthPages, model.FailOpenAll} {
			synctest.Test(t, func(t *testing.T) {
				f := withDeadAgent(t, tt.fall, tt.options...)
				f.Service().FailOpen = scope
				expect(t, name+": a probe before the force", f.StartPortProbe(true), false)

				f.force()
				f.probePort(tt.probes...)
				expect(t, name+": refuses clients", f.MayRefuseClients(), tt.wantRefusal)

				f.SetForce(nil)
				f.wait(0)
				expect(t, name+": refuses clients after the force", f.MayRefuseClients(), false)
				expect(t, name+": a probe after the force", f.StartPortProbe(true), false)
			})
		}
	}
}

func TestRefusedProbesAreForgottenWhenTheProbingStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withDeadAgent(t, 2)
		f.force()
		f.probePort(fail, fail)
		expect(t, "refuses clients", f.KeepView(nil).RefusesClients, true)

		expect(t, "a probe while another server is healthy", f.StartPortProbe(false), false)
		expect(t, "refuses clients afterwards", f.View(nil).RefusesClients, false)
	})
}
