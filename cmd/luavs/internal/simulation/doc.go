// Package simulation tests whole sites in virtual time. It has only tests.
//
// A seed determines a scenario: a site and a list of steps that disturb it. The directors are real daemons with real
// files. Their kernels, the network, the servers, the registry and the receiver of alerts are simulated. Five rules
// judge the directors by what happens in that world. A scenario that violates one is shrunk, and printed as a story.
//
//   - site_test.go draws a site and writes its policy, and steps_test.go has the disturbances.
//   - world_test.go, servers_test.go, registry_test.go and director_test.go are the world.
//   - Each rule has a file rule_NAME_test.go.
//   - faults_test.go lists the faults that the simulator has found, and those that are not fixed yet.
package simulation
