package runtime_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/files/regularfile"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// data.load reads a file in the policy's directory, and parses it according to the extension of its name.

// printedByPolicy loads a policy, and returns what it printed while it loaded.
func printedByPolicy(t *testing.T, path, src string) string {
	t.Helper()
	var lines []string
	options := policy.Options{Print: func(line string) { lines = append(lines, line) }}

	// The handler is there because a policy must declare something.
	policytest.Load(t, path, src+` on("start", function() end)`, options)
	return strings.Join(lines, "\n")
}

func TestDataLoadParsesEachFormat(t *testing.T) {
	const byteOrderAdminState = "\ufeff"
	tests := []struct{ name, file, content, wantJSON string }{
		{
			name:     "JSON",
			file:     "servers.json",
			content:  `[{"addr": "192.168.0.1:80", "weight": 3, "tags": {"rack": null}}]`,
			wantJSON: `[{"addr":"192.168.0.1:80","tags":{"rack":null},"weight":3}]`,
		},
		{
			name:     "JSON in UTF-16",
			file:     "servers.json",
			content:  "\xff\xfe[\x007\x00]\x00",
			wantJSON: `[7]`,
		},
		{
			// The ID becomes a string, because a Lua number cannot hold it exactly.
			name: "YAML with a merge key and an empty last document",
			file: "servers.yaml",
			content: byteOrderAdminState + "---\r\n" +
				"- &web {weight: 3, tags: []}\r\n" +
				"- {<<: *web, id: 9007199254740993, rack: ~, up: true, load: 0.5}\r\n" +
				"---\r\n",
			wantJSON: `[{"tags":[],"weight":3},` +
				`{"id":"9007199254740993","load":0.5,"rack":null,"tags":[],"up":true,"weight":3}]`,
		},
		{
			// A value with leading zeros stays a string, and an empty value is left out.
			name: "CSV with a comment and quotes",
			file: "servers.csv",
			content: byteOrderAdminState + "addr, weight,site\n" +
				"# the old ones\n" +
				"192.168.0.1:80, 3, 007\n" +
				`"192.168.0.2:80",, "a, b"` + "\n",
			wantJSON: `[{"addr":"192.168.0.1:80","site":"007","weight":3},{"addr":"192.168.0.2:80","site":"a, b"}]`,
		},
		{
			name:     "CSV from Excel, with semicolons and an empty row",
			file:     "servers.csv",
			content:  "a;b\r\n1;x\r\n;\r\n",
			wantJSON: `[{"a":1,"b":"x"}]`,
		},
		{
			name:     "CSV with a name in capitals and empty columns",
			file:     "SERVERS.CSV",
			content:  ",a,b,\r\n,\"1\",x,,\r\n,2,\r\n",
			wantJSON: `[{"a":1,"b":"x"},{"a":2}]`,
		},
		{
			name:     "lines with a comment and white space",
			file:     "servers.txt",
			content:  "# all of them\n192.168.0.1:80\r\n\n  192.168.0.2:80\n",
			wantJSON: `["192.168.0.1:80","192.168.0.2:80"]`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := policytest.BesidePolicy(t, map[string]string{tt.file: tt.content})

			got := printedByPolicy(t, path, fmt.Sprintf(`print(json.encode(data.load %q))`, tt.file))

			if got != tt.wantJSON {
				t.Errorf("got %s, want %s", got, tt.wantJSON)
			}
		})
	}
}

func TestAnErrorNamesTheRowOfACSVFile(t *testing.T) {
	path := policytest.BesidePolicy(t, map[string]string{
		"upper.csv":  "NAME,ADDR,PORT\nweb1,192.168.0.1,80\nweb2,192.168.0.2,80\n",
		"totals.csv": "name,addr,port\nweb1,192.168.0.1,80\n\nTotal,,\n",
	})
	const upper = `line 2 of upper.csv, which has values for "ADDR", "NAME", "PORT")`
	const totals = `line 4 of totals.csv, which has values for "name")`
	tests := []struct{ file, inLoop, afterLoop, wantRow string }{
		{file: "upper.csv", inLoop: `farm[i] = real_server(s.addr .. ":" .. s.port)`, wantRow: upper},
		{file: "upper.csv", inLoop: `farm[i] = real_server(s.addr)`, wantRow: upper},
		{file: "totals.csv", inLoop: `farm[i] = real_server(s.addr .. ":" .. s.port)`, wantRow: totals},
		{file: "totals.csv", inLoop: `farm[i] = real_server(("%s:%d"):format(s.addr, s.port))`, wantRow: totals},
		{file: "totals.csv", inLoop: `pcall(error, s.name)`, afterLoop: `error "unrelated"`},
		{file: "totals.csv", inLoop: `local _ = s.name`, afterLoop: `farm.scheduler = 7`},
	}
	for _, tt := range tests {
		src := fmt.Sprintf("local farm = {} for i, s in ipairs(data.load %q) do %s end %s virtual_server '10.0.0.1:80' (farm)",
			tt.file, tt.inLoop, tt.afterLoop)

		_, err := policy.Load(t.Context(), path, []byte(src), policy.Options{Log: policytest.DiscardLog})

		_, row, _ := strings.Cut(fmt.Sprint(err), "(the current row is ")
		if err == nil || row != tt.wantRow {
			t.Errorf("%s: got %v, want an error with the row %q", src, err, tt.wantRow)
		}
	}
}

func TestDataLoadSaysWhatIsWrong(t *testing.T) {
	path := policytest.BesidePolicy(t, map[string]string{
		"bad.json":  "[\n  1,,\n]",
		"rows.csv":  "a,b\n1,2\n3,4,5\n",
		"short.csv": "a,b\n1,2\n3\n",
		"names.csv": "a,a\n",
		"empty.csv": "# nothing\n",
		"two.yaml":  "a: 1\n---\na: 2",
		"empty.yml": "# nothing",
		"keys.yaml": "a: 1\na: 2",
	})
	tests := []struct{ file, want string }{
		{"bad.json", "data.load: bad.json: "},
		{"rows.csv", `line 3: cannot tell what "5" is`},
		{"short.csv", "record on line 3: wrong number of fields"},
		{"names.csv", `line 1: field 2 has the name "a": each field needs its own name`},
		{"empty.csv", "it is empty: want field names"},
		{"two.yaml", "line 2: a second document begins"},
		{"empty.yml", "it is empty"},
		{"keys.yaml", `line 2: the key "a" is repeated`},
		{"x.toml", "want a name that ends with .json, .yaml, .yml, .csv or .txt"},
		{"none.json", "no such file: " + filepath.Join(filepath.Dir(path), "none.json")},
		{"../other.json", "want the name of a file beside the policy"},
		{"/etc/hosts.txt", "want the name of a file beside the policy"},
	}
	for _, tt := range tests {
		src := fmt.Sprintf("local x = 1\ndata.load(%q)", tt.file)

		_, err := policy.Load(t.Context(), path, []byte(src), policy.Options{Log: policytest.DiscardLog})

		policytest.ExpectContains(t, tt.file, fmt.Sprint(err), "policy.lua:2: data.load: ")
		policytest.ExpectContains(t, tt.file, fmt.Sprint(err), tt.want)
	}
}

// The daemon uses the list to find out whether a policy has changed since it was loaded.
func TestAPolicyListsTheDataFilesThatItHasLoaded(t *testing.T) {
	path := policytest.BesidePolicy(t, map[string]string{"a.txt": "1"})

	policy := policytest.Load(t, path, `local lines = data.load "a.txt" on("start", function() end)`, policy.Options{})

	files := policy.Files()
	if len(files) != 1 {
		t.Fatalf("got the files %v, want one", files)
	}
	if want := filepath.Join(filepath.Dir(path), "a.txt"); files[0].Path() != want {
		t.Errorf("got the file %s, want %s", files[0].Path(), want)
	}
	if files[0].Changed() {
		t.Error("the file is reported as changed, want it unchanged")
	}
}

func TestDataLoadFailsOnceThePolicyHasLoaded(t *testing.T) {
	path := policytest.BesidePolicy(t, map[string]string{"a.txt": "1"})
	var printed string
	options := policy.Options{Print: func(line string) { printed = line }}
	policy := policytest.Load(t, path, `every("1s", function() print(pcall(data.load, "a.txt")) end)`, options)

	policy.Config().Jobs[0].Run(t.Context())

	policytest.ExpectContains(t, "the result of data.load in a job", printed,
		"data.load: works only while the policy loads")
}

func TestDataLoadWorksInAScript(t *testing.T) {
	path := policytest.BesidePolicy(t, map[string]string{"a.txt": "1"})

	err := policy.Exec(t.Context(), path, []byte(`assert(data.load("a.txt")[1] == "1")`), policy.Options{})

	if err != nil {
		t.Errorf("got the error %v, want none", err)
	}
}

// This list would be too long as a table in the source of a policy.
func TestDataLoadReadsALongList(t *testing.T) {
	const count = 30_000
	items := make([]string, count)
	for i := range items {
		items[i] = fmt.Sprintf(`{"addr":"10.1.2.3:80","weight":%d}`, i)
	}
	content := "[" + strings.Join(items, ",") + "]"
	if len(content) > regularfile.MaxFolderFileSize {
		t.Fatalf("the test's file has %d bytes, want at most %d", len(content), regularfile.MaxFolderFileSize)
	}
	path := policytest.BesidePolicy(t, map[string]string{"long.json": content})

	got := printedByPolicy(t, path, `print(#data.load "long.json")`)

	if got != fmt.Sprint(count) {
		t.Errorf("got %s items, want %d", got, count)
	}
}

func TestAQuotedIntegerIsAWeightAndJSONMayHaveAByteOrderMark(t *testing.T) {
	got := printedByPolicy(t, policytest.BesidePolicy(t, nil), `
		local rs = real_server "192.168.0.7:80" (json.decode '\239\187\191{"weight": "3.0"}')
		virtual_server "10.0.0.7:80" { rs }
		print(rs.weight)`)

	if got != "3" {
		t.Errorf("got the weight %s, want 3", got)
	}
}
