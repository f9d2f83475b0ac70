package host_test

import (
	"testing"

	"luavs/checks"
	"luavs/luaapi/bind/host"
)

func TestALocalFailureSaysNothingAboutTheServer(t *testing.T) {
	for cause, want := range map[checks.Cause]checks.Outcome{checks.Local: checks.Unknown, checks.TLS: checks.Fail} {
		failure := host.Failure{Cause: cause}
		if got := failure.Result().Outcome; got != want {
			t.Errorf("%s: got %v, want %v", cause, got, want)
		}
	}
}
