// Luavs manages Linux Virtual Server (IPVS) with policies written in Lua.
//
// The commands are in package cli, and the process behind luavs run is in package daemon. Exit codes: 0 success, 1
// failure or errors in a policy, 2 wrong usage.
package main
