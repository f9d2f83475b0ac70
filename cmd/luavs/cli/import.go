package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/luaapi/importer"
	"luavs/luaapi/importer/emit"
)

// luavs import prints a policy, and succeeds only if that is complete and passes luavs check.

type importOptions struct {
	importer.Options
}

func importCommand() command {
	o := &importOptions{}
	o.Machine = &emit.Machine{}
	return command{
		name:     "import",
		operands: operands{syntax: "FILE...", min: 1, max: unlimited, noun: "file"},
		summary:  "Convert a keepalived, ldirectord, ipvsadm or HAProxy configuration to a policy",
		example:  "luavs import /etc/keepalived/keepalived.conf > site.lua",
		flags: []cli.Flag{
			stringFlag("from", &o.From, "`FORMAT` of the files: "+anyOf(importer.Formats())+" (default: detected)"),
			stringFlag("root", &o.Root, "resolve includes below `DIR`, which holds a copy of another machine's files"),
			stringFlag("id", &o.ID, "`NAME` that selects the @name lines of keepalived.conf (default: the host name)"),
			funcFlag("address", "`IP` at which clients reach a wildcard address of HAProxy, such as bind *:80 (repeatable)", o.Machine.AddAddress),
			funcFlag("resolve", "address of a host name that this machine cannot resolve, as `NAME=IP` (repeatable)", o.Machine.AddHost),
			funcFlag("env", "variable of HAProxy's environment, as `NAME=VALUE` (repeatable)", o.Machine.AddEnv),
			boolFlag("vrrp", &o.VRRP, "also import vrrp_instance; implied if the file has no virtual servers"),
		},
		run: o.run,
	}
}

func (o *importOptions) run(paths []string, env Env) error {
	defer daemon.TuneCollectorForCommand()()
	if o.From != "" && !slices.Contains(importer.Formats(), o.From) {
		return usagef("import: --from %s: expected %s", o.From, strings.Join(importer.Formats(), ", "))
	}
	if o.ID == "" {
		o.ID, _ = os.Hostname() // without one, no line for a certain machine is read
	}
	policy, err := importer.Import(paths, o.Options)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(env.Out, policy.Text()); err != nil {
		return fmt.Errorf("import: %w", err)
	}
	for _, line := range policy.Report() {
		fmt.Fprintln(env.Err, line)
	}
	if !policy.Complete() {
		return errReported
	}
	return verifyImport(policy, env)
}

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
