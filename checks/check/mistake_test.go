package check_test

import (
	"fmt"
	"strconv"
	"testing"

	"luavs/checks/check"
)

func TestAMistakeNamesItsField(t *testing.T) {
	expect(t, "valid setting", check.MistakeUnless(true, "role", "needs a user"), nil)
	expect(t, "valid value", check.BadValueUnless(true, "port", 1, "want 1 or more"), nil)
	for want, err := range map[string]error{
		"role: needs a user":      check.MistakeUnless(false, "role", "needs a %s", "user"),
		"port 0: want 1 or more":  check.BadValueUnless(false, "port", 0, "want %d or more", 1),
		`host "a\n": want a name`: check.BadValueUnless(false, "host", "a\n", "want a name"),
	} {
		expect(t, "text", fmt.Sprint(err), want)
	}
}

func TestIsVisibleASCII(t *testing.T) {
	for text, want := range map[string]bool{
		"":     true,
		"!~":   true,
		"a b":  false,
		"\n":   false,
		"\x7f": false,
		"é":    false,
	} {
		expect(t, strconv.Quote(text), check.IsVisibleASCII(text), want)
	}
}
