package luaapi

import (
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/internal/continuity"
)

// Most checks are identified by their settings. A check.lua has none that could do so, and its ID is only its position.
// Directors vote under that ID, but the results of the check follow a key from the roster.

// isCheckLua reports whether c was created by check.lua.
func (c *checkObject) isCheckLua() bool { return c.script != nil && c.defined == nil }

// checkIdentities has an entry for each check.lua in one list of checks.
type checkIdentities map[*checkObject]*continuity.Declaration

// identify declares each check.lua in the field check of a virtual server, or of its server with the given address.
func (cc *checkCollector) identify(list []*checkObject, service ipvs.ServiceKey, server string) checkIdentities {
	if !slices.ContainsFunc(flattenChecks(list), (*checkObject).isCheckLua) {
		return nil
	}
	identities := checkIdentities{}
	set := newCheckSet(&realServer{service: service}, list)
	for i, c := range set.objects {
		if c.isCheckLua() {
			identities[c] = cc.identifyOne(c, service.String()+" "+server, i+1, set.checks[i].ID)
		}
	}
	return identities
}

func (cc *checkCollector) identifyOne(c *checkObject, owner string, place int, defaultKey string) *continuity.Declaration {
	return cc.rt.Rosters.Declare(cc.undo(), continuity.Check, continuity.Declaration{
		Family:     owner,
		Trigger:    c.trigger,
		Sketch:     c.sketch,
		Place:      place,
		DefaultKey: defaultKey,
	})
}

// applyTo gives the probes of a new set their identities.
func (identities checkIdentities) applyTo(set *checkSet) {
	for _, check := range set.checks {
		if probe, isScript := check.Probe.(*scriptCheck); isScript {
			probe.identity = identities[probe.declared]
		}
	}
}

// HistoryKey is what monitor.HistoryKey returns for the check.
func (c *scriptCheck) HistoryKey() string {
	if c.identity == nil {
		return ""
	}
	return c.identity.Key()
}
