package daemon

import (
	"testing"

	"luavs/engine/share"
)

func TestOnlyDirectorsThatPredateACommandAreWarnedOf(t *testing.T) {
	const ofLB2 = "lb2 runs LuaVS 0.9.1, and ignores this force until you upgrade it to 0.11.0 or later"
	const ofLB3 = "lb3 runs LuaVS 0.10.0, and ignores this force until you upgrade it to 0.11.0 or later"
	lb2, lb3 := share.Director{Name: "lb2", Version: "0.9.1"}, share.Director{Name: "lb3", Version: "0.10.0"}
	peer := []share.Peer{{Name: lb2.Name, Version: lb2.Version}}
	withVersion := func(version string) *share.Status {
		return &share.Status{Directors: []share.Director{{Name: "lb2", Version: version}}}
	}
	tests := map[string]struct {
		status *share.Status
		want   string
	}{
		"nothing is shared":      {nil, ""},
		"a cluster":              {&share.Status{Directors: []share.Director{lb2, lb3}}, ofLB2 + "\n" + ofLB3},
		"a peer in touch":        {&share.Status{Directors: []share.Director{lb2}, Peers: peer}, ofLB2},
		"a peer out of touch":    {&share.Status{Peers: peer}, ofLB2},
		"a peer never heard":     {&share.Status{Peers: []share.Peer{{}}}, ""},
		"this director":          {&share.Status{Name: "lb2", Directors: []share.Director{lb2}}, ""},
		"the same release":       {withVersion("0.11.0-dev"), ""},
		"a later major release":  {withVersion("1.0.0"), ""},
		"a version without form": {withVersion("custom"), ""},
	}
	for name, test := range tests {
		got := olderDirectorsWarning(test.status, "force", share.Release{Minor: 11})
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
