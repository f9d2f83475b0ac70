package alertlib

import (
	"testing"

	"luavs/engine/alert/notify"
)

func TestOnlyALocalRelayGetsMailWithoutTLS(t *testing.T) {
	tests := []struct {
		host, port string
		want       notify.TLSMode
	}{
		{"127.0.0.1", "25", notify.NoTLS},
		{"localhost", "587", notify.NoTLS},
		{"localhost", "465", notify.ImplicitTLS},
		{"192.0.2.1", "25", notify.StartTLS},
		{"mail.example.org", "587", notify.StartTLS},
	}
	for _, tt := range tests {
		if got := defaultTLSMode(tt.host, tt.port); got != tt.want {
			t.Errorf("%s:%s: got %q, want %q", tt.host, tt.port, got, tt.want)
		}
	}
}
