package host

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"luavs/luaapi/lua/compile"
)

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
