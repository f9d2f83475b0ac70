// Package faults chooses and evaluates the scenarios of luavs test --faults. It simulates nothing itself: each scenario
// is the text of a Lua test, which package simulate plays.
//
// The search begins with scenarios that follow from the declarations of the policy. Every call and wait that it then
// sees for the first time leads to more scenarios, in which that call fails or that wait is interrupted. Nothing is
// random, so the same policy always gives the same report.
//
// It does not look for lost replies to GET requests, to actions that the policy never undoes or never retries, or to
// calls that contain a timestamp or depend on traffic or the time of day.
//
//	search.go      the queue of scenarios
//	starts.go      the first scenarios: jobs, windows, and failing servers and sources
//	touched.go     which virtual servers matter to a job
//	variations.go  failing calls, reloads and restarts
//	effects.go     faults that only the comparison of two scenarios shows
//	replies.go     calls that take effect although their reply is lost
//	resume.go      policies that take a resumed server for a failed one
//	drains.go      work that a resume or a failure during its drain does not prevent
//	long_faults.go     long failures and reboots
//	reloads.go     reloads that cut off runs, or take healthy servers out
//	pair.go        what a disturbance of a pair changes, compared with a quiet story, and the cure
//	pair_stories.go, pair_actions.go   its stories, and the calls that count
//	evaluate.go    whether a fault is the policy's, or only the simulation's
//	finding.go, shrink.go   the shortest test for a fault
//	scenario.go    a scenario and its Lua text
//	outcome.go     what playing it has shown
//	mocks.go, literal.go   what the policy's own tests provide
package faults
