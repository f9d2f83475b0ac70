// Package released guards what users have built on: its tests fail when a policy, a script, a program or the stored
// data of a released version would no longer work. It holds no code that LuaVS runs, and nothing imports it.
//
// What a release promises was recorded by its own code in testdata/COMMIT, and never changes: where a test fails, fix
// the code. 45d910f is 0.1.0, c10fd6d is 0.2.0, 5be37a23 is 0.3.0, 391782bf is 0.4.0, 84fc2f16 is 0.5.0, 94792879
// is 0.6.0, 0177c81d is 0.7.0, b05724b2 is 0.8.0, b38bb058 is 0.9.0, 81f1468c is 0.10.0, e24135d8 is 0.11.0,
// 0e2e0fa4 is 0.12.0, 1fb0ce13 is 0.13.0, ca968a27 is 0.14.0, d6ed165d is 0.15.0, 398c6a15 is 0.16.0, and fe09c6a9 is
// 0.17.0. To record a new release, run this at its commit, with etcd installed:
//
//	go test ./cmd/luavs/released -record COMMIT
//
// The Go and Lua names, JSON keys and metrics of all releases are in four files directly in testdata, to which a
// recording appends what is new.
//
// Only testdata/COMMIT/scripts is written by hand. It has the command lines and HTTP requests that the scripts of
// other releases lack; the recording names the commands and flags that are missing.
package released
