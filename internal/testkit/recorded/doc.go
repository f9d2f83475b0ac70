// Package recorded lets a test run against the recorded answers of a real program, so that it needs only Go.
//
// A [Server] or a [Program] runs its test twice: the subtest "recorded" uses a file in testdata/recorded, and the
// subtest "real", which only make test-all runs, uses the program itself. With the flag -update, the test writes that
// file anew from the program's answers.
package recorded
