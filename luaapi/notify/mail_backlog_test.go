package notify

import (
	"context"
	"fmt"
	"net/textproto"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/state"
	"luavs/luaapi/host"
)

func TestEachRecipientGetsEachMailOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		codes := map[string]int{"busy": 450, "gone": 550}
		got, attempts := map[string][]string{}, map[string]int{}
		var outage error
		sendTo := func(_ context.Context, recipients []string, m Message) error {
			if outage != nil {
				return outage
			}
			refused := &refusedError{reasons: map[string]error{}}
			for _, to := range recipients {
				attempts[to]++
				if codes[to] != 0 {
					refused.reasons[to] = &textproto.Error{Code: codes[to]}
					continue
				}
				got[to], refused.delivered = append(got[to], strings.ReplaceAll(m.Text, "\n", " ")), true
			}
			if len(refused.reasons) == 0 {
				return nil
			}
			return refused
		}
		h := &host.Host{Name: "web.lua", Store: state.Volatile(), Handle: &model.Handle{}}
		h.Handle.Connect(listed{list: &model.ProblemList{}})
		var n *Notifier
		reload := func() {
			n = &Notifier{host: h, gatherPeriod: time.Second}
			b := &backlog{notifier: n, recipients: []string{"ops", "busy", "gone"}, sendTo: sendTo}
			n.sendToReceiver, n.retryDeferred = b.send, b.retry
		}
		run := func(d time.Duration) (err error) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(n.Interval()) {
				err = n.Run(t.Context())
			}
			return err
		}

		reload()
		n.Add("first")
		err := run(time.Minute)
		wantText(t, err, "to busy: 450")
		wantText(t, err, "not delivered to gone: 550")
		wantText(t, fmt.Sprint(attempts), "busy:3 gone:1 ops:1")

		n.Add("second")
		run(time.Minute)
		reload()
		outage = &textproto.Error{Code: 535}
		wantText(t, run(time.Minute), "535")

		outage = nil
		clear(codes)
		if err := run(10 * time.Minute); err != nil {
			t.Error(err)
		}
		wantText(t, fmt.Sprint(got), "map[busy:[second  Earlier, not delivered in time: first] ops:[first second]]")
	})
}
