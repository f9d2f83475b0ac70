package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/status"
)

func TestWhyShowsTheNextRunOfACronCheck(t *testing.T) {
	now := time.Now()
	checks := []status.CheckStatus{{}, {Next: now.Add(time.Hour)}, {Next: now.Add(time.Second), Retrying: true}}
	var out strings.Builder
	serverStory{Server: status.ServerStatus{Checks: checks}}.print(&page{out: &out}, now)
	text := out.String()
	if strings.Count(text, "next run") != 2 || !strings.Contains(text, "(in 1h0m)\n") || !strings.Contains(text, "(in 1s), retrying") {
		t.Error(text)
	}
}
