package engine

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

func (s *story) result(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.results[args[0]] = strings.Join(args[1:], " ")
	return nil
}

// Check implements [checks.Check] with the results of the command result.
func (s *story) Check(ctx context.Context, t checks.Target) checks.Result {
	// Checks that start in the same batch would end in a random order. This makes higher addresses respond first.
	lastByte := t.Addr.Addr().As16()[15]
	time.Sleep(time.Duration(^lastByte))

	name := tabletest.ServerName(t.Addr)
	s.mu.Lock()
	s.runs[name]++
	s.inFlight[name]++
	s.marks[name] = t.PathMark
	result := s.results[name]
	if s.inFlight[name] > 1 && result == "hang" { // other runs take no time, and two checks may be due together
		s.t.Errorf("two runs of one check on server %s at once", name)
	}
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		s.inFlight[name]--
		s.mu.Unlock()
	}()
	switch kind, reason, _ := strings.Cut(result, " "); kind {
	case "fail":
		return checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: reason}
	case "degraded":
		return checks.Result{Outcome: checks.Degraded, Reason: reason}
	case "set", "add", "scale":
		return checks.Result{Outcome: checks.Pass, Reason: result, Advice: advice(kind, reason)}
	case "silent":
		return checks.Result{Outcome: checks.Pass, NoReply: true, Reason: "no reply, and none is needed"}
	case "unknown":
		return checks.Result{Cause: checks.Script, Reason: reason}
	case "panic":
		panic(reason)
	case "hang":
		<-ctx.Done()
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: context.Cause(ctx).Error()}
	}
	return checks.Result{Outcome: checks.Pass, Reason: "status 200"}
}

// advice reads the advice of a result such as "scale 50".
func advice(kind, value string) checks.Advice {
	n, _ := strconv.Atoi(value)
	kinds := map[string]checks.AdviceKind{"set": checks.SetWeight, "add": checks.AddWeight, "scale": checks.ScaleWeight}
	return checks.Advice{Kind: kinds[kind], Value: n}
}

func (s *story) checkRuns(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.runs[args[0]]
	s.runs[args[0]] = 0
	return s.wantBetween(n, args[1:])
}

// wantBetween returns an error unless a number is between two others, or equal to one of them.
func (s *story) wantBetween(n int, limits []string) error {
	if n < s.number(limits[0]) || n > s.number(limits[1]) {
		return fmt.Errorf("got %d", n)
	}
	return nil
}

func (s *story) path(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return wantWords([]string{fmt.Sprint(s.marks[args[0]])}, args[1:])
}

func (s *story) decide(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rule = strings.Join(args, " ")
	return nil
}

// Decide implements [model.Decider] with the rule of the command decide.
func (s *story) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	s.mu.Lock()
	rule, argument, _ := strings.Cut(s.rule, " ")
	s.mu.Unlock()
	switch rule {
	case "error":
		return model.Decision{}, errors.New(argument)
	case "panic":
		panic(argument)
	case "hang":
		<-ctx.Done()
		return model.Decision{}, context.Cause(ctx)
	case "slow":
		d, _ := time.ParseDuration(argument)
		time.Sleep(d)
	case "twice":
		return model.Decision{Members: []ipvs.Destination{tabletest.Dest("1=1"), tabletest.Dest("1=1")}}, nil
	case "only":
		return model.Decision{Members: []ipvs.Destination{tabletest.Dest(argument)}}, nil
	case "sorry":
		if len(v.Up()) == 0 {
			return model.Decision{Members: []ipvs.Destination{tabletest.Dest(argument)}}, nil
		}
	case "rest": // servers that are down rest at weight 0, and so does the sorry server while it is not needed
		members := upServers(v)
		sorry := tabletest.Dest(argument)
		if len(members) > 0 {
			sorry.Weight = 0
		}
		for _, srv := range v.Down() {
			d := srv.Destination
			d.Weight = 0
			members = append(members, d)
		}
		return model.Decision{Members: append(members, sorry)}, nil
	case "quorum":
		decision := model.Decision{Members: upServers(v), Quorum: model.QuorumGained}
		if n, _ := strconv.Atoi(argument); len(decision.Members) < n {
			decision.Quorum = model.QuorumLost
		}
		return decision, nil
	}
	return model.Decision{Members: upServers(v)}, nil
}

// Hears implements [model.Observer].
func (s *story) Hears(kind model.EventKind, _ ipvs.ServiceKey) bool {
	return kind != model.EventProblem && kind != model.EventResolved // they would repeat what the stories tell
}

// Observe implements [model.Observer]: each event is a line for the command events.
func (s *story) Observe(e model.Event) {
	line := string(e.Kind)
	if e.Kind == model.EventDrained {
		line += fmt.Sprintf(" %s: %s", tabletest.ServerName(e.Server.Destination.Addr), e.Reason)
	} else if e.Server != nil {
		line += fmt.Sprintf(" %s %v->%v %s", tabletest.ServerName(e.Server.Destination.Addr), e.Old, e.New,
			e.Result.Reason)
	}
	for _, d := range e.Drift {
		line += " (" + d.String() + ")"
	}
	for _, c := range e.Changes {
		line += " [" + c + "]"
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = append(s.events, strings.TrimSpace(line))
}

// job returns a job. Each of its runs is an event, and takes some time.
func (s *story) job(policy string, every, takes time.Duration) model.Job {
	return model.Job{Name: "job", Schedule: model.Every(every), Run: func(ctx context.Context) {
		s.mu.Lock()
		s.events = append(s.events, "job of "+policy)
		s.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-time.After(takes):
		}
	}}
}

// upServers returns the decision of a service without a policy function, by its view.
func upServers(v *model.ServiceView) (up []ipvs.Destination) {
	for _, sv := range v.Up() {
		up = append(up, sv.Destination)
	}
	return plan.SortMembers(up)
}
