// Package summary says in one sentence what clients feel, what is wrong, since when and why.
//
// luavs status, luavs top, the dashboard, alerts and the metrics all ask it, so they never disagree. How serious
// something is follows from what clients get, not from how many checks fail.
//
// Its functions are pure: they read no clock.
package summary
