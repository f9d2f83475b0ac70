// Package summary says in one sentence what clients feel, what is wrong, since when and why.
//
// luavs status, luavs top, the dashboard, alerts and the metrics all take their words from it. It only arranges and
// words what package assess has decided.
//
// Its functions are pure: they read no clock.
package summary
