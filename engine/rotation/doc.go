// Package rotation determines which servers of a virtual server get clients, at which weight, and why.
//
// The user's policy makes a decision: the list of destinations that it wants in the IPVS table. Before that list
// reaches the kernel it passes a fixed sequence of rules, which may override it. The engine's loop runs each [Stage]
// of rules when it is due, luavs plan runs all of them with [ApplyAll], and luavs why uses [Explainer] to show which
// rule has overridden the policy. [Notes.Reasons] passes that on to the status of each server. To add a rule, add a
// row to the table in rules.go.
//
// A rule reads a [Service] and returns a modified copy of a [Rotation]. It has no side effects: the loop acts on the
// result, and owns timers, drains, logging and the kernel.
//
// [Doubts] is the exception. It comes before the decision, and sets the health of servers.
//
// The package uses these terms:
//
//   - A server is a real server that the policy declares or discovers, and whose health LuaVS tracks.
//   - A destination is an address with a weight in the IPVS table. It need not be a server: a policy can also select
//     a sorry server, which gets the clients when all servers have failed.
//   - A member is a destination that the decision has selected and no rule has removed.
//   - A server is taken out while it is drained or in maintenance.
package rotation
