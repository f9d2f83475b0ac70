package cli

import (
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

func TestImportsAreVerified(t *testing.T) {
	const service = `virtual_server "10.0.0.1:80" { check = check.exec { "/no/such/check" }, real_server "192.168.0.1:80" }`
	for name, tt := range map[string]struct {
		code, programs string
		accepted       bool
		printed        string
	}{
		"with its flags":    {service, "/no/such", true, "warning: this machine lacks the directory /no/such"},
		"without its flags": {service, "", false, "policy.lua:2: programs are not allowed"},
		"with a hint":       {`virtual_server "10.0.0.1:80" { real_server "127.0.0.1:8080" }`, "", true, "policy.lua: HINT tcp 10.0.0.1:80: clients on other machines"},
		"empty":             {"", "", false, "policy.lua"},
	} {
		var p emit.Policy
		p.Line(tt.code, "")
		if tt.programs != "" {
			p.Needs.Programs(tt.programs)
			p.Needs.User("no-such-user")
		}
		var printed strings.Builder
		err := verifyImport(&p, Env{Err: &printed})
		if (err == nil) != tt.accepted || !strings.Contains(printed.String(), tt.printed) || strings.Contains(printed.String(), "luavs-import-") {
			t.Errorf("%s: got %v, and:\n%s", name, err, &printed)
		}
	}
}
