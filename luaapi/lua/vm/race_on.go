//go:build race

package vm

// raceSlowdown is about how many times as much CPU time Lua takes under the race detector. The budget of a task allows
// for it, so that a test does not fail by chance on code that is well within its budget in a normal build.
const raceSlowdown = 10
