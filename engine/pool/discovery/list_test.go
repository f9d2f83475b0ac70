package discovery

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"luavs/engine/model"
)

var texts = []struct{ name, json, want string }{
	{"addresses", `["192.168.0.1:80", "[2001:db8::1]:81"]`, "192.168.0.1:80*1 [2001:db8::1]:81*1"},
	{"an address without a port", `["192.168.0.1", "2001:db8::1"]`, "192.168.0.1:0*1 [2001:db8::1]:0*1"},
	{
		"objects",
		`[{"addr": "192.168.0.1:80"}, {"addr": "192.168.0.2", "port": 81, "weight": 3, "name": "web2"}]`,
		"192.168.0.1:80*1 192.168.0.2:81*3(web2)",
	},
	{"an object around the list", `{"servers": ["192.168.0.1:80"]}`, "192.168.0.1:80*1"},
	{"no servers", `[]`, ""},
	{"a mapped address", `["::ffff:192.168.0.1"]`, "192.168.0.1:0*1"},
	{"weight 0", `[{"addr": "192.168.0.1:80", "weight": 0}]`, "192.168.0.1:80*0"},

	{"not a list", `"192.168.0.1:80"`, `! want a list of servers such as`},
	{"another object", `{"nodes": []}`, `! or an object with it as its one field "servers"`},
	{"an object with more", `{"servers": [], "more": 1}`, `! its one field "servers"`},
	{
		"host names",
		`["web1:80", {"addr": "web2.example.", "port": 81}, "3.example"]`,
		"web1:80*1 web2.example.:81*1 3.example:0*1",
	},
	{"a mistyped address", `["192.168.0.1:80", "192.168.0.300:80"]`, `! entry 2: want an address such as`},
	{"a URL", `["http://web1/"]`, `! entry 1: want an address such as`},
	{
		"tags and a state",
		`[{"addr": "::1", "tags": {"zone": "a", "tier": 1, "none": null}, "state": "drain"}]`,
		`[::1]:0*1/drain{"tier":1,"zone":"a"}`,
	},
	{"a list of tags", `[{"addr": "::1", "tags": ["canary"], "state": "active"}]`, `[::1]:0*1{"canary":true}`},
	{
		"nested tags",
		`[{"addr": "::1", "tags": {"a": []}}]`,
		`! field tags: "a": want a string, a number or a boolean, got a list`,
	},
	{
		"long tags",
		`[{"addr": "::1", "tags": ["` + strings.Repeat("x", 5000) + `"]}]`,
		`[::1]:0*1{"` + strings.Repeat("x", 5000) + `":true}`,
	},
	{
		"an unknown state",
		`[{"addr": "::1", "state": "off"}]`,
		`! field state: want "active", "drain" or "maintenance", got "off"`,
	},
	{
		"target groups",
		`[{"targets": ["::1", "web1:80"], "labels": {"zone": "a", "__meta_x": "y"}}, {"targets": null}]`,
		`[::1]:0*1{"zone":"a"} web1:80*1{"zone":"a"}`,
	},
	{"an address with a zone", `["fe80::1%eth0"]`, `! entry 1: want an address`},
	{"a number", `[7]`, `! entry 1: want "192.168.0.1:80" or {"addr": "192.168.0.1:80"}, got 7`},
	{"a null", `[null]`, `! entry 1: want "192.168.0.1:80"`},
	{
		"a misspelt field",
		`[{"addr": "192.168.0.1:80", "wieght": 1}]`,
		`! entry 1: unknown field "wieght"; there are addr, port, weight, name, tags and state`,
	},
	{"no address", `[{"weight": 1}]`, `! entry 1: want a field addr`},
	{
		"an invalid weight",
		`[{"addr": "192.168.0.1:80", "weight": 1.5}]`,
		`! entry 1: field weight: want an integer from 0 to 2147483647, got 1.5`,
	},
	{"a weight in quotes", `[{"addr": "192.168.0.1:80", "weight": "3"}]`, "192.168.0.1:80*3"},
	{"a port in quotes", `[{"addr": "192.168.0.1", "port": "8080"}]`, "192.168.0.1:8080*1"},
	{"empty fields", `[{"addr": "192.168.0.1", "port": "", "name": null}]`, "192.168.0.1:0*1"},
	{"a byte order mark", "\ufeff[\"192.168.0.1:80\"]", "192.168.0.1:80*1"},
	{"UTF-16", "\xff\xfe[\x00\"\x00:\x00:\x001\x00\"\x00]\x00", "[::1]:0*1"},
	{"Latin-1", "[\n{\"addr\": \"::1\", \"name\": \"K\xf6ln\"}]", "! line 2 is not UTF-8, but perhaps Latin-1"},
	{
		"a word for a weight",
		`[{"addr": "192.168.0.1:80", "weight": "high"}]`,
		`! entry 1: field weight: want an integer`,
	},
	{
		"two ports",
		`[{"addr": "192.168.0.1:80", "port": 81}]`,
		`! entry 1: field port: want a port from 1 to 65535 of an address that has none, got 81`,
	},
	{"the largest numbers", `[{"addr": "::1", "port": 65535, "weight": 2147483647}]`, "[::1]:65535*2147483647"},
	{"a negative weight", `[{"addr": "::1", "weight": -1}]`, "! field weight: want an integer"},
	{"a huge weight", `[{"addr": "::1", "weight": 1.0e+30}]`, "! field weight: want an integer"},
	{"a number for a state", `[{"addr": "::1", "state": 1}]`, "! field state: want a string, got 1"},
	{"a number for tags", `[{"addr": "::1", "tags": 1}]`, "! field tags: want values by name"},
	{"an object among tags", `[{"addr": "::1", "tags": [{}]}]`, "! want names in a list, got an object"},
	{"a list for labels", `[{"targets": [], "labels": []}]`, "! field labels: want an object"},
	{"nested labels", `[{"targets": [], "labels": {"a": []}}]`, `! field labels: "a": want a string`},
	{"a string for targets", `[{"targets": "::1"}]`, "! field targets: want a list"},
	{"a large port", `[{"addr": "192.168.0.1", "port": 65536}]`, `! entry 1: field port`},
	{"an invalid name", `[{"addr": "192.168.0.1:80", "name": 3}]`, `! entry 1: field name: want a string, got 3`},
	{"no text", ``, `! it is empty; write [] for an empty list`},
}

func TestJSONAndYAML(t *testing.T) {
	for _, tt := range texts {
		for kind, parse := range map[string]func([]byte) ([]Entry, error){"JSON": parseJSON, "YAML": parseYAML} {
			t.Run(tt.name+" in "+kind, func(t *testing.T) { expect(t, parse, tt.json, tt.want) })
		}
	}
}

// strictly returns a function that reads a text as a hand-written file is read, but resolves no names.
func strictly(extension string) func([]byte) ([]Entry, error) {
	return func(text []byte) ([]Entry, error) {
		var r listReader
		err := r.read(extension, text)
		if err != nil || r.Strict() != nil {
			return nil, cmp.Or(r.Strict(), err)
		}
		return r.List, nil
	}
}

var (
	parseJSON = strictly(".json")
	parseYAML = strictly(".yaml")
	parseCSV  = strictly(".csv")
)

// expect parses a text, and compares the entries with want.
func expect(t *testing.T, parse func([]byte) ([]Entry, error), text, want string) {
	t.Helper()
	entries, err := parse([]byte(text))
	var got []string
	for _, e := range entries {
		hostAndPort := fmt.Sprint(e.Host, ":", e.Addr.Port())
		got = append(got, strings.Replace(brief([]model.DynamicServer{e.DynamicServer}), "invalid AddrPort", hostAndPort, 1))
	}
	compare(t, strings.Join(got, " "), err, want)
}

func TestTextsOfOneFormat(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"half a list", `["192.168.0.1:80", `, "! not valid JSON"},
		{"two lists", `[] []`, "! line 1, column 4: invalid character '[' after top-level value"},
		{"a comma at the end", `["192.168.0.1:80",]`, "! not valid JSON"},
		{"a repeated name", "[{},\n{\"addr\": \"::1\",\n\"addr\": \"::2\"}]", `! line 3: the name "addr" is repeated in one object; remove`},
		{"a repeated list", `{"servers": [], "servers": ["::1"]}`, `! line 1: the name "servers" is repeated`},
		{"an escaped repeat", `[{"addr": "::1", "tags": {"a": 1, "\u0061": 2}}]`, `! the name "a" is repeated`},
		{"a name in several objects", `[{"tags": {"addr": "}"}, "addr": "::1"}, {"addr": "::2"}]`, `[::1]:0*1{"addr":"}"} [::2]:0*1`},
		{"tabs", "[\n\t\"192.168.0.1:80\"\n]", "192.168.0.1:80*1"},
	} {
		t.Run("JSON: "+tt.name, func(t *testing.T) { expect(t, parseJSON, tt.text, tt.want) })
	}
	for _, tt := range []struct{ name, text, want string }{
		{
			"a block",
			"# web\n- 192.168.0.1:80\n- addr: 192.168.0.2\n  weight: 3\n  name: web2\n",
			"192.168.0.1:80*1 192.168.0.2:0*3(web2)",
		},
		{"an object around a block", "servers:\n- 192.168.0.1:80\n", "192.168.0.1:80*1"},
		{"a number to the base 60", "- 1:80\n", "! entry 1: want "},
		{"a field twice", "- {addr: 192.168.0.1, addr: 192.168.0.2}\n", "! not valid YAML"},
		{"an empty first document", "---\n---\n- 192.168.0.1:80\n", "192.168.0.1:80*1"},
		{"a second document", "- 192.168.0.1:80\n---\n- 192.168.0.2:80\n", "! line 2: a second document"},
		{"a comment alone", "# nothing yet\n", "! empty"},
		{
			"entries without dashes",
			strings.Repeat("addr: 192.168.0.1\nport: 80\n", 100),
			`! not valid YAML: line 3: the key "addr" is repeated`,
		},
		{"invalid YAML", "servers: [\n", "! not valid YAML"},
		{"aliases that multiply", "a: &a [1,1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a]\n" +
			"c: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b]\nservers: *c\n", "! its one field"},
	} {
		t.Run("YAML: "+tt.name, func(t *testing.T) { expect(t, parseYAML, tt.text, tt.want) })
	}
}

func TestListSize(t *testing.T) {
	for size, want := range map[int]string{maxSize: "2097152", maxSize + 1: "! larger than 2097152 bytes"} {
		text, err := readLimited(bytes.NewReader(make([]byte, size)))

		compare(t, strconv.Itoa(len(text)), err, want)
	}
}

func FuzzLists(f *testing.F) {
	for _, tt := range texts {
		f.Add([]byte(tt.json))
	}
	f.Add([]byte("- 192.168.0.1:80\n- addr: 192.168.0.2\n  weight: 3\n"))
	f.Add([]byte("IP;Port\n192.168.0.1;80\n"))
	f.Add([]byte("web1,192.168.0.1,80,3\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, parse := range []func([]byte) ([]Entry, error){parseJSON, parseYAML, parseCSV} {
			members, err := parse(text)
			for _, m := range members {
				hasAddrOrHost := m.Addr.Addr().IsValid() != (m.Host != "")
				isValid := hasAddrOrHost && m.Weight >= 0 && !m.Addr.Addr().Is4In6()
				if err != nil || !isValid {
					t.Errorf("got %+v and the error %v, want a valid entry and no error", m, err)
				}
			}
		}
	})
}

func TestTheLongestListFitsInYAML(t *testing.T) {
	text := strings.Repeat("- {addr: 192.168.0.1, port: 80, weight: 1, name: web-1}\n", model.MaxMembers)

	entries, err := parseYAML([]byte(text))

	compare(t, strconv.Itoa(len(entries)), err, strconv.Itoa(model.MaxMembers))
}
