// Package history is the event history. It records what happened, why, and what LuaVS did about it.
//
// It has the last 2,000 entries. What happens to many servers for one reason is one entry, so a switch that fails does
// not push everything else out. The outages of each server in the last week are counted beside the entries. The last
// 500 commands of operators stay, however much else happens.
//
// Any goroutine may use a [Log], and none waits for a disk in it.
package history
