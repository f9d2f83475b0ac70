package model

import (
	"time"

	"luavs/internal/feed"
)

// HoldDown keeps a flapping server down, each time for longer. The zero HoldDown never does.
type HoldDown struct {
	Base   time.Duration // when it goes down for the second time; doubled for each further one
	Max    time.Duration // the longest hold-down; Base or more
	Forget time.Duration // each time of this length that it is up lowers its flap score by one; above zero
}

// Flaps returns the flap score of a server that goes down after it was up for some time: one more than
// before, less one for each Forget of that time.
func (d HoldDown) Flaps(before int, up time.Duration) int {
	return max(0, before-int(up/d.Forget)) + 1
}

// Hold returns how long a server with a flap score is held down. The first time it is not.
func (d HoldDown) Hold(flaps int) time.Duration {
	return feed.Backoff{First: d.Base, Max: d.Max}.Delay(flaps - 1)
}
