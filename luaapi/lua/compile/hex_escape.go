package compile

import "strconv"

// hexEscape returns the byte of an escape such as \x41 at the beginning of a text.
func hexEscape(text string) (byte, bool) {
	if len(text) < 4 {
		return 0, false
	}
	n, err := strconv.ParseUint(text[2:4], 16, 8)
	return byte(n), err == nil
}
