package servertest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestPoll(t *testing.T) {
	for _, tt := range []struct {
		name         string
		holds, ends  time.Duration // after the start
		eachCallTook time.Duration
		want         string
	}{
		{"holds at once", 0, time.Hour, 0, "<nil>"},
		{"holds in time", 59 * time.Second, time.Hour, 0, "<nil>"},
		{"holds after one slow call", time.Second, time.Hour, 2 * time.Minute, "<nil>"},
		{"never holds", time.Hour, time.Hour, 0, "after 1m0s: in minute 1"},
		{"the process ends", time.Hour, time.Second, 0, "ended early: in minute 0"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, ended := time.Now(), make(chan struct{})
			defer time.AfterFunc(tt.ends, func() { close(ended) }).Stop()
			err := Poll(time.Minute, ended, func() error {
				seen := time.Since(began)
				time.Sleep(tt.eachCallTook)
				return Want(seen >= tt.holds, "in minute %d", seen/time.Minute)
			})
			if got := fmt.Sprint(err); got != tt.want {
				t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
			}
		})
	}
}
