package monitor

import (
	"testing"
	"time"

	"luavs/checks/check"
)

func TestTwoTimeoutsAtTheStartNameTheDeclaredTimeout(t *testing.T) {
	long := check.FailResult(check.Timeout, "no answer within 4s")
	short := check.FailResult(check.Timeout, "no answer within 1s")
	unreachable := check.FailResult(check.Unreachable, "no route to host")
	connected := short
	connected.Contact = check.Accepted
	for name, tt := range map[string]struct{ first, second, want check.Result }{
		"both time out":            {long, short, long},
		"the second is refused":    {long, refused, refused},
		"only the second connects": {long, connected, connected},
		"the first has no route":   {unreachable, short, short},
	} {
		m := monitorAfter(tcpCheck())

		m.owningSet().scheduleSecondTry(m, tt.first, time.Now())
		m.owningSet().handleResult(m, tt.second, time.Now())

		expect(t, name, m.Result().Reason, tt.want.Reason)
	}
}
