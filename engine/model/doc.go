// Package model defines the types that policies and the engine share. A policy is the user's program that declares
// virtual servers and decides which real servers get their clients. The engine runs one goroutine for each policy,
// called its loop, which runs the health checks and programs the kernel's IPVS table.
//
// The main types are:
//
//   - [config.Config], which is everything that a policy declares;
//   - [ServiceView], [ServerView] and [Event], which are the snapshots that a policy sees;
//   - [Handle], through which the code of a policy calls its loop;
//   - [SavedService], which is the state that survives a restart;
//   - [problem.Problem], which is something that needs an operator's attention.
//
// Configs, views and saved states are immutable once they have been handed over, so any goroutine may read them.
// The package has no state of its own, and must not import package engine or any package that acts for a loop.
package model
