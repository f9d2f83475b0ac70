// Package settings reads fields that several Lua functions have in common: addresses, routes, schedules, TLS, and the
// settings of IPVS services and destinations.
//
// Readers record each mistake in the [args.Fields] that they read, and return a usable value anyway, so that a user
// sees all mistakes at once.
package settings
