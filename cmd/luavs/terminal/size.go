package terminal

import (
	"fmt"
	"os"

	"golang.org/x/term"
)

// SizeVariable names a size such as 80x24, for which commands lay out their output even if it goes to a pipe.
const SizeVariable = "LUAVS_TERMINAL"

// maxSize limits both numbers of [SizeVariable].
const maxSize = 10_000

// Size returns the size of the terminal on standard output, or zeros if there is none. It ignores an invalid
// [SizeVariable].
func Size() (columns, lines int) {
	_, err := fmt.Sscanf(os.Getenv(SizeVariable), "%dx%d", &columns, &lines)
	if err == nil && min(columns, lines) > 0 {
		return min(columns, maxSize), min(lines, maxSize)
	}
	columns, lines, err = term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0, 0
	}
	return columns, lines
}
