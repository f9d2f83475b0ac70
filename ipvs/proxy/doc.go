// Package proxy forwards TCP and UDP in this process, for machines without IPVS.
//
// A [Proxy] has the table and the methods of an [ipvs.Memory]. For each service it listens, and forwards every client
// to the destination that the scheduler selects. It refuses what a process cannot do, such as direct routing, with the
// reason: see [Proxy.Unsupported].
//
// Each processor, up to four, has a worker: a goroutine with an epoll loop that owns its connections, so they need no
// locks. Workers share the services and the counts of their destinations.
package proxy
