package sourcelib

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/luaapi/modules/stdlib"
)

func TestAListForATestMustBeValidAndHaveAddresses(t *testing.T) {
	p := load(t, "")
	L := p.VM.State()
	for list, want := range map[string]string{
		`{ { addr = "192.168.0.1", port = 81 } }`: "192.168.0.1:81",
		`{ { "192.168.0.1:80", port = 81 } }`:     "already has one",
		`{ { "192.168.0.1:80", state = "odd" } }`: "state",
		`{ "web.example.org:80" }`:                "resolve no names",
		`{ "192.168.0.1:80", true }`:              "entry 2",
		`"192.168.0.1:80"`:                        "want a list",
	} {
		p.Must(t, "list = "+list)

		members, err := ReadMembers(L, L.GetGlobal("list"))

		if got := fmt.Sprint(members, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q in it", list, got, want)
		}
	}
}

func TestAHoleInAListIsSkipped(t *testing.T) {
	p := load(t, `list = { "192.168.0.1:80", nil, "192.168.0.3:80" }`)
	L := p.VM.State()

	entries, err := readEntries(L, L.GetGlobal("list"))

	if err != nil || len(entries.List) != 2 {
		t.Errorf("got %v and the error %v, want 2 servers", entries.List, err)
	}
}

func TestAnEmptyFieldOfDecodedJSONIsAbsent(t *testing.T) {
	p := load(t, "")
	L := p.VM.State()
	L.SetGlobal("json", stdlib.Modules(p.Env.Host, L, nil)["json"]())
	for _, empty := range []string{"null", `""`} {
		for _, field := range []string{"name", "port", "weight", "state", "tags"} {
			p.Must(t, fmt.Sprintf(`list = json.decode '[{"addr": "192.168.0.1:80", %q: %s}]'`, field, empty))

			members, err := ReadMembers(L, L.GetGlobal("list"))

			if err != nil || len(members) != 1 || members[0].Weight != 1 {
				t.Errorf("%s is %s: got %v and the error %v, want one server of weight 1", field, empty, members, err)
			}
		}
	}
}

func TestSharedTagsCountForEachEntry(t *testing.T) {
	p := load(t, `
		local tags = { string.rep("x", 2^16) }
		list = {}
		for port = 1, 1000 do list[port] = { "192.168.0.1", port = port, tags = tags } end`)
	L := p.VM.State()

	_, err := readEntries(L, L.GetGlobal("list"))

	if !errors.Is(err, model.ErrTooManyTags) {
		t.Errorf("got %v, want %v", err, model.ErrTooManyTags)
	}
}
