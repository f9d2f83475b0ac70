package identity

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"luavs/engine/store"
)

// A site has directors that replicate the published list.
type site struct {
	values [3]*store.Values
	active [3]*version
}

func newSite() *site { return &site{values: [...]*store.Values{newValues(), newValues(), newValues()}} }

func (s *site) load(t *testing.T, director int, file string) {
	s.active[director] = activate(t, s.values[director], file)
	s.replicate(t, director)
}

func (s *site) replicate(t *testing.T, from int) {
	text, exists := s.values[from].Get(publishedName)
	if !exists {
		return
	}
	for _, values := range s.values {
		putRoster(t, values, publishedName, text)
	}
}

func TestKeysOfDirectorsWithDifferentFiles(t *testing.T) {
	// A step is a director and its next file. The keys are those of director 1.
	tests := map[string]struct{ steps, want string }{
		"name before trigger":          {"0 Af1x Bg1y > 1 Ah1y Bi1x", "2 1"},
		"same code, other trigger":     {"0 Bg1 > 0 Af1 Bg1 > 1 Cf1", "1"},
		"trigger edited on the other":  {"0 Af1 > 1 Ah1 > 0 Bf1", "1"},
		"trigger of the neighbour":     {"0 Af1 Bg1 > 1 Af1 Bg1 > 0 Bf1 Cg1", "1 2"},
		"tie inserted on the other":    {"0 Af1 > 1 Ah1 > 0 Ag1 Af1", "1"},
		"tie inserted on both":         {"0 Af1 > 1 Ah1 > 0 Ag1 Af1 > 1 Ai1 Ah1", "1+2 1"},
		"tie deleted on the other":     {"0 Af1 Ag1 > 1 Ah1 Ai1 > 0 Ag1", "1 2"},
		"tie moved on the other":       {"0 Af1 Ag1 > 1 Ah1 Ai1 > 0 Ag1 Af1", "1 2"},
		"loop reordered on the other":  {"0 Af1 Af2 > 1 Af3 Af4 > 0 Af2 Af1", "1 2"},
		"tie moved before the install": {"0 Af1 Ag1 > 0 Ag1 Af1 > 1 Ai1 Ah1", "2 1"},
		"draft replaces the original":  {"1 Af1 > 0 Ah1 > 1 Af1 Ag1 > 0 Ai1 > 1 Ag1", "1"},
		"a third director lacks it":    {"0 Bg1 Af1 > 2 Bg1 > 1 Ah1", "2"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s := newSite()
			for step := range strings.SplitSeq(test.steps, " > ") {
				s.load(t, int(step[0]-'0'), step[1:])
			}
			s.active[1].expectKeys(t, test.want)
		})
	}
}

func TestADirectorFollowsAStoredListOfTheFirstFormat(t *testing.T) {
	values := newValues()
	replaced := activate(t, values, "Ag1")
	latest := activate(t, values, "Ag1 Bg2")
	putRoster(t, values, publishedName, []byte(savedRoster))
	latest.expectKeys(t, "7 2")
	replaced.expectKeys(t, "7")

	values.Delete(publishedName)
	activate(t, values, "Bg2 Ag1").expectKeys(t, "2 7")
}

func TestDirectorsAgreeWhateverElseTheirFilesContain(t *testing.T) {
	const seeds, steps, stepsPerReinstall, stepsPerUse = 300, 12, 5, 3
	templates := []string{"Af%d", "Bg%d", "C%d1", "Ah%dx", "A%d2y"}
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 1))
		s := newSite()
		directors := 2 + random.IntN(2)
		var history []string
		for range steps {
			director := random.IntN(directors)
			if random.IntN(stepsPerReinstall) == 0 {
				s.values[director].Delete(localName)
				history = append(history, "reinstall")
			}
			file := ""
			for _, i := range random.Perm(len(templates))[random.IntN(len(templates)):] {
				file += " " + fmt.Sprintf(templates[i], director)
			}
			history = append(history, fmt.Sprint(director, file))
			s.load(t, director, file)

			// A director that uses no key misses some of the published lists.
			isIdle := random.IntN(stepsPerUse) > 0
			if isIdle {
				continue
			}
			s.useKeys(t)
			if !s.agrees() {
				t.Errorf("seed %d: no agreement after %s", seed, strings.Join(history, " > "))
				break
			}
		}
	}
}

// useKeys lets each director notice the published list, and replicates its response.
func (s *site) useKeys(t *testing.T) {
	for director, v := range s.active {
		if v != nil {
			v.declared[0].Key()
			s.replicate(t, director)
		}
	}
}

// agrees reports whether each declaration has the same key everywhere, and no director uses a key twice.
func (s *site) agrees() bool {
	keys := map[string]string{}
	for _, v := range s.active {
		if v == nil {
			continue
		}
		var used []string
		for _, d := range v.declared {
			other, isKnown := keys[d.Trigger+d.Name]
			differs := isKnown && other != d.Key()
			if differs || slices.Contains(used, d.Key()) {
				return false
			}
			keys[d.Trigger+d.Name] = d.Key()
			used = append(used, d.Key())
		}
	}
	return true
}
