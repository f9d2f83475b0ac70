package model

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"luavs/internal/textfmt"
)

// ErrKeep matches the error of a drain or maintenance that was refused because it would violate a [Reserve].
var ErrKeep = errors.New("refused")

// ErrKeepForNow matches an [ErrKeep] that is due only to servers that have recently become suspect, so that a caller who
// may wait should try again.
var ErrKeepForNow = fmt.Errorf("%w while a server is suspect", ErrKeep)

// A Reserve is how many healthy servers a drain or maintenance must leave in rotation. The zero Reserve refuses
// nothing.
type Reserve struct {
	Amount int

	// IsPercent is true if Amount is a percentage of all servers of the service, whatever their state.
	IsPercent bool
}

const (
	hundredPercent = 100

	// amountBits limits a number of servers to what an int can hold on every platform.
	amountBits = 31
)

// ParseReserve parses a number of servers such as "2", or an integer percentage such as "50%".
func ParseReserve(text string) (Reserve, error) {
	percent, isPercent := textfmt.ParsePercent(text)
	isInteger := percent == math.Trunc(percent)
	if isPercent && isInteger && percent <= hundredPercent {
		return Reserve{Amount: int(percent), IsPercent: true}, nil
	}

	amount, err := strconv.ParseUint(text, 10, amountBits)
	if err != nil {
		return Reserve{}, errors.New(`want a number of servers such as 2, or a percentage from "0%" to "100%"`)
	}
	return Reserve{Amount: int(amount)}, nil
}

// Of returns how many servers must stay in a service that has the given number of them. A percentage is rounded up.
func (r Reserve) Of(servers int) int {
	if r.IsPercent {
		return (servers*r.Amount + hundredPercent - 1) / hundredPercent
	}
	return r.Amount
}

// String returns the reserve in the form that [ParseReserve] accepts.
func (r Reserve) String() string {
	if r.IsPercent {
		return fmt.Sprintf("%d%%", r.Amount)
	}
	return strconv.Itoa(r.Amount)
}
