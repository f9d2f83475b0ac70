// Package assess decides from a status what is wrong: whether the clients of each virtual server are served, which
// problems follow from the state of servers, VIPs and other directors, and which vrrp brings an address its clients.
//
// Pages, failover and every display rest on these answers, so they never disagree. How serious something is follows
// from what clients get, not from how many checks fail.
//
// Its functions are pure: they read no clock.
package assess
