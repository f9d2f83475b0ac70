// Package host is the part of a policy's state that Lua modules use: permissions, limits and timeouts, positions in the
// policy's text, failures with their cause, and the mocks and hooks of luavs test.
//
// A [Host] belongs to one policy. Modules call [Host.RequireActive] before they wait or change anything, so that a
// loading policy has no effects and a replaced one stops.
package host
