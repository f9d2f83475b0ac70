// Package slowchecks tests one rule: a slow schedule of checks may delay what LuaVS does, but never makes it wrong.
//
// It plays each story of testdata/stories.lua under all pairs of settings, in virtual time. testdata/site.lua knows the
// true state of the servers, and judges every restart, page and change of the rotation by it. The package has only
// tests.
package slowchecks
