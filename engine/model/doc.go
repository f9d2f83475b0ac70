// Package model defines the types that policies and the engine share. A policy is the user's program that declares
// virtual servers and decides which real servers get their clients. The engine runs one goroutine for each policy,
// called its loop, which runs the health checks and programs the kernel's IPVS table.
//
// The main types are:
//
//   - [Service], [Server] and [Check], which a policy declares;
//   - [ServiceView], [ServerView] and [Event], which are the snapshots that a policy sees;
//   - [Handle], through which the code of a policy calls its loop;
//   - [SavedService], which is the state that survives a restart;
//   - [Health], which counts the results of a check by rise and fall (health*.go);
//   - [AdminState] and [Override], which operators and policies set for a server.
//
// Declarations, views and saved states are immutable once they have been handed over, so any goroutine may read them.
// The package has no state of its own, and its functions are pure.
package model
