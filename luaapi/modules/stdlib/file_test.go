package stdlib_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/luatest"
)

// put creates files in a new directory, and returns its path.
func put(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestFile(t *testing.T) {
	dir := put(t, map[string]string{"list": "one\r\ntwo\n\nthree", "empty": "", "big": strings.Repeat("x", 1<<20+1)})
	for name, target := range map[string]string{"link": "list", "out": "/etc/passwd", "up": "../../../../../../etc/passwd"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	luatest.Run(t, func(b *luatest.Bench) { b.Set("dir", dir+"/") }, []luatest.Case{
		{Name: "read", Script: `print(#file.read(dir .. "list"), file.read(dir .. "link") == file.read(dir .. "list"), #file.read(dir .. "empty"))`, Want: "15\ttrue\t0"},
		{Name: "lines", Script: `print(table.concat(file.lines(dir .. "list"), "|"), #file.lines(dir .. "empty"))`, Want: "one|two||three\t0"},
		{Name: "exists", Script: `print(file.exists(dir .. "list"), file.exists(dir .. "none"), file.exists(dir))`, Want: "true\tfalse\ttrue"},
		{Name: "info", Script: `local i = file.info(dir .. "list") print(i.size, i.folder, math.abs(os.time() - i.modified) < 60, file.info(dir).folder)`, Want: "15\tfalse\ttrue\ttrue"},
		{Name: "what is not there", Script: `print(file.read(dir .. "none")) print((file.info(dir .. "none")))`, Want: "nil\tno such file: " + dir + "/none\nnil"},
		{Name: "too large", Script: `print(file.read(dir .. "big")) print(#file.read(dir .. "big", { max = 2e6 }))`, Want: "nil\t" + dir + "/big is larger than max, which is 1048576 bytes\tlocal\n1048577"},
		{Name: "no plain file", Script: `print(file.read(dir .. "pipe")) print(file.read(dir))`, Want: "nil\t" + dir + "/pipe: not a regular file\tlocal\nnil\t" + dir + ": not a regular file\tlocal"},
		{Name: "a link that leads out", Script: `for _, name in ipairs { "out", "up" } do local text, why = file.read(dir .. name) print(text, why:match("escapes"), (file.exists(dir .. name))) end`,
			Want: "nil\tescapes\tnil\nnil\tescapes\tnil"},
		{Name: "a path that leads out", Script: `file.read(dir .. "../../../etc/passwd")`, Err: "is not in " + os.TempDir()},
		{Name: "misuse", Script: `file.read(dir, { mx = 1 })`, Err: `did you mean "max"?`},
	})
}

func TestFileYAMLReadsJSONThatTheYAMLParserRejects(t *testing.T) {
	dir := put(t, map[string]string{"slash": `{"url": "http:\/\/a"}`, "pair": `["\ud83d\ude00"]`, "neither": `{"a": "\q"}`})
	luatest.Run(t, func(b *luatest.Bench) { b.Set("dir", dir+"/") }, []luatest.Case{
		{Name: "an escaped slash", Script: `print(assert(file.yaml(dir .. "slash")).url)`, Want: "http://a"},
		{Name: "a surrogate pair", Script: `print(assert(file.yaml(dir .. "pair"))[1])`, Want: "\U0001F600"},
		{Name: "neither format", Script: `assert(file.yaml(dir .. "neither"))`, Err: "not valid YAML"},
	})
}

// The cause "local" keeps a health check from blaming the server. A missing file has none, because it may be a switch.
func TestAFileThatCannotBeReadIsAFaultOfTheDirector(t *testing.T) {
	dir := put(t, map[string]string{"invalid": "a: [", "empty": ""})
	if err := os.Symlink("loop", filepath.Join(dir, "loop")); err != nil { // not even root can read it
		t.Fatal(err)
	}
	causes := func(name string) string {
		return `for _, f in ipairs { file.read, file.lines, file.yaml, file.info, file.exists } do
			local _, _, cause = f(dir .. "` + name + `")
			print(cause or "-")
		end`
	}
	luatest.Run(t, func(b *luatest.Bench) { b.Set("dir", dir+"/") }, []luatest.Case{
		{Name: "unreadable", Script: causes("loop"), Want: "local\nlocal\nlocal\nlocal\nlocal"},
		{Name: "invalid", Script: causes("invalid"), Want: "-\n-\nlocal\n-\n-"},
		{Name: "empty", Script: causes("empty"), Want: "-\n-\nlocal\n-\n-"},
		{Name: "missing", Script: causes("none"), Want: "-\n-\n-\n-\n-"},
		{Name: "in a missing directory", Script: causes("none/none"), Want: "-\n-\n-\n-\n-"},
	})
}

func TestTheLinesOfAFileAreBounded(t *testing.T) {
	path := filepath.Join(put(t, map[string]string{"p": strings.Repeat("\n", 1<<18+1), "q": strings.Repeat("\n", 1<<18)}), "p")
	b := luatest.New(t)
	b.Set("path", path)
	if got := b.Must(t, `print(file.lines(path)) print(#file.lines((path:gsub("p$", "q"))))`); got != "nil\t"+path+" has more than 262144 lines\tlocal\n262144" {
		t.Errorf("printed %q", got)
	}
}
