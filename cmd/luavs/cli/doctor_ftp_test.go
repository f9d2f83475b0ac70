package cli

import (
	"slices"
	"testing"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/config"
	"luavs/luaapi/policy"
)

func TestTheDoctorNamesThePassivePortsOfFTPUnderTheProxy(t *testing.T) {
	for src, want := range map[string]bool{
		`virtual_server "10.0.0.1:21" { real_server "192.168.0.1:21" }`:                                          true,
		`virtual_server "10.0.0.1:21" { persistence = "5m", real_server "192.168.0.1:21" }`:                      true,
		`virtual_server "10.0.0.1:2121" { check = check.ftp {}, real_server "192.168.0.1:21" }`:                  true,
		`virtual_server "10.0.0.1:2121" { check = check.ftp { user = "health" }, real_server "192.168.0.1:21" }`: true,
		`virtual_server "10.0.0.1:25" { check = check.smtp {}, real_server "192.168.0.1:25" }`:                   false,
	} {
		policy, err := policy.Load(t.Context(), "p.lua", []byte(src), policy.Options{})
		if err != nil {
			t.Fatal(err)
		}
		var d directorState
		d.describe([]config.Config{policy.Config()})
		policy.Close(t.Context())

		findings := doctor.Examine(doctor.Site{Proxied: d.site.Services}, &doctor.Facts{})

		got := slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Name == doctor.FTPData })
		if got != want {
			t.Errorf("%s: got the findings %+v, want ftp-data: %v", src, findings, want)
		}
	}
}
