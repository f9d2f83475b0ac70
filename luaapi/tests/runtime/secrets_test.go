package runtime_test

import (
	"slices"
	"strings"
	"testing"

	"luavs/internal/secret"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The identity of a check or a server source is a text with its settings. It appears in the status, the log and the
// state file, so each secret in it is replaced by a keyed hash.

// secretMarker begins every secret in these tests.
const secretMarker = "S3CR3T"

// identitiesWithSecrets returns the identities of the checks and sources of a policy that has a secret in every
// setting that can hold one.
func identitiesWithSecrets(t *testing.T) (checkIDs, sourceIDs []string) {
	t.Helper()
	const path = "testdata/identities/policy.lua"
	policy := policytest.Load(t, path, policytest.ReadFile(t, path), policy.Options{})

	service := policy.Config().Services[0]
	for _, check := range service.Servers[0].Checks {
		checkIDs = append(checkIDs, check.ID)
	}
	for _, source := range service.Sources {
		sourceIDs = append(sourceIDs, source.ID)
	}
	return checkIDs, sourceIDs
}

func TestNoIdentityRevealsASecret(t *testing.T) {
	checkIDs, sourceIDs := identitiesWithSecrets(t)
	if len(checkIDs) < 20 {
		t.Errorf("got %d checks, want at least 20", len(checkIDs))
	}

	for _, id := range slices.Concat(checkIDs, sourceIDs) {
		if strings.Contains(id, secretMarker) {
			t.Errorf("%s contains a secret", id)
		}
		// A hash without a key would let anybody who sees it test guesses of the secret.
		if strings.Contains(id, "sha256:") {
			t.Errorf("%s contains an unkeyed hash", id)
		}
	}
}

// Release 0.1.0 (commit 45d910f) saved identities in another form. They must convert to today's, or an upgrade would
// lose the state of each check and source.
func TestIdentitiesSavedByTheFirstReleaseAreRecognized(t *testing.T) {
	checkIDs, sourceIDs := identitiesWithSecrets(t)
	// The file has a line for each check, in the order of the policy, followed by a line for each source.
	text := policytest.ReadFile(t, "testdata/identities/45d910f.txt")
	saved := strings.Split(strings.TrimSpace(text), "\n")
	if want := len(checkIDs) + len(sourceIDs); len(saved) != want {
		t.Fatalf("the file has %d identities, want %d", len(saved), want)
	}
	savedChecks := saved[:len(checkIDs)]
	savedSources := saved[len(checkIDs):]

	for i, old := range savedChecks {
		got := secret.Identity(old)
		if got != checkIDs[i] {
			t.Errorf("%s\ngot  %s\nwant %s", old, got, checkIDs[i])
		}
	}
	for _, old := range savedSources {
		got := secret.Source(old)
		if !slices.Contains(sourceIDs, got) {
			t.Errorf("%s\ngot  %s\nwant one of %q", old, got, sourceIDs)
		}
	}
}

// Configuration errors appear in the log and the status too.
func TestNoConfigurationErrorQuotesASecret(t *testing.T) {
	tests := []struct{ field, wantError string }{
		{`servers_from = source.http { url = "10.0.0.1/?token=S3CR3T" }`, `this one has no http://`},
		{`servers_from = source.http { url = "http://u:S3CR3T@h:x/" }`, `this one is not valid`},
		{
			`servers_from = source.http { url = "http://h/", headers = "X-Api-Key: S3CR3T" }`,
			`want a table, got a string`,
		},
		{`check = check.http { path = "status?token=S3CR3T" }`, `path "status?token=hidden:`},
		{`check = check.http { headers = { ["X-Api-Key: S3CR3T"] = "" } }`, `"X-Api-Key"`},
		{`check = check.http { auth = "u:S3CR3T" }`, `want a table, got a string`},
		{`check = check.redis "S3CR3T"`, `want its table`},
		{`check = check.exec { "/bin/true", "S3CR3T\0" }`, `zero byte`},
	}
	for _, tt := range tests {
		source := `virtual_server "10.0.0.1:80" { ` + tt.field + ` }`

		got := policytest.LoadError(t, source, policy.Options{Allow: luatest.Everything})

		policytest.ExpectContains(t, tt.field, got, tt.wantError)
		if strings.Contains(got, secretMarker) {
			t.Errorf("%s: the error contains the secret: %s", tt.field, got)
		}
	}
}
