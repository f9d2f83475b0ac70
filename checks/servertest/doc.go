// Package servertest runs real servers for tests, on ports that no other test uses, and has the one
// loop in which tests wait for a condition: [Await].
//
// A server, or the stand-in of [UDP], lives as long as the test that started it and has
// a directory of its own. Call [Installed] first for a server that may not be
// installed.
package servertest
