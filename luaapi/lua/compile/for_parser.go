package compile

import (
	"fmt"
	"strings"
)

// forParser returns a text of the same length as gopher-lua's parser needs it. That knows \065, but not \x41 of
// Lua 5.2 and LuaJIT, and it takes every comment that begins with --[= for a long one.
func forParser(text string) *strings.Reader {
	if !strings.Contains(text, `\x`) && !strings.Contains(text, "--[=") {
		return strings.NewReader(text)
	}
	changed, scanned := []byte(text), scanAll(text)
	for _, at := range scanned.hexEscapes {
		if b, ok := hexEscape(text[at:]); ok {
			copy(changed[at:], fmt.Sprintf(`\%03d`, b))
		}
	}
	for _, at := range scanned.falseBrackets {
		changed[at] = ' '
	}
	return strings.NewReader(string(changed))
}
