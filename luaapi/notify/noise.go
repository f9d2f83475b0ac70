package notify

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/model"
)

// defaultGrace is how long a server that was added or resumed may take to start. It is also that of a remedy.
const defaultGrace = time.Minute

// withoutNoise returns a list in which it is undecided whether a server is down while it flaps or may still be starting.
// The notifier then neither reports nor resolves that.
func (c *coverage) withoutNoise(list *model.ProblemList) *model.ProblemList {
	held := map[model.ProblemKey]bool{}
	for _, p := range list.Open {
		key := p.Key()
		switch {
		case p.Name == model.ProblemServerFlapping && c.wants(p):
			key.Name = model.ProblemServerDown
			held[key] = true
		case p.Name == model.ProblemServerDown && c.isInGrace(list.Startups[key]):
			held[key] = true
		}
	}
	if len(held) == 0 {
		return list
	}
	quiet := *list
	quiet.Open = slices.DeleteFunc(slices.Clone(list.Open), func(p model.Problem) bool { return held[p.Key()] })
	maps.Copy(held, list.Undecided)
	quiet.Undecided = held
	return &quiet
}

// isInGrace reports whether a server still gets time to start, from the notifier or from the roll that has resumed it.
func (c *coverage) isInGrace(s model.Startup) bool {
	return time.Since(s.Since) < c.grace || time.Now().Before(s.Awaited)
}
