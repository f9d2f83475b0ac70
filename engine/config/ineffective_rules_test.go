package config

import (
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

func TestTheManualListsEachSetting(t *testing.T) {
	table := doctest.Snippet(t, "reference/virtual-servers.md", "without-effect")
	for _, r := range rules {
		if !strings.Contains(table, "`"+string(r.setting)+"`") {
			t.Errorf("the manual does not say when %s has no effect", r.setting)
		}
	}
}
