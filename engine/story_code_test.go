package engine

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/tabletest"
)

// wantOutcome calls f with the arguments before "!". What follows that is part of the error it must
// return; without "!" it must return none.
func wantOutcome(args []string, f func(args []string) error) error {
	i := slices.Index(args, "!")
	if i < 0 {
		return f(args)
	}
	return wantError(f(args[:i]), strings.Join(args[i+1:], " "))
}

func (s *story) weight(args []string) error {
	return wantOutcome(args, func(args []string) error {
		return s.handle.SetWeight(s.ctx, tabletest.VIP(1), tabletest.RIP(s.number(args[0])), s.number(args[1]))
	})
}

func (s *story) mark(args []string) error {
	return wantOutcome(args, func(args []string) error {
		service, server := s.keys[args[0]], tabletest.RIP(s.number(args[1]))
		if args[2] == "resume" {
			defer time.Sleep(10 * time.Millisecond) // for the run of its checks
			return s.handle.Resume(s.ctx, service, server)
		}
		m := model.Mark{Kind: model.MarkKind(args[2])}
		if len(args) > 3 {
			m.Why = strings.Join(args[4:], " ")
		}
		if len(args) > 3 && args[3] != "-" {
			m.Until = time.Now().Add(s.duration(args[3]))
		}
		return s.handle.Mark(s.ctx, service, server, m)
	})
}

func (s *story) add(args []string) error {
	return wantOutcome(args, func(args []string) error {
		d := tabletest.Dest(args[0] + "=" + args[1])
		return s.handle.Add(s.ctx, tabletest.VIP(1), model.Member{
			Addr:   d.Addr,
			Name:   args[0],
			Weight: d.Weight,
			AtOnce: len(args) > 2,
		})
	})
}

func (s *story) remove(args []string) error {
	return wantOutcome(args, func(args []string) error {
		return s.handle.Remove(s.ctx, tabletest.VIP(1), tabletest.RIP(s.number(args[0])))
	})
}

func (s *story) report(args []string) error {
	return wantOutcome(args, func(args []string) error {
		to := append(strings.Split(args[0], ","), "", "")
		outcome, weight, _ := strings.Cut(args[1], ",")
		_, err := s.engine.Report(s.ctx, Report{
			Server:  to[0],
			Service: to[1],
			Check:   to[2],
			Outcome: outcome,
			Weight:  weight,
			Text:    strings.Join(args[2:], " "),
		})
		return err
	})
}
