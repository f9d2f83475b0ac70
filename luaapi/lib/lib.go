// Package lib holds the library, which is the part of LuaVS that is written in Lua: policy functions, protocol checks,
// sources, remedies and rolls. Each file has a dotted name that follows from its path: check/smtp.lua is check.smtp.
package lib

import (
	"embed"
	"io/fs"
	"slices"
	"strings"
)

//go:embed *.lua */*.lua
var files embed.FS

func pathOf(name string) string { return strings.ReplaceAll(name, ".", "/") + ".lua" }

// Names returns the sorted names of the files, such as "check.smtp" and "policy.standard".
func Names() []string {
	var names []string
	// The files are embedded in the program, so the walk cannot fail, and it is cheap enough to repeat.
	fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			name := strings.TrimSuffix(file, ".lua")
			names = append(names, strings.ReplaceAll(name, "/", "."))
		}
		return err
	})
	slices.Sort(names)
	return names
}

// Has reports whether the library has a file with a dotted name. A name with slashes never matches.
func Has(name string) bool {
	_, err := fs.Stat(files, pathOf(name))
	return err == nil && !strings.ContainsAny(name, "/\\")
}

// Read returns the source of a file that the library has.
func Read(name string) ([]byte, error) { return files.ReadFile(pathOf(name)) }
