// Package override stores what operators and policies have set for servers: drains, maintenance, weights and added
// servers.
//
//	operators, Lua ──Put, End──▶ Service ──▶ the loop of the service, and the saved state
//	                                  ▲  │
//	                           Update │  ▼ every change, including those of Update
//	                             cluster.Records
//
// The engine has one [Store], with the [Service] of each virtual server. Only the loop that owns a virtual server uses
// them. They outlive policies and their files, and for a while the virtual server too. With share, they are reconciled
// with the replicated records in both directions; see merge.go.
//
// A command lasts until it is ended, expires or is invalidated. Removing its server invalidates it, except that an
// operator's command waits for a server that its source has dropped.
//
// Records are saved with their service, next to their effects, such as a changed weight. A release that does not know
// them reads only the effects, and drops the records when it saves. Saved records are therefore never older than saved
// effects.
//
// Nothing here waits for a disk or for other directors.
package override
