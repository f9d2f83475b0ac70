package checklib

import (
	"slices"

	"luavs/checks"
	"luavs/luaapi/bind/args"
)

// readUDP reads check.udp {...}.
func readUDP(f *args.Fields, to Route) Probe {
	step := readStep(f)
	const most = 65507 // bytes in a datagram
	udp := checks.UDP{
		Route: to.Route,
		Send:  step.Send, Expect: step.Expect, ExpectMatch: step.ExpectMatch, ExpectHex: step.ExpectHex,
		MinLength: f.Int("min_length", 0, 1, most),
		MaxLength: f.Int("max_length", 0, 1, most),

		KeepsResponse: hasFunction(f),
	}
	wants := slices.ContainsFunc([]string{"expect", "expect_match", "expect_hex", "min_length", "max_length"}, f.Has)
	udp.Reply = f.Bool("reply", wants)
	if wants && !udp.Reply {
		f.Mistake("reply", "is false, but other fields expect an answer")
	}
	if udp.KeepsResponse && !f.Bool("reply", true) {
		f.Mistake("reply", "is false, but the function needs a response")
	}
	return accepted(f, udp, udp.Mistakes())
}
