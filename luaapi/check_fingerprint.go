package luaapi

import (
	"context"
	"path/filepath"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/regularfile"
	"luavs/checks/secret"
	"luavs/engine/model"
	"luavs/luaapi/internal/fingerprint"
	"luavs/luaapi/settings"
)

// The directors of a cluster vote on a server together only if they run the same check. The ID of a check does not show
// its secrets or its Lua code, so the directors also compare a fingerprint, which is a hash of those.

// needsFingerprints reports whether the policy can be part of a cluster, which is possible only in the daemon.
func (ld *loader) needsFingerprints() bool { return ld.rt.Candidate.Group != nil }

// fingerprintSettings returns a hash of a check's table and of the TLS files that it names. It returns "" if no secret
// is redacted from the ID, because the ID alone then tells checks apart. The table may be nil.
func (ld *loader) fingerprintSettings(id string, t *lua.LTable) string {
	if !ld.needsFingerprints() || t == nil {
		return ""
	}
	hasRedactedValues := secret.WithoutMarks(id) != id
	if !hasRedactedValues {
		return ""
	}

	values := []lua.LValue{t}
	for _, field := range []string{"roots", "certificate", "key"} {
		path := lua.LVAsString(t.RawGetString(field))
		if !filepath.IsAbs(path) {
			continue
		}
		// An unreadable file was already reported when the fields of the check were read.
		text, _ := regularfile.Read(path, settings.MaxPEM)
		values = append(values, lua.LString(text))
	}
	return fingerprint.New(nil, nil).Of(values...)
}

// fingerprintScripts sets the fingerprints of the checks that run the policy's own Lua code. It must be called after
// the whole file has run, because a function may use variables that are assigned further down.
func (ld *loader) fingerprintScripts(ctx context.Context) error {
	if !ld.needsFingerprints() {
		return nil
	}
	return ld.rt.VM.Do(ctx, func(*lua.LState) error {
		hasher := fingerprint.New(ld.predefined, ld.required.loaded)
		for _, call := range ld.checks {
			call.object.fingerprintScript(hasher)
		}
		for _, d := range ld.services {
			for _, server := range d.service.Servers {
				updateFingerprints(server.Checks, hasher)
			}
		}
		return nil
	})
}

// fingerprintScript sets the fingerprint of a check.lua, or of a kind of check that the policy itself has defined.
func (c *checkObject) fingerprintScript(hasher *fingerprint.Hasher) {
	if c.script == nil {
		return
	}
	if c.defined == nil {
		c.fingerprint = hasher.Of(c.script)
	} else if fingerprint.IsPolicyCode(c.script) {
		c.fingerprint = hasher.Of(c.script, c.defined.settings)
	}
}

// updateFingerprints completes the checks of a declared server, which were built before their code could be hashed.
func updateFingerprints(serverChecks []model.Check, hasher *fingerprint.Hasher) {
	for i, c := range serverChecks {
		if script, ok := c.Probe.(*scriptCheck); ok {
			serverChecks[i].Fingerprint = script.fingerprint(hasher)
		}
	}
}

// fingerprint returns the fingerprint of the check on one declared server. It includes the tags of the server, because
// the policy's code can read them and behave differently.
func (c *scriptCheck) fingerprint(hasher *fingerprint.Hasher) string {
	if c.rs.tags == nil || !fingerprint.IsPolicyCode(c.f) {
		return c.declared.fingerprint
	}
	return hasher.Of(lua.LString(c.declared.fingerprint), c.rs.tags)
}
