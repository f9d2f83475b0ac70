// Package membership determines which servers belong to a virtual server.
//
//	declared in the policy ─┐
//	added by its code ──────┼──▶ List.Resolve ──▶ declarations, each address once
//	listed by its sources ──┘
//
// A source that fails, or whose list is invalid, never removes a server: its last valid list stays. While a new source
// has no list yet, the previous servers stay, see [Sources.Declare]. A server that dies while only an empty list keeps
// it stays down, see [List.Abandon].
//
// Lists and sources belong to the loop of their policy, which alone calls them. A source runs in a goroutine of its
// own, with a timeout.
package membership
