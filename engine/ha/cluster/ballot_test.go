package cluster

import (
	"fmt"
	"strings"
	"testing"

	"luavs/checks/check"
)

const twoBlocks = `[{"targets":"AAAAAAAAAAEAAAAAAAAAAw=="},{"down":true,"cause":"timeout","targets":"AAAAAAAAAAI="}]`

// Directors of different versions must read each other's ballots.
func TestTheFormatStays(t *testing.T) {
	b := ballot{}.with(1, Vote{}).with(2, Vote{Down: true, Cause: check.Timeout}).with(3, Vote{})

	expect(t, "ballot", string(b.text()), twoBlocks)
}

func TestABallotHasVotesOnlyOnItsTargets(t *testing.T) {
	b := parseBallot([]byte(twoBlocks))

	for target, want := range []string{"unknown", "up", "down", "up", "unknown"} {
		expect(t, fmt.Sprint("target ", target), b.find(uint64(target)).State().String(), want)
	}
}

func TestALongBallotDropsFurtherReasons(t *testing.T) {
	var b ballot

	for target := range uint64(maxBlocks + 1) {
		b = b.with(target, Vote{Reason: fmt.Sprint(target)})
	}

	expect(t, "last reason within the limit", b.find(maxBlocks-1).Reason, fmt.Sprint(maxBlocks-1))
	expect(t, "first reason beyond it", b.find(maxBlocks).Reason, "")
}

func TestOnlyAVoteThatKeepsAServerInRotationCanWait(t *testing.T) {
	for name, tt := range map[string]struct {
		vote *Vote
		want bool
	}{
		"weight 1":    {weightVote(1), true},
		"weight 0":    {weightVote(0), false},
		"scaled to 0": {&Vote{Advice: check.Advice{Kind: check.ScaleWeight}}, false},
		"restarted":   {&Vote{RunID: 2}, false},
		"down":        {&Vote{Down: true}, false},
		"no vote":     {nil, false},
	} {
		expect(t, name, tt.vote.differsOnlyInWeight(&Vote{}), tt.want)
	}
}

func FuzzBallot(f *testing.F) {
	f.Add([]byte(twoBlocks), uint64(2))
	f.Add([]byte(`[null,{"reason":"a\n\u001b","targets":"AAAAAAAAAAEA"}]`), uint64(1))
	f.Fuzz(func(t *testing.T, text []byte, target uint64) {
		b := parseBallot(text)

		vote := b.find(target)

		expect(t, "state after encoding", parseBallot(b.text()).find(target).State(), vote.State())
		if vote != nil && strings.ContainsAny(vote.Reason, "\n\x1b") {
			t.Errorf("got the reason %q, want one printable line", vote.Reason)
		}
	})
}

func TestTheFirstByteOfATargetIsItsBucket(t *testing.T) {
	expect(t, "bucket", bucketOf(0xab00_0000_0000_00cd), 0xab)
}
