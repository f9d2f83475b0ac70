package checklib

import (
	"math"
	"os"
	"strconv"
	"strings"

	"luavs/checks"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readFile reads check.file {...}. Results show the content of files that open opens.
func readFile(f *args.Fields, open func(path string) (*os.File, error)) Probe {
	file := checks.File{
		Path:    settings.ReadPath(f, "path"),
		Folder:  settings.ReadPath(f, "folder"),
		Names:   f.Strings("names"),
		Want:    checks.FileWant(f.Enum("want", "", "absent", "present", "number")),
		Weight:  f.Int("weight", 1, -math.MaxInt32, math.MaxInt32),
		Reverse: f.Bool("reverse", false),
		Open:    open,
	}
	validateFileCheck(f, file)
	return file
}

// validateFileCheck notes fields that contradict each other.
func validateFileCheck(f *args.Fields, file checks.File) {
	number := file.Want == checks.FileNumber
	if !f.Has("want") {
		f.Mistake("want", `is missing: "absent" (it fails while the file is there), "present" or "number"`)
	}
	if f.Has("path") == f.Has("folder") {
		f.Mistake("", `want either path, one file for all servers, or folder, a directory with a file for each`)
	}
	if number && f.Has("folder") {
		f.Mistake("folder", `does not work with want = "number"; use path`)
	}
	if f.Has("names") && !f.Has("folder") {
		f.Mistake("names", "needs the field folder")
	}
	for i, name := range file.Names {
		if name == "" || strings.ContainsAny(name, "/\x00") {
			f.Mistake("names", "%s is not a file name: item %s", strconv.Quote(name), strconv.Itoa(i+1))
		}
	}
	for _, name := range []string{"weight", "reverse"} {
		if f.Has(name) && !number {
			f.Mistake(name, `is for want = "number"`)
		}
	}
}
