package control

import (
	"testing"
	"time"

	"luavs/engine/model/history"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestAReasonIsNoNewEventIfOnlyItsNumbersChange(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farms(1))
		advance(time.Second)
		loops, err := e.runningLoops(t.Context())
		must(t, err)
		l := loops["farm"]

		err = l.read(t.Context(), func() {
			for _, reason := range []string{"web1 has load 0.9", "web1 has load 12", "web2 has load 12"} {
				l.services.declared[ipvstest.VIP(1)].recordReason(reason)
			}
		})

		must(t, err)
		got := filter(e.History().Find(history.Query{}).Entries, func(e history.Entry) bool { return e.Kind == history.Decided })
		if len(got) != 2 {
			t.Errorf("got %+v, want one entry for each server", got)
		}
	})
}
