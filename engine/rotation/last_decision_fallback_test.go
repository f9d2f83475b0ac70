package rotation

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// destinationOf reads a server such as "a" or "a=5": a letter, and a weight if it is not 1.
func destinationOf(word string) ipvs.Destination {
	name, weight, _ := strings.Cut(word, "=")
	n, _ := strconv.Atoi(cmp.Or(weight, "1"))
	return ipvs.Destination{Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, name[0]}), 80), Weight: n}
}

func destinations(words string) (all []ipvs.Destination) {
	for word := range strings.FieldsSeq(words) {
		all = append(all, destinationOf(word))
	}
	return all
}

func nameOf(a netip.AddrPort) string { return string(rune(a.Addr().As4()[3])) }

func textOf(all []ipvs.Destination) string {
	var words []string
	for _, d := range all {
		words = append(words, strings.TrimSuffix(fmt.Sprintf("%s=%d", nameOf(d.Addr), d.Weight), "=1"))
	}
	return strings.Join(words, " ")
}

// viewOf reads servers such as "a=5 b:down". They are up unless they have a state.
func viewOf(servers string) *model.ServiceView {
	states := map[string]model.State{"": model.StateUp, "down": model.StateDown, "unknown": model.StateUnknown, "draining": model.StateDraining}
	v := &model.ServiceView{}
	for word := range strings.FieldsSeq(servers) {
		server, state, _ := strings.Cut(word, ":")
		v.Servers = append(v.Servers, &model.ServerView{Destination: destinationOf(server), State: states[state]})
	}
	return v
}

func TestFallback(t *testing.T) {
	const gained, lost = model.QuorumGained, model.QuorumLost
	for _, c := range []struct {
		name          string
		saw, selected string // at the last good decision
		now, sorry    string
		want          string
		quorum        model.Quorum // if the function reports one; empty: as it last did
	}{
		{"nothing has changed", "a b", "a b", "a b", "s", "a b", ""},
		{"a server is down", "a b", "a b", "a b:down", "s", "a", ""},
		{"a server is drained", "a b", "a b", "a:draining b", "s", "b", ""},
		{"a server is removed", "a b", "a b", "b", "s", "b", ""},
		{"a new server waits while others serve", "a", "a", "a b", "", "a", ""},
		{"the function's weight stays", "a=5", "a=2", "a=9", "", "a=2", ""},
		{"a server's own weight is followed", "a=5", "a=5", "a=9", "", "a=9", ""},
		{"a weight of 0 wins over the function's", "a=5 b", "a=2 b", "a=0 b", "", "a=0 b", ""},
		{"the function may override a weight of 0", "a=0", "a=2", "a=0", "s", "a=2", ""},
		{"an undeclared server stays", "a", "a g", "a", "", "a g", ""},
		{"a server in rotation is not checked yet", "a", "a", "a:unknown", "s", "a", ""},

		{"a new server stands in", "a", "a", "a:down c b", "s", "b c", gained},
		{"a recovered server stands in", "a b:down", "a", "a:down b", "s", "b", gained},
		{"a server of weight 0 is no capacity", "a", "a", "a=0 b", "s", "a=0 b", gained},
		{"a substitute replaces an undeclared server", "a:down", "g", "a", "", "a", gained},
		{"a standby is not promoted", "a b", "a", "a:down b", "s", "s", lost},
		{"nor is one that got weight 0", "a b", "a b=0", "a:down b", "s", "b=0 s", lost},
		{"a selective function might reject a new server", "a b", "a", "a:down b c", "s", "s", lost},
		{"unless what it selected is replaced", "a b", "a", "b c", "s", "c", gained},
		{"all of it", "a b c", "a b", "a:down c d", "s", "s", lost},
		{"or what it rejected is gone", "a b", "a", "a:down c", "s", "c", gained},
		{"undeclared servers were never removed", "b", "g", "b c", "s", "g", ""},

		{"a server that was kept although down", "a:down b:down", "a", "a:down b:down", "s", "a", ""},
		{"but not if it is drained", "a:down", "a", "a:draining", "s", "s", lost},
		{"nor if another is healthy", "a:down b", "a b", "a:down b", "s", "b", ""},
		{"an undeclared server precedes the sorry server", "a", "a g", "a:down", "s", "g", ""},

		{"sorry servers are sorted and unique", "a", "a", "a:down", "t s t", "s t", lost},
		{"a sorry server that is down", "a", "a", "a:down s:down", "s t", "t", lost},
		{"a sorry server that is not checked yet", "a", "a", "a:down s:unknown", "s", "", lost},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, reported := range []model.Quorum{"", gained, lost} {
				d := model.Decision{Members: destinations(c.selected), Quorum: reported}
				now := viewOf(c.now)
				now.Members = d.Members
				got := Fallback(RecordDecision(nil, viewOf(c.saw), d, time.Now()), now, destinations(c.sorry))
				quorum := reported
				if reported != "" {
					quorum = cmp.Or(c.quorum, reported)
				}
				if textOf(got.Members) != c.want || got.Quorum != quorum {
					t.Errorf("after quorum %q: got %q and %q, want %q and %q", reported, textOf(got.Members), got.Quorum, c.want, quorum)
				}
			}
		})
	}
}
