// Package simulate plays stories against policies: luavs test, and luavs plan --down.
//
// Each director runs the real daemon. Its kernel, disk and network, the servers and all that a policy calls are simulated,
// and time passes as soon as everything waits for it. Nothing leaves the process.
//
//	suite.go, outage.go     what is played: the tests of a file, or an outage
//	faults.go               luavs test --faults, which plays the stories of package faults
//	observer*.go, recorder.go  what that search learns from a story, and from the policy's own tests
//	tolerance.go, restored.go  what its stories allow and expect
//	*_object.go, expect.go  what a test can say
//	expect_status.go        problems and metrics
//	fixtures.go, stats.go   files, stored values and traffic that a test sets up
//	site.go, director.go    one director or a pair, and what can happen to each
//	process.go, policy_files.go, kernel.go   a director's daemon, files and table
//	pair_network.go, holders.go   how the directors of a pair reach each other, and which gets the clients
//	clients.go              their connections
//	probes.go, track.go, check_code.go   checks and sources that query the world
//	world.go, call.go, answers.go, network.go   servers, and answers to calls
//	redact.go               hides the secrets in those calls
//	timeline.go             what happened
//	virtual_time.go         the clock
//
// Stories run one at a time, because each sets the time zone of the process.
package simulate
