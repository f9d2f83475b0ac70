package tlsclient

import (
	"crypto/tls"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
)

func TestWhichOptionsAreValid(t *testing.T) {
	tests := map[string]struct {
		set  TLSSettings
		want bool
	}{
		"the oldest version": {TLSSettings{MinVersion: tls.VersionTLS10}, true},
		"the newest version": {TLSSettings{MinVersion: tls.VersionTLS13}, true},
		"an unknown version": {TLSSettings{MinVersion: tls.VersionTLS13 + 1}, false},
		"an early warning":   {TLSSettings{WarnBefore: time.Hour, FailBefore: time.Minute}, true},
		"a late warning":     {TLSSettings{WarnBefore: time.Hour, FailBefore: time.Hour}, false},
		"a protocol":         {TLSSettings{ALPN: []string{"h2"}}, true},
		"an empty protocol":  {TLSSettings{ALPN: []string{""}}, false},
		"a long protocol":    {TLSSettings{ALPN: []string{strings.Repeat("x", 256)}}, false},
	}
	for name, tt := range tests {
		err := Mistakes(tt.set)
		if isValid := err == nil; isValid != tt.want {
			t.Errorf("%s: got %v, want valid = %v", name, err, tt.want)
		}
	}
}

func TestDefaultsAreNoPartOfAnIdentity(t *testing.T) {
	var id check.Identity
	AddSettings(&id, TLSSettings{})
	if id.Len() > 0 {
		t.Errorf("got %q, want nothing", id.String())
	}
}
