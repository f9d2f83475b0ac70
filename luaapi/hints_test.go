package luaapi

import (
	"regexp"
	"strings"
	"testing"
)

const sharedChecks = `
-- lib.lua --
return { web = check.http {}, more = { db = check.tcp {} } }
-- forgetful.lua --
local forgotten = check.tcp {}
`

func TestHintsAtTraps(t *testing.T) {
	inFolder(t, sharedChecks)
	const lib, web = "local lib = require 'lib'\n", `virtual_server "10.0.0.1:80" `
	const both = `^line 2: the cron .* every Wednesday, about 124 days a year; .* "wed#1"[^\n]*$`
	const typo = `^line 2: lib.wbe is nil, so this health check is missing \(did you mean "web"\?\)$`
	for src, want := range map[string]string{
		web + `{ check = lib.web, real_server "192.168.0.1:80" {} }`:                                  `^$`,
		web + `{ check = lib.check }`:                                                                 `^$`,
		web + `{ real_server "192.168.0.1:80" { check = lib.web }, real_server "192.168.0.2:80" {} }`: `^$`,
		web + `{ check = lib.wbe }`:                                                                   typo,
		web + `{ check = { lib.more.db, lib.wbe } }`:                                                  typo,
		web + `{ check = check.any { lib.more.db, lib.wbe } }`:                                        typo,
		web + `{ check = lib.web, real_server "192.168.0.1:80" { check = lib.wbe } }`:                 typo,
		`monitor "m" { check = lib.wbe, real_server "192.168.0.1:80" { check = lib.web } }`:           typo,
		`cron("0 19 1-7 * wed", print)`:                                                               both,
		`window { cron = "0 19 1-7 * wed", duration = "1h" }`:                                         both,
		web + `{ check = check.tcp { cron = "0 19 1-7 * wed" } }`:                                     both,
		`cron("0 19 * * wed#1", print) cron("0 19 1-7 * *", print) cron("@weekly", print)`:            `^$`,
	} {
		if got := strings.Join(load(t, "p.lua", lib+src, Options{}).Hints(), "\n"); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s\ngot %q, want %s", src, got, want)
		}
	}
}

func TestACheckThatAModuleDoesNotExportMustBeUsed(t *testing.T) {
	inFolder(t, sharedChecks)
	_, err := Load(t.Context(), "p.lua", []byte(`require "forgetful" every("1h", print)`), Options{})
	if err == nil || !strings.Contains(err.Error(), "forgetful.lua:1: check.tcp is not used") {
		t.Errorf("got %v", err)
	}
}
