// Package gossip lets a few directors exchange their records directly, without etcd.
//
// A [Node] is a member of a hashicorp/memberlist. That library encrypts all traffic, notices a dead peer, and swaps the
// complete [State] of two directors over one TCP connection. This package only decides when to swap, and [Replaces]
// which of two versions of a record to keep.
//
// Because states are complete, they may be lost, repeated or late. Directors that have swapped them have the same
// records, whatever their clocks say. Only large stored values and offers travel apart, so that commands never
// wait for them.
package gossip
