package request

import (
	"testing"
)

func TestAPolicyIsSelectedByItsPathOrFileName(t *testing.T) {
	const path = "/etc/luavs/web.lua"
	for given, want := range map[string]bool{"": true, path: true, "web.lua": true, "mail.lua": false} {
		if got := SelectsPolicy(given, path); got != want {
			t.Errorf("%q: got %v, want %v", given, got, want)
		}
	}
}
