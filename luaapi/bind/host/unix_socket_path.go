package host

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// This file names Unix sockets and connects to them, for the Lua modules tcp and http.

const (
	examplePath = "/run/app.sock"

	// maxPath and maxLinks are the kernel's limits for the bytes of a path and the links in it (path_resolution(7)).
	maxPath  = 4095
	maxLinks = 40
)

// CheckSocketPath returns an error unless a text is an absolute path that could be that of a socket. This excludes abstract
// sockets, which have no file and so no permissions.
func CheckSocketPath(text string) error {
	if path, ok := CutUnixScheme(text); ok {
		return fmt.Errorf("write a Unix socket as its absolute path alone, as in %.200q", path)
	}
	isPath := filepath.IsAbs(text) && len(text) <= maxPath && !strings.ContainsRune(text, 0)
	if !isPath || strings.HasSuffix(text, "/") {
		return fmt.Errorf("want the absolute path of a Unix socket, such as %q, got %.200q", examplePath, text)
	}
	return nil
}

// CutUnixScheme recognises how other programs write a socket: "unix:PATH", "unix://PATH" and HAProxy's "unix@PATH". It
// returns the path to suggest instead. A port of a host with the name unix, as in "unix:80", is no such form.
func CutUnixScheme(text string) (path string, ok bool) {
	hasScheme := strings.HasPrefix(text, "unix:") || strings.HasPrefix(text, "unix@")
	if !hasScheme {
		return "", false
	}
	path = strings.TrimPrefix(text[len("unix:"):], "//")
	if filepath.IsAbs(path) {
		return path, true
	}
	return examplePath, strings.ContainsAny(path, "./@")
}

// SameSocket reports whether two absolute paths now lead to the same place. Nothing needs to exist there, so the result
// is the same while a server is stopped.
func SameSocket(a, b string) bool { return resolve(a) == resolve(b) }

// resolve follows the links in an absolute path. Unlike [filepath.EvalSymlinks], it keeps the parts that it cannot
// examine as they are.
func resolve(path string) string {
	resolved, links := "/", 0
	for path != "" {
		name, rest, _ := strings.Cut(path, "/")
		next := filepath.Join(resolved, name)
		target, err := os.Readlink(next)
		if err != nil || links == maxLinks {
			resolved, path = next, rest
			continue
		}
		links++
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		path = target + "/" + rest
	}
	return resolved
}
