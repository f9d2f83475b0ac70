package share

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"luavs/checks"
)

func TestMajority(t *testing.T) {
	for _, c := range []struct {
		observers, downIf int
		up, down, unknown string
	}{
		{3, 2, "uuu uud uu- uu u", "ddu dd- dd d", "ud- d-- u-- ud d-"},
		{3, 1, "uuu uu", "uud d--", "uu-"},
		{3, 3, "ddu u-- du", "ddd dd", "dd-"},
	} {
		for want, cases := range map[string]string{"up": c.up, "down": c.down, "unknown": c.unknown} {
			for votes := range strings.FieldsSeq(cases) {
				p := poll{spec: &Spec{Observers: c.observers, DownIf: c.downIf}}
				for _, letter := range votes {
					p.votes = append(p.votes, map[rune]*Vote{'u': {}, 'd': {Down: true}}[letter])
				}
				if got := p.majority().String(); got != want {
					t.Errorf("%s with %d of %d: %s, want %s", votes, c.downIf, c.observers, got, want)
				}
			}
		}
	}
}

// Directors of different versions must choose the same observers, and read each other's ballots.
func TestTheFormatStays(t *testing.T) {
	if got := tenDirectors().observersOf(Hash("web"), 3, nil); !slices.Equal(got, []int{5, 6, 7}) {
		t.Errorf("observers %v", got)
	}
	got := ballot{}.with(1, Vote{}).with(2, Vote{Down: true, Cause: checks.Timeout}).with(3, Vote{}).text()
	if string(got) != twoBlocks {
		t.Errorf("ballot %s", got)
	}
}

const twoBlocks = `[{"targets":"AAAAAAAAAAEAAAAAAAAAAw=="},{"down":true,"cause":"timeout","targets":"AAAAAAAAAAI="}]`

func FuzzBallot(f *testing.F) {
	f.Add([]byte(twoBlocks), uint64(2))
	f.Add([]byte(`[null,{"reason":"a\n\u001b","targets":"AAAAAAAAAAEA"}]`), uint64(1))
	f.Fuzz(func(t *testing.T, text []byte, target uint64) {
		b := parseBallot(text)
		if v := b.find(target); v.State() != parseBallot(b.text()).find(target).State() || v != nil && strings.ContainsAny(v.Reason, "\n\x1b") {
			t.Errorf("vote %+v", v)
		}
	})
}

func TestAHundredThousandTargetsAreSpreadEvenly(t *testing.T) {
	r, load := tenDirectors(), make([]int, 10)
	for target := range 100_000 {
		for _, i := range r.observersOf(Hash(fmt.Sprint(target)), 3, nil) {
			load[i]++
		}
	}
	if slices.Max(load) > slices.Min(load)*105/100 {
		t.Error(load)
	}
}

func tenDirectors() (r roster) {
	for i := range 10 {
		r = append(r, observer{seed: Hash(fmt.Sprint("lb", i))})
	}
	return r
}
