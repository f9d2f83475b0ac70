package policy

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/store/identity"
	"luavs/internal/files/regularfile"
	"luavs/internal/secret"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/settings"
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

// The directors of a cluster vote on a server together only if they run the same check. The ID of a check does not show
// its secrets or its Lua code, so the directors also compare a fingerprint, which is a hash of those.

// needsFingerprints reports whether the policy can be part of a cluster, which is possible only in the daemon.
func (rt *runtime) needsFingerprints() bool { return rt.Candidate.Group != nil }

// settingsFingerprint returns a hash of a check's table and of the TLS files that it names. It returns "" if no secret
// is redacted from the ID, because the ID alone then tells checks apart. The table may be nil.
func settingsFingerprint(id string, t *lua.LTable) string {
	if t == nil {
		return ""
	}
	// In an ID, each secret is replaced with a keyed hash that differs between installations. WithoutMarks strips these
	// hashes, so it changes only an ID that has a secret. The ID has to be examined because a probe publishes nothing
	// else about its settings.
	hasRedactedValues := secret.WithoutMarks(id) != id
	if !hasRedactedValues {
		return ""
	}

	values := []lua.LValue{withoutFunction(t)}
	for _, field := range []string{"roots", "certificate", "key"} {
		path := lua.LVAsString(t.RawGetString(field))
		// A value that is not an absolute path is either absent or inline PEM text, which is hashed as part of t.
		if !filepath.IsAbs(path) {
			continue
		}
		// An unreadable file was already reported when the fields of the check were read.
		text, _ := regularfile.Read(path, settings.MaxPEM)
		values = append(values, lua.LString(text))
	}

	// The hasher needs the built-in names and the loaded modules only for functions, and settings are plain data.
	hasher := callback.NewHasher(nil, nil)
	return hasher.Of(values...)
}

// withoutFunction returns the settings in the table of a check, without the function that evaluates the response.
func withoutFunction(t *lua.LTable) *lua.LTable {
	if t.RawGetInt(1).Type() != lua.LTFunction {
		return t
	}
	settings := &lua.LTable{Metatable: lua.LNil}
	t.ForEach(settings.RawSet)
	settings.RawSetInt(1, lua.LNil)
	return settings
}

// setScriptFingerprints sets the fingerprints of the checks that run the policy's own Lua code. It must be called after
// the whole file has run, because a function may use variables that are assigned further down.
func (ld *loader) setScriptFingerprints(ctx context.Context) error {
	if !ld.rt.needsFingerprints() {
		return nil
	}
	return ld.rt.VM.Do(ctx, func(*lua.LState) error {
		hasher := callback.NewHasher(ld.predefined, ld.modules.loaded)
		for _, c := range ld.checks.created {
			c.setScriptFingerprint(hasher)
		}
		for _, d := range ld.services {
			for _, server := range d.service.Servers {
				setServerFingerprints(server.Checks, hasher)
			}
		}
		return nil
	})
}

// setScriptFingerprint sets the fingerprint of a check that runs the policy's own code: one with a function in its table,
// or of a kind that the policy has created with check.define. A built-in kind that is written in Lua keeps the result of
// [settingsFingerprint], because its code is part of LuaVS.
func (c *checkObject) setScriptFingerprint(hasher *callback.Hasher) {
	if c.Function != nil {
		c.fingerprint = hasher.Of(lua.LString(c.fingerprint), c.Function)
	}
	if c.script == nil {
		return
	}
	if c.defined == nil {
		c.fingerprint = hasher.Of(c.script)
	} else if callback.IsPolicyCode(c.script) {
		c.fingerprint = hasher.Of(c.script, c.defined.settings)
	}
}

// setServerFingerprints sets the fingerprints in the checks of a declared server. Those checks were built while the
// file was still running, before their code could be hashed.
func setServerFingerprints(serverChecks []model.Check, hasher *callback.Hasher) {
	for i, c := range serverChecks {
		if code := codeOf(c); code != nil {
			serverChecks[i].Fingerprint = code.fingerprint(hasher)
		}
	}
}

// fingerprint returns the fingerprint of the check on one declared server. It includes the tags of the server, because
// the policy's code can read them and behave differently.
func (c *serverCode) fingerprint(hasher *callback.Hasher) string {
	if c.rs.tags == nil || !callback.IsPolicyCode(c.f) {
		return c.declared.fingerprint
	}
	return hasher.Of(lua.LString(c.declared.fingerprint), c.rs.tags)
}
