package store

import (
	"encoding/json"

	"luavs/internal/secret"
)

// A sealedVersion is a [Version] in the state file. It is encrypted, because policies contain passwords.
type sealedVersion struct {
	Sealed []byte `json:"sealed"`
}

// seal encrypts the JSON of a [Version].
func seal(version []byte) sealedVersion { return sealedVersion{secret.Seal(version)} }

// unseal returns the version. It returns false if the version is damaged, or was encrypted with another key.
func (s sealedVersion) unseal() (Version, bool) {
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
