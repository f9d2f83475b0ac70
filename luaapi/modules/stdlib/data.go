package stdlib

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/files/textfile"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// The module data reads files while the policy loads. A document for data.follow is downloaded with the options of
// http.get.

// newData returns the module data. It is for lists that are too long for a policy's text,
// because the time to compile a Lua table grows with the square of its length.
func newData(h *host.Host, L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.CreateTable(0, 1), map[string]lua.LGFunction{
		"load": func(L *lua.LState) int { return dataLoad(h, L) },
	})
}

// dataLoad implements data.load(NAME). A failure raises a Lua error, because the policy
// cannot work without its data.
func dataLoad(h *host.Host, L *lua.LState) int {
	name := object.ArgText(L, 1, "data.load")
	if !h.Script && !h.Loading.Load() {
		L.RaiseError("data.load: works only while the policy loads; keep the result in a local variable")
	}
	format := strings.ToLower(path.Ext(name))
	if !slices.Contains(DataFormats, format) {
		L.RaiseError(`data.load: %s: want a name that ends with .json, .yaml, .yml, .csv or .txt, `+
			`as in data.load "servers.json"`, args.Show(L.Get(1)))
	}
	var text []byte
	var err error
	vm.Wait(L, func(context.Context) { text, err = h.Folder.Read(name) })
	if err != nil {
		L.RaiseError("data.load: %v", err)
	}
	if format == ".txt" {
		text = textfile.Decode(text)
		if err := textfile.Check(text); err != nil {
			L.RaiseError("data.load: %s: %v", name, err)
		}
		L.Push(textLines(L, string(text)))
		return 1
	}
	value, err := decodeData(L, name, text)
	if err != nil {
		L.RaiseError("data.load: %s: %v", name, err)
	}
	L.Push(value)
	return 1
}

// decodeData converts the content of a JSON, YAML or CSV file to a Lua value. Other tasks may run meanwhile, because
// creating tables needs no VM lock.
func decodeData(L *lua.LState, name string, content []byte) (lua.LValue, error) {
	codec := codecOf(L)
	table := csvTable{state: L, rows: L.NewTable(), lines: map[*lua.LTable]int{}}
	var value lua.LValue = table.rows
	reader := textfile.Reader{
		JSON: func(text []byte) (err error) {
			value, err = codec.parse(L, string(text), maxJSONItems)
			return err
		},
		YAML: func(document any) error {
			value = codec.luaValue(L, document)
			return nil
		},
		Columns:        fieldNames,
		Record:         table.add,
		RequiresWhole:  true,
		AllowsRawCells: true,
	}
	var err error
	vm.Wait(L, func(context.Context) { err = reader.Read(name, content) })
	vm.Work(L, len(content))
	host.CSVIndexOf(L).Add(host.CSVFile{Name: name, Lines: table.lines})
	return value, err
}

// fieldNames takes the first row of a CSV file for its header.
func fieldNames(cells []string) (names []string, isHeader bool, err error) {
	seen := map[string]bool{}
	for i, name := range cells {
		if name != "" && seen[name] {
			return nil, false, fmt.Errorf("field %d has the name %q: each field needs its own name", i+1, name)
		}
		seen[name] = true
	}
	return cells, true, nil
}

// A csvTable collects the rows of a CSV file in a Lua list.
type csvTable struct {
	state  *lua.LState
	rows   *lua.LTable
	lines  map[*lua.LTable]int
	fields int
}

// add appends a table for a row. A cell in the form of a Lua number becomes a number.
func (t *csvTable) add(line int, names, cells []string) error {
	t.fields += len(cells)
	if t.fields > maxJSONItems {
		return fmt.Errorf("more than %d fields", maxJSONItems)
	}
	row := t.state.CreateTable(0, len(cells))
	for i, cell := range cells {
		if number, isNumber := vm.Number(cell); isNumber {
			row.RawSetString(names[i], number)
		} else {
			row.RawSetString(names[i], lua.LString(cell))
		}
	}
	t.rows.Append(row)
	t.lines[row] = line
	return nil
}

// textLines returns a list of the lines, without surrounding spaces, empty lines and
// comments, which begin with #.
func textLines(L *lua.LState, text string) *lua.LTable {
	lines := L.NewTable()
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			lines.Append(lua.LString(line))
		}
	}
	return lines
}

// DataFormats are the extensions of the files that data.load reads.
var DataFormats = []string{".json", ".yaml", ".yml", ".csv", ".txt"}

// nextPage matches a Link header that points to a further page (RFC 8288).
var nextPage = regexp.MustCompile(`(?i);\s*rel\s*=\s*("[^"]*)?\bnext\b`)

// DecodeJSON returns what json.decode returns for a text.
func DecodeJSON(L *lua.LState, text json.RawMessage) (lua.LValue, error) {
	return codecOf(L).decode(L, string(text))
}

// ReadDownload reads the options of http.get, raises all errors of their table, and returns a function that gets the
// complete document at a URL. The function must not be called concurrently.
//
// A download is a declaration, like a source: it follows its TLS files, and a director can start without them.
func ReadDownload(h *host.Host, f *args.Fields, url string) func(context.Context) ([]byte, error) {
	t := readTransport(h, f, settings.ReadTrust(f))
	secure, err := h.TLS.Client(t.tls)
	settings.NoteSettings(f, err)
	r := requestWithoutClient(f, http.MethodGet, url)
	f.Raise()

	clients := newHTTPClients(h.Mocks)
	return func(ctx context.Context) ([]byte, error) {
		r.client = clients.current(t, secure)
		answer, err := r.do(ctx)
		switch {
		case err != nil:
			return nil, err
		case answer.status != http.StatusOK:
			return nil, fmt.Errorf("the response has status %d", answer.status)
		case slices.ContainsFunc(answer.header["Link"], nextPage.MatchString):
			return nil, errors.New("the response is one of several pages; read them all in a watch function")
		}
		return textfile.Decode(answer.body), nil
	}
}
