package model

// A Repeat says why a director that has stayed master gets the event master again.
type Repeat string

const (
	// RepeatStillMaster makes up for what a handler of unfit or backup may have stopped.
	RepeatStillMaster Repeat = "it is still the master"

	// RepeatPostponed is meant for the handlers that had to wait at [RepeatStillMaster].
	RepeatPostponed Repeat = "it is still the master, and earlier work has ended"
)
