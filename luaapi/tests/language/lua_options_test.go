package language_test

import (
	"testing"

	"luavs/internal/testkit/policytest"
)

// functionWithOptions defines a Lua function that validates its argument with the global options. In the table that
// options gets, each default value also sets the type of its field, and the first item asks for one function.
const functionWithOptions = `
local function configure(given)
  return options("configure", given, {
    function() end,
    pause = "1m30s", list = {}, mode = { "slow", "fast" }, any = false, n = 1,
  })
end
`

func TestOptionsConvertsValuesAndFillsInDefaults(t *testing.T) {
	tests := map[string]string{
		`configure({ print }).pause`:                    "90",
		`configure({ print, pause = "500ms" }).pause`:   "0.5",
		`configure({ print, pause = 7 }).pause`:         "7",
		`configure({ print })[1] == print`:              "true",
		`configure({ print, list = { 1, 2 } }).list[2]`: "2",
	}
	for expression, want := range tests {
		t.Run(expression, func(t *testing.T) {
			got, err := policytest.ScriptOutput(t, functionWithOptions+"print("+expression+")")

			if err != nil {
				t.Fatal(err)
			}
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestOptionsRejectsValuesOfTheWrongType(t *testing.T) {
	tests := map[string]string{
		`configure { print, pause = "soon" }`: `field "pause": want a duration such as`,
		`configure { print, list = 7 }`:       `field "list": want a table, got a number`,
		`configure { print, print }`:          `want one function without a name in the table`,
		`configure {}`:                        `want one function without a name in the table`,
		`configure { 7 }`:                     `want one function without a name in the table`,
	}
	for call, want := range tests {
		t.Run(call, func(t *testing.T) {
			_, err := policytest.ScriptOutput(t, functionWithOptions+call)

			if err == nil {
				t.Fatalf("got no error, want %q", want)
			}
			policytest.ExpectContains(t, "error", err.Error(), want)
		})
	}
}
