// Package simulate plays stories against policies: luavs test, and luavs plan --down.
//
// The engine, the VM and the policy are the real ones. The kernel, the servers and all that a policy calls are
// simulated, and time passes as soon as everything waits for it. Nothing leaves the process.
//
//	suite.go, outage.go     what is played: the tests of a file, or an outage
//	faults.go               luavs test --faults, which plays the stories of package faults
//	observer.go, recorder.go   what that search learns from a story, and from the policy's own tests
//	tolerance.go, restored.go  what its stories allow and expect
//	test_object.go, server_object.go, expect.go    what a test can say
//	run_job.go, expect_status.go   jobs, problems and metrics
//	fixtures.go, stats.go   files, stored values and traffic that a test sets up
//	daemon.go, kernel*.go   the engine with its policies, and the table
//	watchers.go             sources that push their lists
//	probes.go               checks and sources that ask the world
//	world.go, call.go, network.go   servers, and answers to calls
//	timeline.go             what happened
//	virtual_time.go         the clock
//
// Stories run one at a time, because each sets the time zone of the process. Package reload cannot be used in them,
// because what waits for a socket, a pipe or a change of a file stops the clock.
package simulate
