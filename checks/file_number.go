package checks

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"luavs/checks/check"
	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
	"luavs/internal/textfmt"
)

// numberLimit is the size of the largest file with a number, in bytes.
const numberLimit = 128

// checkNumber evaluates a file that contains a number.
func (c File) checkNumber() check.Result {
	n, err := c.readNumber()
	if err != nil {
		return check.FailResult(check.Local, "%s: %s", c.Path, check.PlainError(err))
	}
	pass := check.PassResult("%s says %d", c.Path, n)
	change := n * int64(c.Weight)
	if c.Reverse {
		change = -change
	}
	switch {
	case c.Weight == 0 && n != 0:
		return check.FailResult(check.Verdict, "%s says %d, want 0", c.Path, n)
	case c.Weight == 0:
		return pass
	case change <= math.MinInt32:
		return check.FailResult(check.Verdict, "%s says %d, which changes the weight by %d", c.Path, n, change)
	}
	pass.Advice = check.Advice{Kind: check.AddWeight, Value: int(min(change, math.MaxInt32))}
	return pass
}

// readNumber returns the number on the first line of a file, or 0 if the file is missing.
func (c File) readNumber() (int64, error) {
	text, mayBeShown, err := regularfile.ReadShown(c.Open, c.Path, numberLimit)
	if isMissing(err) {
		return 0, nil
	}
	if err != nil {
		// The caller names the path, which the outer error would repeat.
		return 0, errors.Unwrap(err)
	}
	n, err := parseNumber(string(textfile.Decode(text)))
	if err != nil && !mayBeShown {
		err = errors.New("does not begin with an integer from -2147483648 to 2147483647")
	}
	return n, err
}

func parseNumber(text string) (int64, error) {
	line, _, _ := strings.Cut(text, "\n")
	n, err := strconv.ParseInt(strings.TrimSpace(line), 10, 32)
	if err != nil {
		return 0, fmt.Errorf("holds %s, want an integer from -2147483648 to 2147483647", textfmt.Quote(line))
	}
	return n, nil
}
