// Package ldirectord makes a policy from an ldirectord.cf.
//
// The policy does what ldirectord 4.12 does with the file, and each line that it does not use gets a note. section.go
// reads the file, policy.go and servers.go make virtual and real servers of it, and checks.go their checks.
package ldirectord
