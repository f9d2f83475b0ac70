package notify

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// stages plays a minute for each letter: q for a lost quorum, X for failing clients, and . for no problem. With x, the
// clients fail only for a moment, and with r, the notifier is reloaded.
func stages(letters string) func(*rig) {
	return func(r *rig) {
		lostQuorum := quorumLost()
		for minute, letter := range letters {
			switch letter {
			case 'q':
				r.setOpen(lostQuorum)
			case 'X':
				r.setOpen(worsened(lostQuorum))
			case 'x':
				r.setOpen(worsened(lostQuorum))
				r.runUntil(time.Since(r.start) + DefaultGather/2)
				r.setOpen(lostQuorum)
			case 'r':
				r.reload()
			case '.':
				r.endProblems()
			}
			r.runUntil(time.Duration(minute+1) * time.Minute)
		}
	}
}

func TestALostQuorumAndFailingClientsAreSeparateNews(t *testing.T) {
	const tooFew = "7.5s shop has too few servers up"
	const ignoring = `ignore = "below-quorum"`
	runScenarios(t, []scenario{
		{
			rule: "the step to failing clients is sent", fields: longPause, script: stages("qX."),
			want: []string{tooFew, "1m7.5s " + shopFails, "2m27.5s " + shopServes},
		},
		{rule: "reloads neither lose nor repeat it", script: stages("qrXr"), want: []string{tooFew, "2m7.5s " + shopFails}},
		{rule: "a moment of failure is not sent", script: stages("qqx"), want: []string{tooFew}},
		{rule: "an improvement opens no alert", script: stages("Xq"), want: []string{"7.5s " + shopFails}},
		{
			rule: "each relapse does", fields: longPause, script: stages("XqXqX"),
			want: []string{"7.5s " + shopFails, "2m7.5s " + shopFails, "3m27.5s " + shopServes, "4m7.5s " + shopFails},
		},
		{
			rule: "servers that fail together cause one alert", fields: "batch = 1",
			script: func(r *rig) {
				lostQuorum := quorumLost()
				r.setOpen(lostQuorum)
				r.runUntil(DefaultGather / 2)
				r.setOpen(worsened(lostQuorum))
			},
			want: []string{"7.5s " + shopFails + " (tcp 10.0.0.1:80, since TIME): all down"},
		},
		{
			rule: "an escalation stays open while its outage is undecided",
			script: func(r *rig) {
				stages("qX")(r)
				r.editList(func(list *model.ProblemList) {
					list.Open = nil
					list.Undecided = map[problem.Key]bool{quorumLost().Key(): true}
				})
			},
			want: []string{tooFew, "1m7.5s " + shopFails},
		},
		{rule: "a pager can be spared the lost quorum", fields: ignoring, script: stages("qxq.")},
		{
			rule: "it still gets the outage", fields: ignoring, script: stages("qXq"),
			want: []string{"1m7.5s " + shopFails, "2m10s " + shopServes},
		},
	})
}

func TestAnEscalationHasItsOwnKeyAcrossFailovers(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		lostQuorum := quorumLost()
		s.setOpen(lostQuorum)
		first := s.expect(promptly, "lb1 problem service-affected")[0]

		s.elect(1)
		s.setOpen(worsened(lostQuorum))
		second := s.expect(promptly, "lb2 problem service-affected")[0]

		s.elect(0)
		s.expect(promptly)
		s.setOpen(lostQuorum)
		resolved := s.expect(promptly, "lb1 resolved service-affected")[0]

		if second.Key == first.Key || resolved.Key != second.Key {
			s.t.Errorf("got the keys %s, %s and %s, want only the last two equal", first.Key, second.Key, resolved.Key)
		}
	})
}

func TestANewMasterWithoutShareResolvesTheEscalationOfTheLast(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.become(asBackup)
		stages("qX")(r)

		r.become(asMaster)
		r.endProblems()
		r.runUntil(5 * time.Minute)

		if got := r.mustHaveAccepted(1)[0].Alerts; len(got) != 2 {
			t.Errorf("got %+v, want the ends of both alerts", got)
		}
	})
}
