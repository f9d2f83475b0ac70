package tlsclient

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
)

func TestACertificateDegradesAndThenFailsBeforeItExpires(t *testing.T) {
	const day = 24 * time.Hour
	limits := TLSSettings{WarnBefore: 7 * day, FailBefore: day}
	tests := []struct {
		set        TLSSettings
		left       time.Duration
		want       check.Outcome
		wantReason string
	}{
		{limits, 7 * day, check.Pass, ""},
		{limits, 2 * day, check.Degraded, "in 2 days"},
		{limits, day, check.Degraded, "in 1d"},
		{limits, time.Hour, check.Fail, "in 1h"},
		{TLSSettings{}, -day, check.Fail, "expired"},
		{TLSSettings{InsecureSkipVerify: true}, -day, check.Pass, ""},
	}
	synctest.Test(t, func(t *testing.T) {
		for _, tt := range tests {
			run := check.Start(t.Context())
			run.AddStep("connected")

			err := NewClient(tt.set).JudgeReply(run, check.Reply{Expires: time.Now().Add(tt.left)})

			if got := run.Result(err); got.Outcome != tt.want || !strings.Contains(got.Reason, tt.wantReason) {
				t.Errorf("%v left: got %+v, want %v with %q", tt.left, got, tt.want, tt.wantReason)
			}
		}
	})
}

func TestTheServerNameDefaultsToTheAddress(t *testing.T) {
	for name, want := range map[string]string{"": "::1", "db.example": "db.example"} {
		client := NewClient(TLSSettings{ServerName: name})
		config, _ := client.DriverConfig(check.Start(t.Context()), netip.IPv6Loopback())
		if config.ServerName != want {
			t.Errorf("got %q, want %q", config.ServerName, want)
		}
	}
}
