package ipvslib_test

import (
	"context"
	"iter"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/luatest"
	"luavs/ipvs"
)

// A slowTable takes an hour to list its TCP connections, one each second.
type slowTable struct{ *ipvs.Memory }

func (slowTable) Connections(filter ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error] {
	return func(yield func(ipvs.Connection, error) bool) {
		for range time.Hour / time.Second {
			time.Sleep(time.Second)
			c := ipvs.Connection{Protocol: ipvs.TCP}
			if filter.Matches(c) && !yield(c, nil) {
				return
			}
		}
	}
}

func TestHowASlowSearchEnds(t *testing.T) {
	const never = 24 * time.Hour
	for name, c := range map[string]struct {
		options            string
		cancelAfter, takes time.Duration
		want               string // empty if the script is cancelled
	}{
		"cancelled without a match": {`protocol = "udp"`, 2500 * time.Millisecond, 3 * time.Second, ""},
		"timeout without a match":   {`protocol = "udp", timeout = 2.5`, never, 3 * time.Second, "timed out after 2.5s"},
		"timeout with matches":      {`timeout = "2500ms"`, never, 3 * time.Second, "timed out after 2.5s"},
		"limit before the timeout":  {`limit = 2, timeout = 10`, never, 3 * time.Second, "true\t2"},
		"no timeout by default":     {`protocol = "udp"`, never, time.Hour, "true\t0"},
		"invalid timeout":           {`timeout = 0`, never, 0, "timeout"},
		"invalid filter":            {`client = "10.0.0.1/8"`, never, 0, "10.0.0.0/8"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := luatest.New(t)
				b.Host.Kernel = slowTable{b.Memory}
				ctx, cancel := context.WithTimeout(t.Context(), c.cancelAfter)
				defer cancel()
				began := time.Now()

				got, err := b.Run(t, ctx, "print(pcall(function() return #ipvs.connections {"+c.options+"} end))")

				if took := time.Since(began); took != c.takes {
					t.Errorf("it took %v, want %v", took, c.takes)
				}
				if !strings.Contains(got, c.want) || (err != nil) != (c.want == "") {
					t.Errorf("got %q and %v, want %q", got, err, c.want)
				}
			})
		})
	}
}
