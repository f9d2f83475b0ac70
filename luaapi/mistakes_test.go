package luaapi

import (
	"fmt"
	"strings"
	"testing"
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
