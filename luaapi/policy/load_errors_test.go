package policy_test

import (
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/policy"
)

// A Mistake is a configuration error in a policy. Load collects all of them, and returns them as one *Mistakes.

func TestAnErrorInALoopIsReportedOnce(t *testing.T) {
	const policyWithTwoTypos = `
for port = 1, 3 do
  virtual_server("10.0.0.1:" .. port) { schedular = "rr", nmae = "a", real_server "192.168.0.1:80" }
end`

	message := policytest.LoadError(t, policyWithTwoTypos, policy.Options{})

	if got := strings.Count(message, "unknown field"); got != 2 {
		t.Errorf("got %d errors, want 2:\n%s", got, message)
	}
}

func TestAnErrorThatOccursInManyLinesIsPrintedOnce(t *testing.T) {
	mistakes := &policy.LoadErrors{}
	for line := 1; line <= 203; line++ {
		mistakes.List = append(mistakes.List, policy.LoadError{File: "p.lua", Line: line, Text: "unknown field"})
	}
	mistakes.List = append(mistakes.List,
		policy.LoadError{File: "p.lua", Line: 204, Text: "no port"},
		policy.LoadError{File: "p.lua", Line: 205, Text: "no port"},
	)

	const want = `p.lua:1: unknown field (the same error occurs 202 more times)
p.lua:204: no port
p.lua:205: no port`
	if got := mistakes.Error(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := strings.Count(mistakes.Excerpts(), "unknown field"); got != 1 {
		t.Errorf("the excerpts have the error %d times, want once", got)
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
			mistakes := loadMistakes(t, "policy.lua", src, policy.Options{})

			if got := mistakes.List[0].Line; got != wantLine {
				t.Errorf("got line %d, want %d: %v", got, wantLine, mistakes)
			}
		})
	}
}

func TestOnWithoutAFunctionSaysThatItGotNone(t *testing.T) {
	got := policytest.LoadError(t, `on("down")`, policy.Options{})

	want := "policy.lua:1: on: want a function as the second argument, got " + args.Show(lua.LNil)
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
