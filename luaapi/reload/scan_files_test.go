package reload

import (
	"os"
	"syscall"
	"testing"
)

func TestFindFilesExpandsDirectories(t *testing.T) {
	f := newFolder(t, nil)
	for _, name := range []string{"b.lua", "a.lua", ".c.lua", "d.lua~", "e.txt", "sub.lua/f.lua"} {
		f.write(name, "x = 1")
	}
	for name, tt := range map[string]struct{ paths, want []string }{
		"a directory stands for its *.lua files": {f.pathsOf("."), f.pathsOf("a.lua", "b.lua")},
		"a file may have any name":               {f.pathsOf("e.txt"), f.pathsOf("e.txt")},
		"each file counts once":                  {[]string{f.dir + "/./a.lua", f.dir}, f.pathsOf("a.lua", "b.lua")},
	} {
		got, failed := findFiles(tt.paths)

		expect(t, name, got, tt.want)
		expect(t, name+": errors", failed, map[string]error{})
	}
}

func TestATestIsKnownByItsNameAndItsText(t *testing.T) {
	const test = `  test("it works", function() end)`
	for _, tt := range []struct {
		name, text string
		isPolicy   bool
	}{
		{"web_test.lua", test, false},
		{"ab_test.lua", service(1, 1), true},
		{"web.lua", test, true},
	} {
		f := newFolder(t, files{tt.name: tt.text})

		expect(t, tt.name+" is a policy", HasPolicies(f.dir), tt.isPolicy)
	}
}

func TestReadRejectsUnusableFiles(t *testing.T) {
	f := newFolder(t, files{"big.lua": ""})
	must(t, os.Truncate(f.path("big.lua"), maxFileSize+1))
	must(t, syscall.Mkfifo(f.path("pipe.lua"), 0o600))
	for path, want := range map[string]string{
		f.path("pipe.lua"): "not a regular file",
		f.dir:              "not a regular file",
		os.DevNull:         "not a regular file",
		f.path("big.lua"):  "larger than 16777216 bytes",
		f.path("none.lua"): "no such file",
		os.DevNull + "/no": "not a directory",
	} {
		_, err := readSource(path, nil)

		expectError(t, err, want)
	}
}
