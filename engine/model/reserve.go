package model

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"luavs/checks/check"
)

// ErrKeep matches the error of a drain or maintenance that was refused, because it would break a [Reserve].
var ErrKeep = errors.New("refused")

// A Reserve is how many healthy servers a drain or maintenance must leave in rotation. The zero Reserve
// refuses nothing.
type Reserve struct {
	Amount    int
	IsPercent bool // of all servers of the service, whatever their state
}

const allPercent = 100

// ParseReserve reads a number of servers such as "2", or a whole percentage such as "50%".
func ParseReserve(text string) (Reserve, error) {
	if percent, ok := check.ParsePercent(text); ok && percent <= allPercent && percent == math.Trunc(percent) {
		return Reserve{Amount: int(percent), IsPercent: true}, nil
	}
	amount, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return Reserve{}, errors.New(`want a number of servers such as 2, or a percentage from "0%" to "100%"`)
	}
	return Reserve{Amount: int(amount)}, nil
}

// Of returns how many of a service's servers must stay. A percentage is rounded up.
func (r Reserve) Of(servers int) int {
	if r.IsPercent {
		return (servers*r.Amount + allPercent - 1) / allPercent
	}
	return r.Amount
}

// String is the reverse of [ParseReserve].
func (r Reserve) String() string {
	if r.IsPercent {
		return fmt.Sprintf("%d%%", r.Amount)
	}
	return strconv.Itoa(r.Amount)
}
