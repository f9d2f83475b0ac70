package compile

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/internal/testkit/recorded"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/lua/vm"
)

// recordedPrograms is the number of random programs of each family for which the output of the reference is recorded.
const recordedPrograms = 500

var programs = flag.Int("programs", 2000, "how many random programs the extended test compares; 40000 take some minutes")

// A program that is run by either side: what it printed, and "error" as the
// last line if it failed. Messages differ, so they are not compared.
const harness = `
io.output():setvbuf("full")
for i, file in ipairs(arg) do
	for text in io.open(file):read("*a"):gmatch("(.-)%z") do
		local f, why = loadstring(text)
		if not f then print("does not compile: " .. why)
		elseif not raw(f) then print("error") end
		io.write("\0")
	end
end
`

// An interpreter is the command line of a reference implementation.
type interpreter []string

var (
	lua51  = interpreter{"lua5.1"}
	luaJIT = interpreter{"luajit", "-joff"} // Lua 5.1 has no goto.
)

// A family is a kind of random program.
type family struct {
	name      string
	reference interpreter
	generate  func(i int) string
}

var families = []family{
	{"lua51-random-programs", lua51, generate},
	{"lua51-breaks", lua51, func(i int) string { return generateJumps(i, false) }},
	{"luajit-gotos", luaJIT, func(i int) string { return generateJumps(i, true) }},
}

// run returns the output of each program.
func (command interpreter) run(t *testing.T, texts []string) []string {
	t.Helper()
	name, options := command[0], command[1:]
	servertest.Installed(t, name)
	dir := t.TempDir()
	script, data := filepath.Join(dir, "harness.lua"), filepath.Join(dir, "programs")
	if err := os.WriteFile(script, []byte(prelude+more+protectedPrelude+harness), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(data, []byte(strings.Join(texts, "\x00")+"\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), name, append(options, script, data)...).Output()
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	outputs := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
	if len(outputs) != len(texts) {
		t.Fatalf("%s answered %d of %d programs", name, len(outputs), len(texts))
	}
	return outputs
}

// parsedPrelude returns the code that runs before each program. It is parsed only once, because there are thousands.
var parsedPrelude = sync.OnceValues(func() (*Chunk, error) {
	return Parse("prelude.lua", []byte(prelude+more+protectedPrelude))
})

// ours runs one program in a VM.
func ours(t *testing.T, text string) string {
	t.Helper()
	var out strings.Builder
	v := vm.New(vm.Options{LoadBudget: time.Minute, Print: func(line string) { out.WriteString(line + "\n") }})
	defer v.Close(context.Background())

	common, err := parsedPrelude()
	if err != nil {
		t.Fatal(err)
	}
	if err := v.RunMain(t.Context(), common.Proto()); err != nil {
		t.Fatal(err)
	}

	program, err := Parse("program.lua", []byte(text))
	if err != nil {
		return out.String() + "does not compile: " + err.Error() + "\n"
	}
	if err := v.RunMain(t.Context(), program.Proto()); err != nil {
		out.WriteString("error\n")
	}
	return out.String()
}

// TestRandomProgramsDoWhatLua51Does compares the first programs. What differs by
// intent (TestKnownDifferences), the generator keeps out of them, and
//   - gopher-lua shares the constants 0 and -0, and Go's "not a number" has another
//     sign than C's: S hides the sign of both, and nothing is divided by 0;
//   - # of a table with nil inside: either answer is right by the manual;
//   - messages, and how deep functions may call each other.
func TestRandomProgramsDoWhatLua51Does(t *testing.T) {
	servertest.Slow(t)
	for _, f := range families {
		t.Run(f.name, f.compareWithRecording)
	}
}

func (f family) compareWithRecording(t *testing.T) {
	var texts, outputs []string
	for i := range recordedPrograms {
		texts = append(texts, f.generate(i))
		outputs = append(outputs, ours(t, texts[i]))
	}
	ask := func(t *testing.T) []string { return f.reference.run(t, texts) }
	reference := recorded.Program{Name: f.name, Ask: ask}

	reference.Expect(t, outputs, func(i int) string { return texts[i] })
}

func TestExtendedMoreRandomProgramsDoWhatLua51Does(t *testing.T) {
	servertest.Extended(t)
	for _, f := range families {
		t.Run(f.name, f.compareWithReference)
	}
}

func (f family) compareWithReference(t *testing.T) {
	texts := make([]string, *programs)
	for i := range texts {
		texts[i] = f.generate(i)
	}
	want := f.reference.run(t, texts)
	var bad []int
	shortest := ""
	for i, text := range texts {
		if got := ours(t, text); got != want[i] {
			bad = append(bad, i)
			report := fmt.Sprintf("program %d\n%s\n--- reference:\n%s\n--- here:\n%s", i, text, want[i], got)
			if shortest == "" || len(report) < len(shortest) {
				shortest = report
			}
		}
	}
	if len(bad) > 0 {
		t.Errorf("%d of %d programs differ: %v; the shortest is %s", len(bad), len(texts), bad, shortest)
	}
}
