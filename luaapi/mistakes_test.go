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
