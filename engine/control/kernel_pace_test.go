package control

import (
	"strings"
	"testing"
	"testing/synctest"

	"golang.org/x/tools/txtar"

	"luavs/engine/model/history"
)

func TestDelayedStepsOfASlowStartStayOutOfTheHistory(t *testing.T) {
	const script = `rate 1
load web.conf
wait 10s
result 1 fail gone
wait 6s
result 1 pass
wait 90s
steps 9
-- web.conf --
service 1 wrr
server 1 100 every 5s rise 1 fall 1 ramp 100s
server 2 100
server 3 100
`
	synctest.Test(t, func(t *testing.T) {
		s := newScenario(t, txtar.Parse([]byte(script)))

		s.run()

		for _, entry := range s.engine.History().Find(history.Query{}).Entries {
			if entry.Kind == history.Change && entry.Reason == "" {
				t.Errorf("the history has a change without a cause: %s", strings.Join(entry.Did, "; "))
			}
		}
	})
}
