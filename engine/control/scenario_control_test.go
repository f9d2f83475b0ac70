package control

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

// This file has the commands of scenarios (see TestScenarios) that change servers at run time, as the code of a policy
// or `luavs report` would. Each may end in "! TEXT", and must then fail with an error that contains the text. A command
// without a SERVICE acts on service 1.

// wantOutcome calls command with the arguments before "!", and compares its error with the words after that.
func wantOutcome(args []string, command func(args []string) error) error {
	i := slices.Index(args, "!")
	if i < 0 {
		return command(args)
	}
	return wantError(command(args[:i]), args[i+1:])
}

// setWeight implements "weight SERVER WEIGHT".
func (s *scenario) setWeight(args []string) error {
	return wantOutcome(args, func(args []string) error {
		addr := ipvstest.RIP(s.number(args[0]))
		return s.handle.SetWeight(s.t.Context(), ipvstest.VIP(1), addr, s.number(args[1]))
	})
}

// mark implements "mark SERVICE SERVER drain|maintenance [DEADLINE [REASON]]", where the deadline is a duration or "-"
// for none. "mark SERVICE SERVER resume" ends the drain or maintenance.
func (s *scenario) mark(args []string) error {
	return wantOutcome(args, func(args []string) error {
		key := s.keys[args[0]]
		addr := ipvstest.RIP(s.number(args[1]))
		if args[2] == "resume" {
			err := s.handle.Resume(s.t.Context(), key, addr)
			time.Sleep(10 * time.Millisecond) // A resumed server needs a fresh result of its checks.
			return err
		}

		m := model.AdminState{Kind: model.AdminKind(args[2])}
		if len(args) > 3 && args[3] != "-" {
			m.Until = time.Now().Add(s.duration(args[3]))
		}
		if len(args) > 4 {
			m.Why = strings.Join(args[4:], " ")
		}
		return s.handle.TakeOut(s.t.Context(), key, addr, m)
	})
}

// addServer implements "add SERVER WEIGHT [at-once|maintenance]". With at-once, the server gets clients before its
// first check.
func (s *scenario) addServer(args []string) error {
	return wantOutcome(args, func(args []string) error {
		m := model.DynamicServer{
			Addr:   ipvstest.RIP(s.number(args[0])),
			Name:   args[0],
			Weight: s.number(args[1]),
			AtOnce: optionalArg(args, 2) == "at-once",
		}
		if optionalArg(args, 2) == "maintenance" {
			m.AdminState = model.AdminMaintenance
		}
		return s.handle.Add(s.t.Context(), ipvstest.VIP(1), m)
	})
}

// removeServer implements "remove SERVER".
func (s *scenario) removeServer(args []string) error {
	return wantOutcome(args, func(args []string) error {
		return s.handle.Remove(s.t.Context(), ipvstest.VIP(1), ipvstest.RIP(s.number(args[0])))
	})
}

// report implements "report SERVER[,SERVICE[,CHECK]] OUTCOME[,WEIGHT] [TEXT]", which gives a passive check a result.
// Without a service, it applies to all services that have the server.
func (s *scenario) report(args []string) error {
	return wantOutcome(args, func(args []string) error {
		target := strings.Split(args[0], ",")
		outcome, weight, _ := strings.Cut(args[1], ",")
		_, err := s.engine.Report(s.t.Context(), request.Report{
			Server:  target[0],
			Service: optionalArg(target, 1),
			Check:   optionalArg(target, 2),
			Outcome: outcome,
			Weight:  weight,
			Text:    strings.Join(args[2:], " "),
		})
		return err
	})
}

// operate implements "luavs VERB SERVER [FOR]", which is an operator's command. The verbs close and reopen take a
// SERVICE instead.
func (s *scenario) operate(args []string) error {
	return wantOutcome(args, func(args []string) error {
		o := request.Command{Do: args[0], For: optionalArg(args, 2)}
		if (operator.Command{Submission: o.From("")}).IsForWholeService() {
			o.Service = "s" + args[1]
		} else {
			o.Server = ipvstest.RIP(s.number(args[1])).String()
		}
		_, err := s.engine.Command(s.t.Context(), o.From(""))
		return err
	})
}
