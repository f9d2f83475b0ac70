package cli

import (
	"slices"
	"testing"

	"luavs/cmd/luavs/internal/diagnosis"
	"luavs/engine/model"
	"luavs/luaapi"
)

func TestTheDoctorNamesThePassivePortsOfFTPUnderTheProxy(t *testing.T) {
	for src, want := range map[string]bool{
		`virtual_server "10.0.0.1:21" { real_server "192.168.0.1:21" }`:                                          true,
		`virtual_server "10.0.0.1:21" { persistence = "5m", real_server "192.168.0.1:21" }`:                      true,
		`virtual_server "10.0.0.1:2121" { check = check.ftp {}, real_server "192.168.0.1:21" }`:                  true,
		`virtual_server "10.0.0.1:2121" { check = check.ftp { user = "health" }, real_server "192.168.0.1:21" }`: true,
		`virtual_server "10.0.0.1:25" { check = check.smtp {}, real_server "192.168.0.1:25" }`:                   false,
	} {
		policy, err := luaapi.Load(t.Context(), "p.lua", []byte(src), luaapi.Options{})
		if err != nil {
			t.Fatal(err)
		}
		var d directorState
		d.describe([]model.Config{policy.Config()})
		policy.Close(t.Context())

		findings := diagnosis.Examine(diagnosis.Site{Proxied: d.site.Services}, &diagnosis.Facts{})

		got := slices.ContainsFunc(findings, func(f diagnosis.Finding) bool { return f.Name == diagnosis.FTPData })
		if got != want {
			t.Errorf("%s: got the findings %+v, want ftp-data: %v", src, findings, want)
		}
	}
}
