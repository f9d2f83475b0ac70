package luaapi

import (
	"fmt"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
)

func TestMistakesInALoopAreToldOnce(t *testing.T) {
	_, err := Load(t.Context(), "p.lua", []byte(`for port = 1, 3 do
		virtual_server("10.0.0.1:" .. port) { schedular = "rr", nmae = "a", real_server "192.168.0.1:80" } end`), Options{})
	if strings.Count(fmt.Sprint(err), "unknown field") != 2 {
		t.Error(err)
	}
}

func TestARepeatedErrorIsPrintedOnce(t *testing.T) {
	m := &Mistakes{}
	for line := 1; line <= 203; line++ {
		m.List = append(m.List, Mistake{File: "p.lua", Line: line, Text: "unknown field"})
	}
	m.List = append(m.List, Mistake{File: "p.lua", Line: 204, Text: "no port"}, Mistake{File: "p.lua", Line: 205, Text: "no port"})
	const want = "p.lua:1: unknown field (the same error occurs 202 more times)\np.lua:204: no port\np.lua:205: no port"
	if got := m.Error(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := strings.Count(m.Excerpts(), "unknown field"); got != 1 {
		t.Errorf("the excerpts have it %d times", got)
	}
}

func TestARejectedSettingIsReportedInTheLineOfItsField(t *testing.T) {
	const wantLine = 2
	policies := map[string]string{
		"one_packet": `virtual_server "10.0.0.1:80" {
			one_packet = true }`,
		"persistence_netmask": `virtual_server "10.0.0.1:80" {
			persistence_netmask = "255.255.255.0" }`,
		"lower_threshold": `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { upper_threshold = 1,
			lower_threshold = 2 } }`,
	}
	for field, src := range policies {
		t.Run(field, func(t *testing.T) {
			_, err := Load(t.Context(), "p.lua", []byte(src), Options{})

			mistakes, ok := err.(*Mistakes)
			if !ok {
				t.Fatalf("got the error %v, want a *Mistakes", err)
			}
			if got := mistakes.List[0].Line; got != wantLine {
				t.Errorf("got line %d, want %d: %v", got, wantLine, err)
			}
		})
	}
}

func TestOnWithoutAFunctionSaysThatItGotNone(t *testing.T) {
	_, err := Load(t.Context(), "p.lua", []byte(`on("down")`), Options{})

	want := "p.lua:1: on: want a function as the second argument, got " + args.Show(lua.LNil)
	if got := fmt.Sprint(err); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
