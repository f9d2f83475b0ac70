package settings

import (
	"fmt"
	"testing"

	"luavs/checks/httpcheck"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/fieldtest"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// secretFiles returns a directory, and the Lua strings for a file in it and for one that is missing.
func secretFiles(t *testing.T) (dir, present, missing string) {
	dir = t.TempDir()
	checktest.Write(t, dir+"/token", []byte("s3cret"))
	return dir, fmt.Sprintf("%q", dir+"/token"), fmt.Sprintf("%q", dir+"/missing")
}

func TestOnlyOneKindOfCredentialsIsAccepted(t *testing.T) {
	_, present, missing := secretFiles(t)
	fieldtest.WantMistakes(t, ReadStrictAuth, map[string]string{
		`auth = { user = "me", password = "s3cret" }`:      "",
		`auth = { password = "s3cret" }`:                   "is missing",
		`auth = { user = "me" }, bearer = "s3cret"`:        "not both",
		`auth = { user = "me" }, bearer_file = ` + present: "not several",
		`bearer = "s3cret"`:                                "",
		`bearer = "s3cret", bearer_file = ` + present:      "not both",
		`bearer_file = ` + present:                         "",
		`bearer_file = ` + missing:                         `field "bearer_file"`,
	})
}

func TestALoadingPolicyNeedsItsSecretFile(t *testing.T) {
	dir, present, missing := secretFiles(t)
	allow := host.Permissions{Folders: []string{dir}}
	tests := map[string]struct {
		policy     *host.Host
		file, want string
	}{
		"allowed":           {&host.Host{Allow: allow}, present, ""},
		"forbidden":         {&host.Host{}, present, "--allow-files"},
		"missing":           {&host.Host{Allow: allow}, missing, "/missing"},
		"missing in a test": {&host.Host{Allow: allow, Mocks: &host.Mocks{}}, missing, ""},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			test.policy.Loading.Store(true)
			read := func(f *args.Fields) httpcheck.Auth {
				test.policy.Bind(f.State())
				return ReadAuth(f)
			}
			fieldtest.WantMistakes(t, read, map[string]string{"bearer_file = " + test.file: test.want})
		})
	}
}

func TestWhichTrustSettingsAreValid(t *testing.T) {
	_, present, missing := secretFiles(t)
	fieldtest.WantMistakes(t, ReadTrust, map[string]string{
		``:                                    "",
		`verify_name = false`:                 "needs roots",
		`verify_name = false, verify = false`: "",
		`verify_name = false, roots = ` + present: "",
		`roots = ` + missing:                      "/missing",
	})
}

func TestAStartingDirectorAwaitsMissingTLSFiles(t *testing.T) {
	_, _, missing := secretFiles(t)
	awaitsFiles := func(f *args.Fields) bool {
		CredentialsExcusingAll().Bind(f.State(), new(undo.Log))
		return ReadTrust(f).AwaitsFiles
	}
	fieldtest.WantValues(t, awaitsFiles, map[string]string{``: "false", `roots = ` + missing: "true"})
}

func TestOnlyTheFileWithTheKeyIsSecret(t *testing.T) {
	read := func(f *args.Fields) []CredentialFile {
		list := CredentialsSucceeding(nil)
		list.Bind(f.State(), new(undo.Log))
		ReadTrustFields(f)
		return list.Files()
	}
	fieldtest.WantValues(t, read, map[string]string{
		`roots = "/ca"`:                       "[{/ca false}]",
		`certificate = "/both"`:               "[{/both true}]",
		`certificate = "/cert", key = "/key"`: "[{/cert false} {/key true}]",
	})
}
