package cluster

import (
	"net/netip"
	"testing"
	"time"
)

func hostNumber(n int) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, byte(n)}) }

// silenceOf spreads targets over a number of hosts.
func silenceOf(hosts int, targets ...Reach) *silence {
	s := &silence{}
	for i, reach := range targets {
		s.move(hostNumber(i%hosts), Untested, reach)
	}
	return s
}

func TestSilence(t *testing.T) {
	for name, tt := range map[string]struct {
		silence                  *silence
		doubts, abstains, cutOff bool
	}{
		"no targets":           {silence: silenceOf(1)},
		"half are silent":      {silence: silenceOf(6, Silent, Silent, Lost, Replies, Replies, Replies)},
		"most, at two hosts":   {silence: silenceOf(2, Silent, Silent, Silent), doubts: true},
		"most, at three hosts": {silence: silenceOf(3, Silent, Silent, Silent), doubts: true, abstains: true},
		"half are lost":        {silence: silenceOf(1, Lost, Lost, Lost, Resting, Replies, Silent), doubts: true},
		"most are lost":        {silence: silenceOf(1, Lost, Lost, Replies), doubts: true, cutOff: true},
	} {
		tt.silence.evaluate(time.Now())

		expect(t, name+": doubts", tt.silence.doubts, tt.doubts)
		expect(t, name+": abstains", tt.silence.abstains, tt.abstains)
		expect(t, name+": is cut off", tt.silence.isCutOff(), tt.cutOff)
	}
}

func TestAnAbstentionEndsAMinuteAfterMostTargetsReply(t *testing.T) {
	now := time.Now()
	s := silenceOf(3, Silent, Silent, Silent)
	s.evaluate(now)
	s.move(hostNumber(0), Silent, Replies)
	s.move(hostNumber(1), Silent, Replies)
	expect(t, "silent hosts", len(s.silentHosts), 1)

	s.evaluate(now.Add(time.Minute))
	expect(t, "abstains for a minute", s.abstains, true)

	s.evaluate(now.Add(time.Minute + 1))
	expect(t, "abstains for longer", s.abstains, false)
}
