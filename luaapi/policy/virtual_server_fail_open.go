package policy

import (
	"luavs/engine/model"
	"luavs/luaapi/bind/args"
)

// readFailOpen reads the field fail_open of a virtual server whose policy and sorry page have been read. The more the
// policy itself says about failed servers, the narrower is the default.
func readFailOpen(f *args.Fields, s *model.Service) model.FailOpenScope {
	const name = "fail_open"
	isOn := f.Bool(name, false)
	switch {
	case isOn:
		return model.FailOpenAll
	case f.Has(name):
		return model.FailOpenNever
	case s.Decider != nil, s.SorryPage != nil:
		return model.FailOpenLate
	}
	return model.FailOpenHealthPages
}
