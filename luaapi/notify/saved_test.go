package notify

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/state"
	"luavs/luaapi/host"
)

func TestAnOwedProblemAndAFailureOpenAsVersion050SavesThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &host.Host{Name: "web.lua", Store: state.Volatile(), Handle: &model.Handle{}}
		h.Handle.Connect(listed{list: &model.ProblemList{Version: 1, Director: "lb1", Complete: true}})
		for key, value := range map[string]string{
			"hook failure":         `"post the message: status 502"`,
			"hook problems of lb1": `"AAAABw=="`,
			"hook problems of lb1 alerts": `{"7": {"kind": "problem", "name": "isolated", "key": "luavs-1-7", "severity": "critical",
				"summary": "No server responds", "owed": true}}`,
		} {
			h.Store.Values(h.Name).Set(key, []byte(value), time.Time{})
		}
		var sent []string
		n := &Notifier{id: "hook", host: h, gatherPeriod: time.Second}
		n.sendToReceiver = func(_ context.Context, m notification) error {
			sent = append(sent, m.Subject)
			return nil
		}
		wantText(t, n.Run(t.Context()), "status 502")
		time.Sleep(n.gatherPeriod)
		if err := n.Run(t.Context()); err != nil {
			t.Error(err)
		}
		wantText(t, fmt.Sprint(sent), "[Delivered late, and already resolved: No server responds]")
	})
}
