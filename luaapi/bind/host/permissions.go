package host

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"luavs/luaapi/lua/compile"
)

// Permissions are the programs, files, variables and sockets that the operator lets policies use.
// The zero Permissions allow none.
type Permissions struct {
	Programs Programs       // that policies may start
	Folders  []string       // absolute paths of directories; policies may read all files below them
	Env      []string       // names of environment variables of the daemon
	AnyEnv   bool           // all variables, for a [Mocks]
	Networks []netip.Prefix // policies may put their addresses on interfaces
	Routes   bool           // a vrrp may have routes and rules

	Sockets    []string // absolute paths of Unix sockets that policies may connect to
	AnySocket  bool     // all sockets, for a [Mocks]
	OwnSockets []string // paths of the daemon's sockets, which no other field can allow
}

// AddFolder adds a directory whose files policies may read. It fails unless the path is
// absolute.
func (p *Permissions) AddFolder(folder string) error {
	if !filepath.IsAbs(folder) {
		return fmt.Errorf("%q: want the absolute path of a directory", folder)
	}
	p.Folders = append(p.Folders, filepath.Clean(folder))
	return nil
}

// Forbids returns an error if the permissions rule out every call of a function. So a
// policy that needs more permissions fails to load, and not when it calls the function.
func (p Permissions) Forbids(module, function string) error {
	what := module + "." + function
	switch {
	case runsProgram(what) && !p.Programs.Allowed:
		return fmt.Errorf("%s: %s", what, noPrograms)
	case len(p.Folders) == 0 && module == "file" && function != "":
		return fmt.Errorf("%s: files are not allowed here: start luavs with --allow-files=DIR", what)
	case len(p.Env) == 0 && !p.AnyEnv && what == "env.get":
		return fmt.Errorf("%s: variables are not allowed here: start luavs with --allow-env=NAME", what)
	}
	return nil
}

// ForbidsCall returns an error if the arguments in the text of a policy rule out that the call ever
// works, so that the loader can report the call before it runs.
func (p Permissions) ForbidsCall(module, function string, call compile.ModuleCall) (err error) {
	what := module + "." + function
	socket := literalSocket(module, call)
	switch {
	case socket != "":
		_, err = p.Socket(socket)
	case runsProgram(what):
		err = p.Programs.forbids(programOf(what, call), call.Options["user"])
	case module == "file" && call.Text != "":
		_, err = p.File(call.Text)
	case what == "env.get" && call.Text != "":
		err = p.Variable(call.Text)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// Variable returns an error if policies may not read a variable of the environment.
func (p Permissions) Variable(name string) error {
	if p.AnyEnv || slices.Contains(p.Env, name) {
		return nil
	}
	return fmt.Errorf("the variable %.60q is not allowed here: start luavs with --allow-env=%.60s", name, name)
}

// File returns the allowed file with an absolute path, or an error if it is in no allowed
// directory.
func (p Permissions) File(path string) (AllowedFile, error) {
	if !filepath.IsAbs(path) {
		return AllowedFile{}, fmt.Errorf("want an absolute path, got %q", path)
	}
	for _, folder := range p.Folders {
		if name, err := filepath.Rel(folder, path); err == nil && filepath.IsLocal(name) {
			return AllowedFile{folder, name}, nil
		}
	}
	if len(p.Folders) == 0 {
		return AllowedFile{}, fmt.Errorf("files are not allowed here: start luavs with --allow-files=%s", filepath.Dir(path))
	}
	return AllowedFile{}, fmt.Errorf("%s is not in %s; start luavs with --allow-files=%s", path, strings.Join(p.Folders, " or "), filepath.Dir(path))
}

// Address returns an error if policies may not put an address on an interface.
func (p Permissions) Address(addr netip.Prefix) error {
	if slices.ContainsFunc(p.Networks, func(n netip.Prefix) bool { return n.Contains(addr.Addr()) }) {
		return nil
	}
	return fmt.Errorf("the address %v is not allowed here: start luavs with --allow-address=%[1]v", addr.Addr())
}

// ParseNetwork parses an IP address with a prefix length, or a single one.
func ParseNetwork(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(text)
	if ip, wrong := netip.ParseAddr(text); wrong == nil && ip.Zone() == "" {
		p, err = netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	if err != nil || p.Addr().Is4In6() {
		return netip.Prefix{}, fmt.Errorf(`want an address or a network such as "203.0.113.0/24", got %q`, text)
	}
	return p, nil
}
