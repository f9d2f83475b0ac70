package checks_test

import (
	"testing"

	"luavs/internal/testkit/policytest"
)

// A shared check runs once for all virtual servers that have a real server with the same address. That is correct only
// if the result depends on nothing but the address.
func TestACheckIsSharedIfItsResultDependsOnlyOnTheAddress(t *testing.T) {
	tests := []struct {
		check      string
		wantShared bool
	}{
		{`check.tcp {}`, true},
		{`check.http { path = "/up" }`, true},
		{`check.https {}`, true},
		{`check.grpc {}`, true},
		{`check.agent { port = 9707 }`, true},

		{`check.tcp { via = "service" }`, false},
		{`check.exec { "true" }`, false},
		{`check.lua { function() return true end }`, false},
		{`check.file { path = "/m", want = "absent" }`, false},
	}
	for _, tt := range tests {
		check := policytest.DeclaredCheck(t, tt.check)

		if check.Shared != tt.wantShared {
			t.Errorf("%s: got Shared = %v, want %v", tt.check, check.Shared, tt.wantShared)
		}
	}
}
