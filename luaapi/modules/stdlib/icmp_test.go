package stdlib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

func TestPing(t *testing.T) {
	servertest.AsRoot(t)
	luatest.Run(t, nil, []luatest.Case{
		{Name: "answers", Script: `local p = icmp.ping("127.0.0.1", { count = 3, interval = "10ms" }) print(p.sent, p.received, p.loss, p.min > 0 and p.min <= p.avg and p.avg <= p.max and p.max < 5)`,
			Want: "3\t3\t0\ttrue"},
		{Name: "one, over IPv6", Script: `print(icmp.ping("::1", { size = 100 }).received)`, Want: "1"},
	})
}

func TestPingWithoutAnAnswer(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "nobody is there", Script: `local p, why, cause = icmp.ping("192.0.2.1", { source = "127.0.0.1", timeout = "50ms" }) print(p, #why > 0, cause ~= nil)`, Want: "nil\ttrue\ttrue"},
		{Name: "a name", Script: `icmp.ping("localhost")`, Err: `icmp.ping: argument 1: want an address such as "10.0.0.1", got "localhost"`},
		{Name: "misuse", Script: `icmp.ping("127.0.0.1", { count = 1000, ttl = 300 })`, Err: `field "count": want an integer from 1 to 100, got 1000; field "ttl"`},
	})
}
