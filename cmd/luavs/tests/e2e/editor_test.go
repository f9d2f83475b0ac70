//go:build soak

package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/cmd/luavs/cli"
	"luavs/internal/testkit/servertest"
)

// languageServer is the program of LuaLS, which Debian does not have.
const languageServer = "lua-language-server"

// editorFolder makes a folder as `luavs lib --stubs types` leaves it for an editor, and works there.
func editorFolder(t *testing.T, files map[string]string) string {
	t.Helper()
	if _, err := exec.LookPath(languageServer); err != nil {
		t.Fatalf("%v; install it from https://luals.github.io", err)
	}
	dir := t.TempDir()
	for name, text := range files {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	if code := run([]string{"lib", "--stubs", "types"}, io.Discard, t.Output()); code != cli.ExitOK {
		t.Fatalf("luavs lib --stubs types: exit code %d", code)
	}
	return dir
}

// warnings returns all that the language server has to say about the files in a folder: "FILE:LINE: TEXT".
func warnings(t *testing.T, dir string) []string {
	t.Helper()
	report := filepath.Join(t.TempDir(), "report.json")
	out, err := exec.Command(languageServer, "--check="+dir, "--checklevel=Hint", "--check_format=json",
		"--check_out_path="+report, "--logpath="+t.TempDir()).CombinedOutput()
	text, readErr := os.ReadFile(report)
	if readErr != nil {
		t.Fatalf("%v %v: %s", err, readErr, out)
	}
	var found map[string][]struct {
		Message string
		Range   struct{ Start struct{ Line int } }
	}
	if string(text) != "[]" {
		if err := json.Unmarshal(text, &found); err != nil {
			t.Fatal(err)
		}
	}
	var all []string
	for file, mistakes := range found {
		name, err := filepath.Rel(dir, filepath.Clean(strings.TrimPrefix(file, "file://")))
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range mistakes {
			all = append(all, fmt.Sprintf("%s:%d: %s", name, m.Range.Start.Line+1, m.Message))
		}
	}
	slices.Sort(all)
	return all
}

func TestEditorWarnsOfNothingInTheExamples(t *testing.T) {
	files := map[string]string{}
	for _, name := range policiesOf(t, "../../../../examples") {
		text, err := os.ReadFile(filepath.Join("../../../../examples", name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	if all := warnings(t, editorFolder(t, files)); len(all) > 0 {
		t.Errorf("%d warnings:\n%s", len(all), strings.Join(all, "\n"))
	}
}

func policiesOf(t *testing.T, dir string) []string {
	t.Helper()
	var names []string
	err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		if filepath.Ext(path) == ".lua" {
			names = append(names, strings.TrimPrefix(path, dir+"/"))
		}
		return err
	})
	if err != nil || len(names) < 10 {
		t.Fatal(names, err)
	}
	return names
}

// TestEditorFindsMistakes wants a warning for each line that ends with `-- wrong`, and for no other.
func TestEditorFindsMistakes(t *testing.T) {
	policy, err := os.ReadFile("testdata/editor/mistakes.lua")
	if err != nil {
		t.Fatal(err)
	}
	var want, got []string
	for n, line := range strings.Split(string(policy), "\n") {
		if strings.HasSuffix(line, "-- wrong") {
			want = append(want, fmt.Sprintf("%3d: %s", n+1, line))
		}
	}
	lines := strings.Split(string(policy), "\n")
	all := warnings(t, editorFolder(t, map[string]string{"mistakes.lua": string(policy)}))
	for _, warning := range all {
		n, _ := strconv.Atoi(strings.Split(warning, ":")[1])
		got = append(got, fmt.Sprintf("%3d: %s", n, lines[n-1]))
	}
	slices.Sort(got)
	if diff := cmp.Diff(want, slices.Compact(got)); diff != "" {
		t.Errorf("lines with mistakes (-want +got):\n%s\n%s", diff, strings.Join(all, "\n"))
	}
}

// TestEditorHelpsToWrite asks at each mark of the file. A mark is a comment in the line below what it is about:
// `--  ^ hover: TEXT`, with a text that the answer must have.
func TestEditorHelpsToWrite(t *testing.T) {
	policy, err := os.ReadFile("testdata/editor/help.lua")
	if err != nil {
		t.Fatal(err)
	}
	dir := editorFolder(t, map[string]string{"help.lua": string(policy)})
	s := startLanguageServer(t, dir)
	uri := "file://" + dir + "/help.lua"
	s.notify("textDocument/didOpen", map[string]any{"textDocument": map[string]any{
		"uri": uri, "languageId": "lua", "version": 1, "text": string(policy),
	}})
	servertest.Await(t, func() error {
		hover := s.ask("textDocument/hover", at(uri, 1, 0))
		return servertest.Want(!strings.Contains(hover, "Workspace loading"), "%s", hover)
	})
	mark := regexp.MustCompile(`^-- *\^ (\w+): (.*)$`)
	code, asked := 0, 0
	for n, line := range strings.Split(string(policy), "\n") {
		m := mark.FindStringSubmatch(line)
		if m == nil {
			code = n
			continue
		}
		asked++
		answer := s.ask("textDocument/"+m[1], at(uri, code, strings.Index(line, "^")))
		if !strings.Contains(answer, m[2]) {
			t.Errorf("line %d: %s has no %q:\n%.3000s", n+1, m[1], m[2], answer)
		}
		if m[1] == "hover" && strings.Contains(answer, "misspelt") {
			t.Errorf("line %d: a correct name is called misspelt:\n%.3000s", n+1, answer)
		}
	}
	if asked < 8 {
		t.Errorf("%d questions", asked)
	}
}

// at returns a place in a file, counted from 0.
func at(uri string, line, character int) map[string]any {
	return map[string]any{
		"textDocument": map[string]any{"uri": uri},
		"position":     map[string]any{"line": line, "character": character},
	}
}

// A session with a language server, as an editor has it.
type languageSession struct {
	t    *testing.T
	in   io.Writer
	out  *bufio.Reader
	last int // the id of the last request
}

func startLanguageServer(t *testing.T, dir string) *languageSession {
	t.Helper()
	cmd := exec.Command(languageServer, "--logpath="+t.TempDir())
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
	s := &languageSession{t: t, in: in, out: bufio.NewReader(out)}
	s.ask("initialize", map[string]any{
		"processId": os.Getpid(), "rootUri": "file://" + dir, "capabilities": map[string]any{},
		"workspaceFolders": []any{map[string]any{"uri": "file://" + dir, "name": "policies"}},
	})
	s.notify("initialized", map[string]any{})
	return s
}

func (s *languageSession) notify(method string, params any) {
	s.send(map[string]any{"jsonrpc": "2.0", "method": method, "params": params})
}

// ask sends a request and returns the result as JSON.
func (s *languageSession) ask(method string, params any) string {
	s.t.Helper()
	s.last++
	s.send(map[string]any{"jsonrpc": "2.0", "id": s.last, "method": method, "params": params})
	for {
		head, err := textproto.NewReader(s.out).ReadMIMEHeader()
		if err != nil {
			s.t.Fatalf("%s: %v", method, err)
		}
		size, _ := strconv.Atoi(head.Get("Content-Length"))
		body := make([]byte, size)
		if _, err := io.ReadFull(s.out, body); err != nil {
			s.t.Fatalf("%s: %v", method, err)
		}
		var m struct {
			ID     any
			Method string
			Result json.RawMessage
			Error  json.RawMessage
		}
		if err := json.Unmarshal(body, &m); err != nil {
			s.t.Fatal(err)
		}
		switch {
		case m.Method != "" && m.ID != nil: // a question of the server, such as for settings of the editor
			s.send(map[string]any{"jsonrpc": "2.0", "id": m.ID, "result": nil})
		case m.Method == "" && m.ID == float64(s.last):
			return string(m.Result) + string(m.Error)
		}
	}
}

func (s *languageSession) send(message any) {
	text, err := json.Marshal(message)
	if err != nil {
		s.t.Fatal(err)
	}
	if _, err := fmt.Fprintf(s.in, "Content-Length: %d\r\n\r\n%s", len(text), text); err != nil {
		s.t.Fatal(err)
	}
}
