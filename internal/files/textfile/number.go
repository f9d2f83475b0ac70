package textfile

import (
	"strconv"
	"strings"
)

// Integer reads an integer that a file has as text. A spreadsheet may write 3.00 or 3,0. Three zeros are refused,
// because that could be a thousand.
func Integer(text string) (n int, ok bool) {
	withPoint := strings.Replace(strings.TrimSpace(text), ",", ".", 1)
	digits, fraction, _ := strings.Cut(withPoint, ".")
	n, err := strconv.Atoi(digits)
	return n, err == nil && strings.HasPrefix("00", fraction)
}
