package store

import (
	"encoding/json"

	"luavs/engine/model"
	"luavs/internal/secret"
)

// redactSecrets redacts the passwords and tokens that release 0.1.0 saved in the identities of checks and the URLs of
// server sources. It reports whether anything changed.
func redactSecrets(service *model.SavedService) (changed bool) {
	redact := func(text *string, redacted string) {
		if *text != redacted {
			*text = redacted
			changed = true
		}
	}
	for _, server := range service.Servers {
		for i := range server.Checks {
			id := &server.Checks[i].ID
			redact(id, secret.Identity(*id))
		}
	}
	for i := range service.Added {
		origin := &service.Added[i].Origin
		redact(origin, secret.Source(*origin))
	}
	return changed
}

// A savedVersion is a [Version] in the state file. Policies contain passwords, so the version is encrypted in Sealed.
// The embedded Version is set only in files from before that encryption.
type savedVersion struct {
	Version
	Sealed []byte `json:"sealed,omitempty"`
}

// seal encrypts the JSON of a [Version], and returns the JSON of a [savedVersion].
func seal(version []byte) json.RawMessage {
	// Marshalling a savedVersion would add the empty fields of its embedded Version, so a map stands in for it.
	// Marshal cannot fail for a map of byte slices.
	text, _ := json.Marshal(map[string][]byte{"sealed": secret.Seal(version)})
	return text
}

// unseal returns the version. It returns false if the version is damaged, or was encrypted with another key.
func (s savedVersion) unseal() (Version, bool) {
	if s.Sealed == nil {
		return s.Version, true
	}
	text, err := secret.Unseal(s.Sealed)
	if err != nil {
		return Version{}, false
	}
	var v Version
	if err := json.Unmarshal(text, &v); err != nil {
		return Version{}, false
	}
	return v, true
}
