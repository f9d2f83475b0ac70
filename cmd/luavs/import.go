package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"luavs/luaapi/importer"
)

// importConfiguration prints a policy for the configuration of another director. What the policy does
// not have as it was goes to standard error.
func importConfiguration(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	host, _ := os.Hostname() // without one, no line for a certain machine is read
	var o importer.Options
	f.StringVar(&o.From, "from", "", "`format` of the files: "+strings.Join(importer.Formats(), ", ")+"; by default, what they look like")
	f.StringVar(&o.Root, "root", "", "`directory` that has the files of another machine, such as etc/keepalived/conf.d, which an include names")
	f.StringVar(&o.ID, "id", "", "`name` for lines of keepalived.conf that begin with @name; by default, this machine's")
	f.BoolVar(&o.VRRP, "vrrp", false, "import vrrp_instance together with virtual servers; from a file without those, it always is")
	paths, err := f.parse(args)
	if err != nil {
		return err
	}
	if len(paths) == 0 {
		return usageError{"import: no file given; usage: luavs import " + cmd.args}
	}
	if o.From != "" && !slices.Contains(importer.Formats(), o.From) {
		return usageError{fmt.Sprintf("import: --from %s: want %s", o.From, strings.Join(importer.Formats(), ", "))}
	}
	if o.ID == "" {
		o.ID = host
	}
	policy, err := importer.Import(paths, o)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(s.out, policy.Text()); err != nil {
		return fmt.Errorf("import: %w", err)
	}
	for _, note := range policy.Notes {
		fmt.Fprintln(s.err, note)
	}
	for _, line := range policy.Advice {
		fmt.Fprintln(s.err, line)
	}
	if !policy.Complete() {
		return errReported
	}
	return nil
}
