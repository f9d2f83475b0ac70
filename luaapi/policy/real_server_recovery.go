package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/args"
)

// These are the defaults of hold_down, which keeps a flapping server out of rotation for longer after each failure.
const (
	// defaultHoldMax is the longest time for which a server is held down.
	defaultHoldMax = 5 * time.Minute

	// defaultHoldForget is how long a server must stay up for one of its failures to be forgotten.
	defaultHoldForget = 5 * time.Minute
)

// recovery holds the settings for how a server leaves the rotation and returns to it.
type recovery struct {
	slowStart time.Duration
	holdDown  model.HoldDown
	drain     time.Duration

	// noDrain distinguishes an explicit drain = 0 from a field that is not set.
	noDrain bool
}

// readRecovery reads the fields slow_start, drain and hold_down. Those that are not set keep their values from
// defaults.
func readRecovery(f *args.Fields, defaults recovery) recovery {
	r := defaults
	r.slowStart = f.Duration("slow_start", defaults.slowStart, 0)
	r.drain = readDrain(f, defaults.drain)
	if f.Has("drain") {
		r.noDrain = r.drain == 0
	}

	const field = "hold_down"
	switch f.Value(field).(type) {
	case *lua.LNilType:
	case *lua.LTable:
		r.holdDown = readHoldDown(f.Sub(field))
	default:
		r.holdDown = newHoldDown(f.Duration(field, 0, 0))
	}
	return r
}

// newHoldDown returns the settings for the short form hold_down = "10s", in which max and forget have their defaults.
func newHoldDown(base time.Duration) model.HoldDown {
	return model.HoldDown{Base: base, Max: max(base, defaultHoldMax), Forget: defaultHoldForget}
}

// readHoldDown reads hold_down = { "10s", max = "5m", forget = "5m" }.
func readHoldDown(f *args.Fields) model.HoldDown {
	items := f.List()
	if len(items) != 1 {
		f.Mistake("",
			`want a time and optionally max and forget, as in hold_down = { "10s", max = "5m", forget = "5m" }`)
		return model.HoldDown{}
	}
	base, err := args.Duration(items[0])
	if err != nil {
		f.Mistake("1", "%v", err)
	}

	hold := newHoldDown(base)
	hold.Max = f.Duration("max", hold.Max, 0)
	hold.Forget = f.Duration("forget", hold.Forget, time.Second)
	if hold.Max < hold.Base {
		f.Mistake("max", "%v is shorter than the first time, %v", hold.Max, hold.Base)
	}
	return hold
}
