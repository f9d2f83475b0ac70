// Package cluster lets directors share checks, overrides and jobs through etcd, or only overrides and values with
// their peers.
//
//	monitors ──Cast──▶ votes ────┐                  ┌──▶ votes ──count──▶ Voter: verdicts
//	overrides, store ─▶ Records ─┼─▶ etcd ─▶ watch ─▶ Records: changes
//	leader.run ─────▶ jobs ──────┘                  └──▶ jobs: terms
//
// A [Group] has a copy of all keys below its prefix. Its users read and change the copy, and never wait for etcd. Each
// part says what it wants written; one session writes that, and hands back what has changed.
//
//	directors/NAME        a present director, and its VIPs  on its lease
//	votes/NAME/BUCKET     its votes on 1/256 of the targets on its lease
//	leaders/JOB           the director that runs a job      on its lease
//	drained/NAME/SERVICE/SERVER  it has finished a drain    on its lease
//	orders/SERVICE/NAME   an override: an owner's drain, a weight, an added server
//	values/POLICY/NAME    a value of the module store
//	running/NAME          a director that has not stopped cleanly
//	stopped/NAME          when a director has stopped cleanly
//	witnesses/NAME        its sentinel, which shows whether etcd was restored
//	id                    tells this data from that of a new or emptied etcd
//
// Values are JSON. Other versions read them, so fields may be added but never renamed.
//
// Nothing is written while nothing changes. Clocks need not agree, see [Record]. A director that cannot renew its lease
// stops using votes and leading jobs before etcd gives it up.
//
// With peers in place of etcd, a pair takes the place of the session. It exchanges the same [Records] through package
// gossip. There are no votes and no leaders then, and revisions count only on their own director. Peers also compare
// what they would serve as master; see [Offers].
//
// Data that etcd loses is written again.
//
// One lock, that of the group, guards all state. Exported methods and the goroutines of [Group.Run] take it, and the
// other methods expect it to be held unless they take it themselves.
//
// The package knows neither servers nor policies: a target is a number, a record is a text, and a list of servers is a
// digest.
package cluster
