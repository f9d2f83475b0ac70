package host_test

import (
	"testing"

	"luavs/checks/check"
	"luavs/luaapi/bind/host"
)

func TestALocalFailureSaysNothingAboutTheServer(t *testing.T) {
	for cause, want := range map[check.Cause]check.Outcome{check.Local: check.Unknown, check.TLS: check.Fail} {
		failure := host.Failure{Cause: cause}
		if got := failure.Result().Outcome; got != want {
			t.Errorf("%s: got %v, want %v", cause, got, want)
		}
	}
}
