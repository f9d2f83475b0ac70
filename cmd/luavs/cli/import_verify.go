package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// verifyImport runs luavs check on an imported policy, with only the flags that the import has named. It
// prints the errors, warnings and hints of that command.
func verifyImport(policy *emit.Policy, env Env) error {
	dir, err := os.MkdirTemp("", "luavs-import-")
	if err != nil {
		return fmt.Errorf("import: verify the policy: %w; set TMPDIR to a writable directory", err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "policy.lua")
	err = os.WriteFile(path, []byte(policy.Text()), 0o600)
	if err != nil {
		return fmt.Errorf("import: verify the policy: %w; set TMPDIR to a writable directory", err)
	}

	var complaints strings.Builder
	arguments := slices.Concat([]string{"check"}, policy.Needs.Arguments(), []string{path})
	if policy.Needs.Proxy {
		arguments = slices.Insert(arguments, 1, "--dataplane=proxy")
	}
	code := Main(arguments, Env{Out: io.Discard, Err: &complaints, OpenKernel: env.OpenKernel, hintsGoToErr: true})

	// Lua puts the path of the policy into the text of its errors. The temporary directory means nothing to the user.
	fmt.Fprint(env.Err, strings.ReplaceAll(complaints.String(), dir+"/", ""))
	if code != ExitOK {
		return errors.New("import: luavs check rejects the policy; correct the errors above before you use it")
	}
	return nil
}
