package membership

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

func TestAListedDrainIsAFailureOnlyIfTheRegistrySaysSo(t *testing.T) {
	for _, isFailing := range []bool{true, false} {
		l, _ := listOf(model.Discovery{})
		m := model.DynamicServer{Addr: ipvstest.RIP(1), Weight: 1, AdminState: model.AdminDrain, Failing: isFailing}
		l.sources[0].Receive(model.Listing{Members: members{m}}, nil, time.Now())

		all, _ := l.Resolve()

		if got := all[0].Failing; got != isFailing {
			t.Errorf("failing = %v, want %v", got, isFailing)
		}
	}
}
