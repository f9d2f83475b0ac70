// Package servertest runs real servers for tests, on ports that no other test uses, and has the one
// loop in which tests wait for a condition: [Await].
//
// A server, or the stand-in of [UDP], lives as long as the test that started it and has
// a directory of its own.
//
// [Installed], [AsRoot] and [Slow] state what a test needs. Without it the test is skipped, or fails where
// LUAVS_TEST_ALL is set, as by make test. They return only if the test can run, so their result is always true and
// may be ignored.
package servertest
