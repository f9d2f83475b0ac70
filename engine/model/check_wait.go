package model

import (
	"time"

	"luavs/checks/check"
)

// LongWait is the wait after which a healthy server may have closed a check's connection as idle.
const LongWait = time.Second

// IsSpoiled reports whether a run of a check has met a fault of the director after a long wait for its policy. The
// engine discards such a run, and the policy reports one overload instead, so both must use the same test.
func IsSpoiled(cause check.Cause, waited time.Duration) bool {
	return cause == check.Local && waited >= LongWait
}
