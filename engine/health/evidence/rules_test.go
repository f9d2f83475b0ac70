package evidence

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
)

var (
	noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

	passed   = check.Result{Outcome: check.Pass}
	timedOut = check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "no reply"}
	late     = check.Result{Outcome: check.Fail, Cause: check.Timeout, Contact: check.Accepted}
	standby  = check.Result{Outcome: check.Fail, Cause: check.Verdict, Standby: true}
)

// deafMachine drops the packets from every address.
type deafMachine struct{}

func (deafMachine) Unheard(netip.Addr) string { return "dropped" }

// plainTimeout returns the timeout of a check that is up, to which only rise and fall apply.
func plainTimeout() Run {
	return Run{
		Result:    timedOut,
		StartedAt: noon,
		EndedAt:   noon,
		Check:     &model.Check{Limits: model.HealthLimits{Rise: 3, Fall: 3}},
		Service:   &model.Service{},
		Server:    &model.Server{Destination: ipvs.Destination{Forward: ipvs.Direct}},
		Health:    model.Health{State: model.StateUp},
		HasResult: true,
		Last:      &passed,
	}
}

// A runCase shows what one rule is for.
type runCase struct {
	// arrange changes a plain timeout so that the rule applies, and hasEffect recognises what the rule then does.
	arrange   func(*Run)
	hasEffect func(Run) bool

	// why is what the rule says of the run afterwards.
	why reason.Reason
}

var runCases = map[string]runCase{
	"early run": {
		arrange:   func(r *Run) { r.UsualStart = noon.Add(time.Second) },
		hasEffect: func(r Run) bool { return r.Repeat == AtUsualTime && r.RepeatAt.After(noon) },
	},
	"stall": {
		arrange:   func(r *Run) { r.LastStall = stallUntilNoon },
		hasEffect: func(r Run) bool { return r.Repeat == AsAtStartup },
	},
	"spoiled run": {
		arrange:   func(r *Run) { r.Result = check.Result{Cause: check.Local, Waited: model.LongWait} },
		hasEffect: func(r Run) bool { return r.Repeat == AsAtStartup },
	},
	"unfinished file": {
		arrange: func(r *Run) {
			r.Result = check.Result{Cause: check.Local}
			r.Writer = &WriterWait{}
		},
		hasEffect: func(r Run) bool { return r.Repeat == AfterWriter && r.RepeatAt.After(noon) },
	},
	"second try": {
		arrange: func(r *Run) {
			r.HasResult = false
			r.Health = model.Health{}
		},
		hasEffect: func(r Run) bool { return r.Repeat == AsSecondTry },
	},
	"reason of the first try": {
		arrange: func(r *Run) {
			r.HasResult = false
			r.FirstTry = &check.Result{Cause: check.Timeout, Reason: "first"}
		},
		hasEffect: func(r Run) bool { return r.Result.Reason == "first" },
	},
	"blocked reply": {
		arrange: func(r *Run) {
			r.Check.ViaService = true
			r.Machine = deafMachine{}
		},
		hasEffect: func(r Run) bool { return r.Result.Outcome == check.Unknown },
	},
	"tracked check": {
		arrange: func(r *Run) {
			r.Check.Tracked = true
			r.Result = check.Result{Cause: check.Local}
		},
		hasEffect: func(r Run) bool { return r.Result.Outcome == check.Fail },
	},
	"isolation": {
		arrange:   func(r *Run) { r.Isolation.IsHolding = true },
		hasEffect: func(r Run) bool { return r.IsIgnored && !r.Health.Deciding() },
		why:       reason.Isolated,
	},
	"excuse": {
		arrange: func(r *Run) {
			r.Health = model.Health{State: model.StateDown}
			r.LastFailure = &standby
		},
		hasEffect: func(r Run) bool { return r.Result.Standby && r.Memory.Worsening > 0 },
	},
	"lost handshake": {
		arrange: func(r *Run) {
			r.HasHistory = true
			r.Last = &late
		},
		hasEffect: func(r Run) bool { return r.Result.IsLate() && r.Memory.LostHandshakes > 0 },
	},
	"earlier verdict": {
		arrange: func(r *Run) {
			r.Result = late
			r.Memory.HasVerdict = true
		},
		hasEffect: func(r Run) bool { return !r.Result.IsLate() && r.Result.Observed().IsLate() },
	},
	"rise and fall": {
		arrange:   func(*Run) {},
		hasEffect: func(r Run) bool { return r.Health.State == model.StateUp && r.Health.Deciding() },
		why:       reason.Falling,
	},
}

func TestEachRuleForARunHasACaseThatNeedsIt(t *testing.T) {
	rows := 0
	for stage, rules := range runRules {
		for i, rule := range rules {
			rows++
			c, found := runCases[rule.name]
			if !found {
				t.Errorf("the rule %q has no case", rule.name)
				continue
			}

			with := plainTimeout()
			c.arrange(&with)
			Weigh(RunStage(stage), &with)
			if !c.hasEffect(with) {
				t.Errorf("the rule %q has not had its effect on %+v", rule.name, with)
			}
			if rule.explain != nil && Explain(with) != c.why {
				t.Errorf("the rule %q is explained by %v, want %v", rule.name, Explain(with), c.why)
			}

			without := plainTimeout()
			c.arrange(&without)
			for _, other := range slices.Concat(rules[:i], rules[i+1:]) {
				other.apply(&without)
			}
			if c.hasEffect(without) {
				t.Errorf("the case of %q passes without that rule", rule.name)
			}
		}
	}
	if rows != len(runCases) {
		t.Errorf("there are %d cases for %d rules", len(runCases), rows)
	}
}

func TestNoRuleSeesADiscardedResult(t *testing.T) {
	run := plainTimeout()
	runCases["second try"].arrange(&run)
	runCases["stall"].arrange(&run)

	Weigh(Screen, &run)

	if run.Repeat != AsAtStartup {
		t.Errorf("a first timeout during a stall is repeated as %v, want %v", run.Repeat, AsAtStartup)
	}
}

// A serverCase has facts on which one rule decides. Where it can, it also meets a later rule, to test the order.
type serverCase struct {
	facts interface {
		Judge() (Ruling, reason.Reason)
	}
	ruling Ruling
	why    reason.Reason
}

var serverCases = map[string]serverCase{
	"has not worked":         {Doubt{}, Stands, reason.None},
	"fresh registry failure": {Doubt{HasWorked: true, HasFreshRegistryFailure: true}, Stands, reason.None},
	"hold-down":              {Doubt{HasWorked: true, IsHeldDown: true}, Stands, reason.None},
	"weak evidence":          {Doubt{HasWorked: true}, SparedIfNeeded, reason.None},

	"successor":            {Need{HasSuccessor: true, IsActivePrimary: true}, Distrusted, reason.None},
	"could get no clients": {Need{IsActivePrimary: true}, Stands, reason.None},
	"active primary":       {Need{CouldGetClients: true, IsActivePrimary: true}, Spared, reason.None},
	"last resort":          {Need{CouldGetClients: true}, SparedIfNeeded, reason.None},

	"registry":               {Respond{FailsInRegistry: true, MayNotBePrimary: true}, Stands, reason.FailOpenRegistry},
	"uncertain role":         {Respond{MayNotBePrimary: true, IsPortClosed: true}, Stands, reason.FailOpenUnsafe},
	"closed port":            {Respond{IsPortClosed: true, IsOnlyLateOrWrong: true}, Stands, reason.FailOpenPort},
	"late or wrong response": {Respond{IsOnlyLateOrWrong: true, IsUnreached: true}, Spared, reason.None},
	"unreached":              {Respond{IsUnreached: true}, Stands, reason.FailOpenUnreached},
	"explicit verdict":       {Respond{}, Stands, reason.FailOpenVerdict},

	"sorry server":           {Offer{HasSorryServer: true}, Stands, reason.FailOpenSorry},
	"room elsewhere":         {Offer{Selected: HealthyWithRoom}, Stands, reason.FailOpenRoom},
	"only last resorts":      {Offer{IsBusy: true, GetsClients: true}, Stands, reason.FailOpenOwnFault},
	"busy in rotation":       {Offer{Selected: HealthyButBusy, IsBusy: true, GetsClients: true}, Spared, reason.None},
	"beside healthy servers": {Offer{Selected: HealthyButBusy, FailedTogether: true}, Stands, reason.FailOpenNotBusy},
	"failed together":        {Offer{SomeFailedTogether: true, FailedTogether: true}, Spared, reason.None},
	"own fault":              {Offer{SomeFailedTogether: true}, Stands, reason.FailOpenOwnFault},

	"unsafe for writes": {Accept{SelectsUnsafeWriter: true, SelectsFailed: true}, Stands, reason.FailOpenUnsafe},
	"not selected":      {Accept{DropsHealthy: true}, Stands, reason.FailOpenNotChosen},
	"would evict":       {Accept{SelectsFailed: true, DropsHealthy: true}, Stands, reason.FailOpenWouldEvict},
	"fail open":         {Accept{SelectsFailed: true}, Spared, reason.FailOpenNotChosen},
}

func TestEachRuleForAServerHasACaseThatItDecides(t *testing.T) {
	rows := tryCases(t, doubtRules) + tryCases(t, needRules) + tryCases(t, respondRules) +
		tryCases(t, offerRules) + tryCases(t, acceptRules)
	if rows != len(serverCases) {
		t.Errorf("there are %d cases for %d rules", len(serverCases), rows)
	}
}

// tryCases tests the rules of one stage, and returns how many there are.
func tryCases[F any](t *testing.T, rules serverRules[F]) int {
	for i, rule := range rules {
		c, found := serverCases[rule.name]
		if !found {
			t.Errorf("the rule %q has no case", rule.name)
			continue
		}

		first := slices.IndexFunc(rules, func(r serverRule[F]) bool { return r.applies(c.facts.(F)) })
		if first != i {
			t.Errorf("the case of %q is decided by row %d of its stage, want %d", rule.name, first, i)
		}
		ruling, why := c.facts.Judge()
		if ruling != c.ruling || why != c.why {
			t.Errorf("the rule %q gives %v and %v, want %v and %v", rule.name, ruling, why, c.ruling, c.why)
		}
	}
	return len(rules)
}
