// Package host is the part of a policy's state that Lua modules use: permissions,
// limits, positions in the policy's text, and failures with their cause.
//
// A [Host] belongs to one policy. Modules call [Host.RequireActive] before they wait or
// change anything, so that a loading policy has no effects and a replaced one stops.
//
// It must not import luaapi, or the packages of modules.
package host
