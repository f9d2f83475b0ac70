package discovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/engine/model"
)

// A Selection takes a part of a list that serves other purposes too. The zero Selection takes all of it as it is.
type Selection struct {
	// Tags are those that an entry must have. Values are compared as text, because labels have no types.
	Tags map[string]any

	// Port replaces the port of each entry, unless it is 0.
	Port uint16
}

// String returns what the selection adds to the name of a source, such as " job=web port 80".
func (s Selection) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s.Tags)) {
		fmt.Fprintf(&text, " %s=%v", name, s.Tags[name])
	}
	if s.Port > 0 {
		fmt.Fprint(&text, " port ", s.Port)
	}
	return text.String()
}

func (s Selection) matches(tags map[string]any) bool {
	for name, want := range s.Tags {
		got, hasTag := tags[name]
		if !hasTag || model.TagText(got) != model.TagText(want) {
			return false
		}
	}
	return true
}

func (s Selection) withPort(e Entry) Entry {
	if s.Port > 0 {
		e.SetPort(s.Port)
	}
	return e
}
