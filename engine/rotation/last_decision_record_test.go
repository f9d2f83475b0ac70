package rotation

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
)

func passedOver(r *model.DecisionRecord) (names string) {
	for _, c := range r.Choices {
		if c.PassedOver {
			names += nameOf(c.Addr)
		}
	}
	return names
}

func TestWhichServersAFunctionHasPassedOver(t *testing.T) {
	type call struct{ saw, selected string }
	for name, c := range map[string]struct {
		calls []call
		want  string
	}{
		"up and not selected":         {[]call{{"c b a", "b"}}, "ac"},
		"selected with weight 0":      {[]call{{"a b", "a b=0"}}, "b"},
		"down, draining or unchecked": {[]call{{"a b:down c:draining d:unknown", "a"}}, ""},
		"its own weight is 0":         {[]call{{"a b=0", "a"}}, ""},
		"undeclared":                  {[]call{{"a", "a g=0"}}, ""},
		"remembered while it is down": {[]call{{"a b", "a"}, {"a b:down", "a"}}, "b"},
		"forgotten once selected":     {[]call{{"a b", "a"}, {"a b", "a b"}, {"a b:down", "a"}}, ""},
	} {
		var r *model.DecisionRecord
		for _, call := range c.calls {
			r = RecordDecision(r, viewOf(call.saw), model.Decision{Members: destinations(call.selected)}, time.Now())
		}
		if got := passedOver(r); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAStandbyIsPassedOverEvenIfItIsDown(t *testing.T) {
	at := time.Unix(1000, 0)
	d := model.Decision{Members: destinations("a"), Standby: []netip.AddrPort{destinationOf("b").Addr}, Problem: "two primaries"}
	r := RecordDecision(nil, viewOf("a b:down c:down"), d, at)
	if passedOver(r) != "b" || !r.At.Equal(at) || r.Problem != d.Problem {
		t.Errorf("got %+v", r)
	}
}

func TestAssumePassesOverOnlyWhatWasOutAtTheStart(t *testing.T) {
	v := viewOf("a b c")
	v.Quorum = model.QuorumGained
	v.Servers[0].PassedOver, v.Servers[1].PassedOver = true, true
	r := AssumeDecision(v, destinations("a g=0"))
	if passedOver(r) != "b" || !r.At.IsZero() || r.Quorum != v.Quorum {
		t.Errorf("got %+v", r)
	}
}
