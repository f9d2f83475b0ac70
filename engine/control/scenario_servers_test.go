package control

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// This file simulates the servers of scenarios (see TestScenarios), and the code of their policies.

// A scenarioServer is a simulated real server.
type scenarioServer struct {
	// result holds the arguments of the last command result, such as "fail connection refused".
	result string

	// runs counts the checks since the last command runs, and running counts those in progress.
	runs    int
	running int

	// pathAdminState is the firewall mark with which the latest check was sent through IPVS, or 0.
	pathAdminState uint32
}

// serverNamed returns a server, which it creates on first use. The caller holds the lock.
func (s *scenario) serverNamed(name string) *scenarioServer {
	if s.servers[name] == nil {
		s.servers[name] = &scenarioServer{}
	}
	return s.servers[name]
}

// setResult implements "result SERVER KIND [ARGUMENT]", which sets the result of the server's checks from now on:
//
//	pass                             is the default.
//	fail|degraded|unknown [REASON]   has that outcome.
//	wrong [REASON]                   fails with a wrong response, whereas fail is a refused connection.
//	late                             fails like a server that has accepted the connection, but not responded in time.
//	standby                          fails, because the server has another role.
//	set|add|scale N                  passes, and advises a weight, an addition to it or a percentage of it.
//	silent                           passes without a reply, and so says nothing about the network.
//	hang                             runs into the timeout.
//	panic TEXT                       panics.
func (s *scenario) setResult(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serverNamed(args[0]).result = strings.Join(args[1:], " ")
	return nil
}

// Check implements [check.Check].
func (s *scenario) Check(ctx context.Context, t check.Target) check.Result {
	// Checks that start together would end in a random order. A few nanoseconds make higher addresses respond first.
	lastByte := t.Addr.Addr().As16()[15]
	time.Sleep(time.Duration(math.MaxUint8 - lastByte))

	s.mu.Lock()
	srv := s.serverNamed(ipvstest.ServerName(t.Addr))
	srv.runs++
	srv.running++
	srv.pathAdminState = t.PathMark
	result := srv.result

	// Runs that take no time may overlap by chance if the server has two checks, so only hanging ones count.
	if srv.running > 1 && result == "hang" {
		s.t.Errorf("got %d concurrent runs on server %v, want 1", srv.running, t.Addr)
	}
	s.mu.Unlock()

	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		srv.running--
	}()
	return simulateCheck(ctx, result)
}

// simulateCheck produces a result that is written as for the command result.
func simulateCheck(ctx context.Context, result string) check.Result {
	kind, argument, _ := strings.Cut(result, " ")
	advise := func(kind check.AdviceKind) check.Result {
		advice := check.Advice{Kind: kind, Value: ipvstest.Number(argument)}
		return check.Result{Outcome: check.Pass, Reason: result, Advice: advice}
	}

	switch kind {
	case "fail":
		return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: argument}
	case "wrong":
		return check.Result{Outcome: check.Fail, Cause: check.Status, Reason: argument}
	case "broken":
		return check.Result{Outcome: check.Fail, Cause: check.Status, ServerError: true, Broken: true, Reason: "status 502"}
	case "late":
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Contact: check.Accepted, Reason: "late"}
	case "standby":
		return check.Result{Outcome: check.Fail, Cause: check.Verdict, Standby: true, Reason: "a standby"}
	case "degraded":
		return check.Result{Outcome: check.Degraded, Reason: argument}
	case "unknown":
		return check.Result{Outcome: check.Unknown, Cause: check.Script, Reason: argument}
	case "set":
		return advise(check.SetWeight)
	case "add":
		return advise(check.AddWeight)
	case "scale":
		return advise(check.ScaleWeight)
	case "silent":
		return check.Result{Outcome: check.Pass, NoReply: true, Reason: "no reply, and none is needed"}
	case "hang":
		<-ctx.Done()
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: context.Cause(ctx).Error()}
	case "panic":
		panic(argument)
	}
	return check.Result{Outcome: check.Pass, Reason: "status 200"}
}

// expectCheckRuns implements "runs SERVER MIN MAX", which counts the checks since its last use for that server.
func (s *scenario) expectCheckRuns(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	srv := s.serverNamed(args[0])
	runs := srv.runs
	srv.runs = 0
	return wantBetween(runs, s.number(args[1]), s.number(args[2]))
}

// expectPathAdminState implements "path SERVER MARK", which expects the firewall mark of the server's latest check, or 0.
func (s *scenario) expectPathAdminState(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return wantNumber(int(s.serverNamed(args[0]).pathAdminState), args[1])
}

// setDecideRule implements "decide RULE [ARGUMENT]", which sets what policy functions do from now on:
//
//	up                    selects the servers that are up, which is the default.
//	slow DURATION         does the same after a delay.
//	quorum N              does the same, and reports whether at least N are up.
//	sorry SERVER=WEIGHT   does the same, but selects that sorry server if none is up.
//	rest SERVER=WEIGHT    is like sorry, but keeps the servers that are not selected at weight 0.
//	only SERVER=WEIGHT    selects that server.
//	twice                 selects a server twice, which is invalid.
//	error|panic TEXT      fails in that way.
//	hang                  runs into the timeout.
func (s *scenario) setDecideRule(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.decideRule = strings.Join(args, " ")
	return nil
}

// Decide implements [model.Decider].
func (s *scenario) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	s.mu.Lock()
	rule, argument, _ := strings.Cut(s.decideRule, " ")
	s.mu.Unlock()

	decision := model.Decision{Members: upServers(v)}
	switch rule {
	case "slow":
		time.Sleep(s.duration(argument))
	case "quorum":
		decision.Quorum = model.QuorumGained
		if len(decision.Members) < s.number(argument) {
			decision.Quorum = model.QuorumLost
		}
	case "sorry":
		if len(decision.Members) == 0 {
			decision.Members = ipvstest.Members(argument)
		}
	case "rest":
		decision.Members = withOthersAtWeightZero(v, ipvstest.Dest(argument))
	case "only":
		decision.Members = ipvstest.Members(argument)
	case "twice":
		decision.Members = ipvstest.Members("1=1 1=1")
	case "error":
		return model.Decision{}, errors.New(argument)
	case "panic":
		panic(argument)
	case "hang":
		<-ctx.Done()
		return model.Decision{}, context.Cause(ctx)
	}
	return decision, nil
}

// withOthersAtWeightZero returns the servers that are up with their weights, and those that are down with weight 0. The
// sorry server has its weight only if no server is up.
func withOthersAtWeightZero(v *model.ServiceView, sorry ipvs.Destination) []ipvs.Destination {
	members := upServers(v)
	if len(members) > 0 {
		sorry.Weight = 0
	}
	for _, srv := range v.Down() {
		d := srv.Destination
		d.Weight = 0
		members = append(members, d)
	}
	return append(members, sorry)
}

// Hears implements [model.Observer]. It leaves out the events of problems, which would repeat the other events.
func (s *scenario) Hears(kind model.EventKind, _ ipvs.ServiceKey) bool {
	return kind != model.EventProblem && kind != model.EventResolved
}

// Observe implements [model.Observer]. It formats the event as a line for the command events.
func (s *scenario) Observe(e model.Event) {
	line := string(e.Kind)
	if e.Server != nil {
		line += " " + ipvstest.ServerName(e.Server.Destination.Addr)
		if e.Kind == model.EventDrained {
			line += ": " + e.Reason
		} else {
			line += fmt.Sprintf(" %v->%v %s", e.Old, e.New, e.Result.Reason)
		}
	}
	for _, d := range e.Drift {
		line += " (" + d.String() + ")"
	}
	for _, c := range e.Changes {
		line += " [" + c + "]"
	}
	s.recordEvent(strings.TrimSpace(line))
}

func (s *scenario) recordEvent(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = append(s.events, line)
}

// newJob returns a job whose runs take some time, and appear among the events.
func (s *scenario) newJob(policy string, interval, duration time.Duration) model.Job {
	run := func(ctx context.Context) {
		s.recordEvent("job of " + policy)
		select {
		case <-ctx.Done():
		case <-time.After(duration):
		}
	}
	return model.Job{Name: "job", Schedule: schedule.Every(interval), Run: run}
}
