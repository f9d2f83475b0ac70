package status

import "testing"

func TestALabelShortensDurationsButNotTheTextOfUsers(t *testing.T) {
	for identity, want := range map[string]string{
		"tls warn_before=1h0m0s fail_before=5m0s": "tls warn_before=1h fail_before=5m",
		"ttl 5m0s":                 "ttl 5m",
		"icmp interval=1m30s":      "icmp interval=1m30s",
		`tcp expect="up 5m0s ago"`: `tcp expect="up 5m0s ago"`,
		`tcp expect="unterminated`: `tcp expect="unterminated`,
	} {
		if got := (CheckStatus{Check: identity}).Label(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
