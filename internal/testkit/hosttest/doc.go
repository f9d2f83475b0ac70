// Package hosttest gives tests the host of a director: the programs of a fresh Debian, systemd, and the shipped unit.
// It also keeps a simulated daemon running, and connects two of them.
//
// Its paths are relative to a package in cmd/luavs/internal.
package hosttest
