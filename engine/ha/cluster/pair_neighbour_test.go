package cluster

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/gossip"
)

func TestTheReachOfAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lately := time.Now().Add(-pairTick)
		earlier := lately.Add(-time.Nanosecond)
		for name, tt := range map[string]struct {
			peer        neighbour
			want        PeerState
			wantProblem bool
		}{
			"not tried":           {neighbour{}, PeerUnreachable, false},
			"tried, never heard":  {neighbour{isTried: true}, PeerUnreachable, true},
			"heard":               {neighbour{isTried: true, writer: "w"}, PeerAgrees, false},
			"heard, then lost":    {neighbour{isTried: true, writer: "w", swapErr: io.EOF}, PeerUnreachable, true},
			"rejects as it stops": {neighbour{swapErr: gossip.ErrRejected, stoppedAt: lately}, PeerStopped, false},
			"rejects later":       {neighbour{swapErr: gossip.ErrRejected, stoppedAt: earlier}, PeerRejects, true},
		} {
			expect(t, name, tt.peer.reach(), tt.want)
			expect(t, name+": has a problem", tt.peer.problem() != "", tt.wantProblem)
		}
	})
}

func TestOnlyAStateOfTheSameRunCanBeOvertaken(t *testing.T) {
	n := neighbour{writer: "w", sequence: 5}

	expect(t, "an earlier state", n.hasSentLaterThan(gossip.State{Writer: "w", Sequence: 4}), true)
	expect(t, "the same state", n.hasSentLaterThan(gossip.State{Writer: "w", Sequence: 5}), false)
	expect(t, "a state of a new run", n.hasSentLaterThan(gossip.State{Writer: "x", Sequence: 1}), false)
}

func TestOnlyANewRunOfAPeerClearsAFailedSwap(t *testing.T) {
	for writer, want := range map[gossip.Writer]error{"same": io.EOF, "new": nil} {
		n := neighbour{writer: "same", swapErr: io.EOF}

		n.update(gossip.State{Writer: writer})

		expect(t, fmt.Sprintf("error after a state of the %s run", writer), n.swapErr, want)
	}
}
