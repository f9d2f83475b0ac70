package await

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

func TestAResumeWaitsOnlyForAServerThatMayReturn(t *testing.T) {
	const oldAddr, newAddr, otherAddr = "192.168.0.4:80", "192.168.0.14:80", "192.168.0.15:80"
	changed := []request.Result{{Service: service, Server: oldAddr, Name: "web4"}}
	for name, test := range map[string]struct {
		returnsAs                   []string
		after, takes                time.Duration
		isStatic, hasTimeout, fails bool
	}{
		"removed from the file": {isStatic: true, hasTimeout: true, fails: true},
		"never returns":         {takes: maxAbsence, fails: true},
		"has moved":             {returnsAs: []string{newAddr}},
		"moves during the wait": {returnsAs: []string{newAddr}, after: time.Second, takes: time.Second},
		"slow reboot":           {returnsAs: []string{oldAddr}, hasTimeout: true, after: 2 * maxAbsence, takes: 2 * maxAbsence},
		"name of a whole pool":  {returnsAs: []string{newAddr, otherAddr}, takes: maxAbsence, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			complete := FollowResumed(test.hasTimeout)
			read := func(context.Context) (Reading, error) {
				s := status.ServiceStatus{Service: service}
				if !test.isStatic {
					s.Sources = []status.SourceStatus{{}}
				}
				for _, addr := range test.returnsAs {
					if time.Since(began) >= test.after {
						s.Servers = append(s.Servers, status.ServerStatus{Name: "web4", Addr: addr, State: model.StateUp, Serving: true})
					}
				}
				reading := NewReading(statusOf(s, s.Servers...))
				complete(reading, &s, changed)
				return reading, nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), 3*maxAbsence)
			defer cancel()

			failures := Wait{Read: read, Goal: InRotation, Daemon: readyDaemon}.For(ctx, KeysOf(changed))

			if (len(failures) > 0) != test.fails || time.Since(began) != test.takes {
				t.Errorf("%s: got %v after %v", name, failures, time.Since(began))
			}
		})
	}
}
