// Package plan compares desired with actual IPVS entries, and returns the steps from one to the other in a safe order:
// capacity is added before other capacity is removed.
//
// It also finds the removals that max_change postpones (max_change.go), and the changes that other programs have made
// to the IPVS table (drift.go).
//
// Only [ApplyResult.Apply] changes the [Kernel], and only [StepLog] and [DriftHistory.Record] write to the log. The
// destinations of an entry must be sorted by address.
package plan
