// Package tlsclient has the TLS settings of every client in LuaVS, and makes the TLS connections of checks: which
// certificates are accepted, which is shown, and how soon one may expire. It also builds the HTTP transport of Lua
// code, sources and notifiers.
//
// It uses connections and leaves dialling to its callers.
package tlsclient
