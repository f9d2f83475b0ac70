package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/credential"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// A settingType is a special type of setting in check.define. A policy declares it by giving a table such as
// { type = "secret" } in place of the default value.
type settingType string

const (
	// secretSetting is given either inline in the field NAME, or as a path in the field NAME_file.
	secretSetting settingType = "secret"

	// tlsSetting collects the TLS fields of the check in one table, which the probe can pass to connection:starttls.
	tlsSetting settingType = "tls"
)

// typeOfSetting returns the special type that a default value declares, or "" if it is an ordinary default.
func typeOfSetting(def lua.LValue) settingType {
	t, isTable := def.(*lua.LTable)
	if !isTable || t.Len() > 0 {
		return ""
	}
	declared := settingType(lua.LVAsString(t.RawGetString("type")))
	if declared != secretSetting && declared != tlsSetting {
		return ""
	}
	return declared
}

// readSecret reads a [secretSetting]. It adds the secret or its path to identity, the settings from which the ID of the
// check is built, so that a reload notices a change.
func (d *definedCheck) readSecret(f *args.Fields, name string, identity map[string]string) {
	inline, file := settings.ReadSecret(f, name)
	d.settings.RawSetString(name, lua.LString(inline))
	d.settings.RawSetString(name+settings.FileSuffix, lua.LString(file.Path))

	if inline != "" {
		identity[name] = inline
	}
	if file.IsSet() {
		identity[file.Field] = file.Path
		if d.secretFiles == nil {
			d.secretFiles = map[string]credential.SecretFile{}
		}
		d.secretFiles[name] = file
	}
}

// readTLS reads a [tlsSetting]. It adds the fields that differ from their defaults to identity, the settings from which
// the ID of the check is built.
func (d *definedCheck) readTLS(f *args.Fields, name string, identity map[string]string) {
	// This call only validates the fields. The probe gets them as the policy wrote them.
	settings.ReadTrustFields(f)

	given := f.State().NewTable()
	for _, field := range settings.TrustFields {
		v := f.Value(field)
		given.RawSetString(field, v)

		// LVAsString returns "" for a boolean. The boolean fields default to true, so only false belongs in the ID.
		text := lua.LVAsString(v)
		if v == lua.LFalse {
			text = "false"
		}
		if text != "" {
			identity[field] = text
		}
	}
	d.settings.RawSetString(name, given)
}

// currentSecrets returns the current contents of the check's secret files, by the name of the setting. It is called for
// every run, so that a rotated secret takes effect without a reload. It accepts a nil receiver.
func (d *definedCheck) currentSecrets() (map[string]string, error) {
	if d == nil || d.secretFiles == nil {
		return nil, nil
	}
	secrets := map[string]string{}
	for name, file := range d.secretFiles {
		secret, err := file.Or("")
		if err != nil {
			return nil, err
		}
		secrets[name] = secret
	}
	return secrets, nil
}
