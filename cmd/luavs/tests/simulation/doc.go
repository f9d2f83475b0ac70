// Package simulation tests whole sites in virtual time. It has only tests.
//
// A seed determines a scenario: a site and a list of steps that disturb it. The directors are real daemons with real
// files. Their kernels, the network, the servers, the registry and the receiver of alerts are simulated. Five rules
// judge the directors by what happens in that world. A scenario that violates one is shrunk, and printed as a story.
//
//   - site_test.go draws a site and writes its policy, from the parts in settings_test.go and policies_test.go.
//   - steps_test.go, commands_test.go and complications_test.go have the single disturbances. episodes_test.go has
//     sequences of them, and mishaps_test.go has lasting faults.
//   - world_test.go, servers_test.go, registry_test.go, director_test.go and kernel_test.go are the world.
//   - Each rule has a file rule_NAME_test.go, and passages_test.go applies them to servers that leave and return.
//   - exceptions_test.go lists where the rules do not apply, and the violations that are not fixed yet.
//   - schedules_test.go plays fixed stories on several directors whose checks are slow.
//   - reach_test.go counts what the fixed seeds reach.
//   - faults_test.go lists the faults that the simulator has found, and that are fixed.
package simulation
