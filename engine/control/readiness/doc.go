// Package readiness says what this director could serve as the master of some VIPs. It goes by checks, sources and the
// data plane, in which directors differ. Drains and policy functions affect all directors alike, and must move no VIP.
//
// It sees each virtual server as a [Service], and changes nothing in it:
//
//	service.go     whether the director could serve one service, or what it lacks
//	tally.go       the health of the director, from all services that count
//	scope.go       which services count for the VIPs of a policy
//	standing.go    the ratings by which directors decide who serves more
//	first_load.go  whether a policy is still missing since the start
//	offer.go       what peers compare, to warn that a failover would lose something
package readiness
