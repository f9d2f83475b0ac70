package daemon

import (
	"slices"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/outlook"
)

func TestASilencedProblemReachesNoReader(t *testing.T) {
	expectSilence(t, model.ProblemServerDown, model.ProblemDecisionFailed)
}

func TestExtendedEachProblemOfAVirtualServerCanBeSilenced(t *testing.T) {
	isFinding := func(name model.ProblemName) bool { return name.Kind().IsFinding } // the diagnosis omits those itself
	expectSilence(t, slices.DeleteFunc(model.SilenceableNames(), isFinding)...)
}

func expectSilence(t *testing.T, names ...model.ProblemName) {
	for _, name := range names {
		t.Run(string(name), func(t *testing.T) {
			provoke(t, name, func(r *rig, set func(bool)) {
				edit := r.edit
				r.edit = func(c *engine.Config) {
					edit(c)
					for i := range c.Services {
						c.Services[i].Silence = model.Silence{name}
					}
				}
				r.load(provocations[name].policy())
				set(true)
				pass(30*time.Second + name.Kind().After)
				seen := r.seenBy(name)
				if name.Kind().HasOwnEvents { // the change of a server's state is still recorded
					delete(seen, "history")
				}
				for reader, times := range seen {
					if times > 0 {
						r.Errorf("it reaches %s", reader)
					}
				}
				if all, health := r.open(); len(all) == 0 && health.Condition == outlook.Warn {
					r.Errorf("the overall health is %v", health)
				}
				set(false)
			})
		})
	}
}
