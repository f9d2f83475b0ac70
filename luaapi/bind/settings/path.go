package settings

import (
	"path/filepath"
	"strings"

	"luavs/luaapi/bind/args"
)

// ReadPath reads the absolute path of a file or directory.
func ReadPath(f *args.Fields, name string) string {
	path := f.String(name, "")
	isRelative := f.Has(name) && !filepath.IsAbs(path)
	if isRelative || strings.ContainsRune(path, 0) {
		f.Mistake(name, "want an absolute path, which begins with /, got %q", path)
	}
	return path
}
