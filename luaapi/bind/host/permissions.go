package host

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"luavs/internal/files/regularfile"
	"luavs/luaapi/lua/compile"
)

// The operator's flags give policies access to programs, directories, environment variables, VIPs and Unix sockets.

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

// AddSocket lets policies connect to one Unix socket, which need not exist yet. It fails for a directory, and unless
// the path is absolute.
func (p *Permissions) AddSocket(path string) error {
	if err := CheckSocketPath(path); err != nil {
		return err
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return errors.New("it is a directory; name each socket in it with a flag of its own")
	}
	p.Sockets = append(p.Sockets, path)
	return nil
}

// Socket returns the allowed socket that a policy means by a path, or an error if there is none. Connect to the result,
// which is the operator's path: a link in the policy's path could lead elsewhere by then.
func (p Permissions) Socket(path string) (allowed string, err error) {
	if err := CheckSocketPath(path); err != nil {
		return "", err
	}
	if p.AnySocket || slices.Contains(p.Sockets, path) {
		return path, nil
	}
	for _, socket := range p.Sockets {
		if SameSocket(socket, path) {
			return socket, nil
		}
	}
	return "", fmt.Errorf("the socket %s is not allowed here: start luavs with --allow-socket=%[1]s", path)
}

// literalSocket returns the socket that the text of a call names, or "" if it names none or computes the path.
func literalSocket(module string, call compile.ModuleCall) string {
	switch {
	case module == "tcp" && filepath.IsAbs(call.Text):
		return call.Text
	case module == "http", module == "prometheus":
		return call.Options["socket"]
	}
	return ""
}

// An AllowedFile is a file in a directory that policies may read. Symbolic links cannot
// lead out of that directory.
type AllowedFile struct{ folder, Name string }

// OpenShown opens a regular file whose content messages may show: in the directory of the
// policy or below, or in one that policies may read.
func (h *Host) OpenShown(path string) (*os.File, error) {
	own, err := filepath.Abs(filepath.Dir(h.Name))
	if err != nil {
		return nil, err
	}
	file, err := Permissions{Folders: append([]string{own}, h.Allow.Folders...)}.File(path)
	if err != nil {
		return nil, err
	}
	return file.open()
}

// open opens a regular file. The environment of a process is none that can be allowed as a file:
// policies may have only the variables in [Permissions].
func (p AllowedFile) open() (*os.File, error) {
	file, err := regularfile.OpenIn(p.folder, p.Name)
	if err == nil && isEnvironment(file) {
		file.Close()
		return nil, fmt.Errorf("%s: contains environment variables; start luavs with --allow-env=NAME and call env.get", file.Name())
	}
	return file, regularfile.Explain(filepath.Join(p.folder, p.Name), err)
}

// isEnvironment reports whether a file is /proc/PID/environ, by whatever path it was opened.
func isEnvironment(file *os.File) bool {
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(file.Fd()), &system); err != nil || system.Type != unix.PROC_SUPER_MAGIC {
		return false
	}
	path, err := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", file.Fd()))
	return err != nil || filepath.Base(path) == "environ"
}

// Read returns the content of a regular file of at most most bytes. The error for a larger
// one names the field max, with which policies set this limit.
func (p AllowedFile) Read(most int) (string, error) {
	file, err := p.open()
	if err != nil {
		return "", err
	}
	text, err := regularfile.ReadAll(file, most)
	if err != nil && len(text) == most {
		err = fmt.Errorf("%s is larger than max, which is %d bytes", file.Name(), most)
	}
	return string(text), err
}

// Stat describes the file or directory.
func (p AllowedFile) Stat() (os.FileInfo, error) {
	root, err := os.OpenRoot(p.folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	info, err := root.Stat(p.Name)
	return info, regularfile.Explain(filepath.Join(p.folder, p.Name), err)
}
