package policy

import (
	"slices"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/store/identity"
	"luavs/ipvs"
)

// Most checks are identified by their settings. A check.lua has none that could do so, and its ID is only its position.
// Directors vote under that ID, but the results of the check follow a key from the roster. Built-in checks that differ
// only in their functions have the same ID, so such a key tells their results apart too.

// ownFunction returns the function in the table of a check, or nil if it has none.
func (c *checkObject) ownFunction() *lua.LFunction {
	if c.script != nil && c.defined == nil {
		return c.script
	}
	return c.Function
}

func (c *checkObject) hasOwnFunction() bool { return c.ownFunction() != nil }

// checkIdentities has an entry for each check with a function of its own in one list of checks.
type checkIdentities map[*checkObject]*identity.Declaration

// identify declares those checks in the field check of a virtual server, or of its server with the given address.
func (cc *checkCollector) identify(list []*checkObject, service ipvs.ServiceKey, server string) checkIdentities {
	if !slices.ContainsFunc(flattenChecks(list), (*checkObject).hasOwnFunction) {
		return nil
	}
	identities := checkIdentities{}
	set := newCheckSet(&realServer{service: service}, list)

	// countByID numbers the built-in checks with the same settings, so that other checks do not affect their keys.
	countByID := map[string]int{}
	owner := service.String() + " " + server
	for i, c := range set.objects {
		switch {
		case c.Function != nil:
			countByID[c.ID]++
			identities[c] = cc.identifyOne(c, owner, countByID[c.ID], strconv.Itoa(countByID[c.ID]))
		case c.hasOwnFunction():
			identities[c] = cc.identifyOne(c, owner, i+1, set.checks[i].ID)
		}
	}
	return identities
}

func (cc *checkCollector) identifyOne(c *checkObject, owner string, place int, defaultKey string) *identity.Declaration {
	family := owner
	if c.Function != nil {
		family += " " + c.ID
	}
	return cc.rt.Rosters.Declare(cc.undo(), identity.Check, identity.Declaration{
		Family:     family,
		Trigger:    c.trigger,
		CodeHash:   c.codeHash,
		Place:      place,
		DefaultKey: defaultKey,
	})
}

// applyTo gives the checks of a new set their identities.
func (identities checkIdentities) applyTo(set *checkSet) {
	for _, check := range set.checks {
		if code := codeOf(check); code != nil {
			code.identity = identities[code.declared]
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
