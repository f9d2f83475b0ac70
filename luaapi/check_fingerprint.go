package luaapi

import (
	"context"
	"path/filepath"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/regularfile"
	"luavs/checks/secret"
	"luavs/luaapi/internal/fingerprint"
	"luavs/luaapi/settings"
)

// fingerprintSettings returns the fingerprint of a check's table, if its identity hides a part of it.
func (ld *loader) fingerprintSettings(id string, t *lua.LTable) string {
	if ld.rt.Candidate.Group == nil || t == nil || secret.WithoutMarks(id) == id {
		return ""
	}
	values := []lua.LValue{t}
	for _, field := range []string{"roots", "certificate", "key"} {
		if path := lua.LVAsString(t.RawGetString(field)); filepath.IsAbs(path) {
			text, _ := regularfile.Read(path, settings.MaxPEM) // the check has reported any error
			values = append(values, lua.LString(text))
		}
	}
	return fingerprint.New(nil, nil).Of(values...)
}

// fingerprintScripts adds the policy's code to the fingerprints of checks. It runs when the policy has loaded,
// because a function may use variables that are set below it.
func (ld *loader) fingerprintScripts(ctx context.Context) error {
	if ld.rt.Candidate.Group == nil {
		return nil
	}
	return ld.rt.VM.Do(ctx, func(*lua.LState) error {
		hasher := fingerprint.New(ld.predefined, ld.required.values)
		for _, call := range ld.checks {
			switch c := call.object; {
			case c.script == nil:
			case c.defined == nil:
				c.fingerprint = hasher.Of(c.script)
			case fingerprint.IsPolicyCode(c.script):
				c.fingerprint = hasher.Of(c.script, c.defined.settings)
			}
		}
		for _, d := range ld.services {
			for _, srv := range d.service.Servers {
				for i, c := range srv.Checks {
					if script, ok := c.Probe.(*scriptCheck); ok {
						srv.Checks[i].Fingerprint = script.fingerprint(hasher)
					}
				}
			}
		}
		return nil
	})
}

// fingerprint returns the fingerprint for a declared server, whose tags the policy's code may read.
func (c *scriptCheck) fingerprint(hasher *fingerprint.Hasher) string {
	if c.rs.tags == nil || !fingerprint.IsPolicyCode(c.f) {
		return c.declared.fingerprint
	}
	return hasher.Of(lua.LString(c.declared.fingerprint), c.rs.tags)
}
