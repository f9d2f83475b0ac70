// Package compat guards what users have built on: its tests fail when a policy, a script or a program of the last
// release would no longer work, or the stored data of any release would not open whole. It holds no code that LuaVS
// runs, and nothing imports it.
//
// testdata/COMMIT has what the daemon of a release has stored, and never changes: where a test fails, fix the code.
// CHANGELOG.md has the version of each commit.
//
// testdata/interfaces has the examples, flags, Go and Lua names, JSON keys and metrics of the last release alone. Edit
// it only for a break from which users gain, in the commit that adds the upgrade step to the changelog. Its scripts are
// written by hand, and a recording names the commands and flags that they lack.
//
// To record a new release, set lastRelease to its commit, and run this there, with etcd installed:
//
//	go test ./cmd/luavs/tests/compat -record
package compat
