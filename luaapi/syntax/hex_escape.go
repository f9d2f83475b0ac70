package syntax

import (
	"fmt"
	"strconv"
	"strings"
)

// hexEscape returns the byte of an escape such as \x41 at the beginning of a text.
func hexEscape(text string) (byte, bool) {
	if len(text) < 4 {
		return 0, false
	}
	n, err := strconv.ParseUint(text[2:4], 16, 8)
	return byte(n), err == nil
}

// forParser returns a text as gopher-lua's parser needs it: that knows \065, but not \x41 of Lua 5.2 and
// LuaJIT. Both have the same length.
func forParser(text string) *strings.Reader {
	if !strings.Contains(text, `\x`) {
		return strings.NewReader(text)
	}
	changed := []byte(text)
	for _, at := range scanAll(text).hexEscapes {
		if b, ok := hexEscape(text[at:]); ok {
			copy(changed[at:], fmt.Sprintf(`\%03d`, b))
		}
	}
	return strings.NewReader(string(changed))
}
