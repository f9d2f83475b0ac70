//go:build !race

package vm

// raceSlowdown leaves the budget of a task as it is, because this build has no race detector.
const raceSlowdown = 1
