// Package watch runs a part of the diagnosis continuously in the daemon.
//
// It only reports: no finding changes the IPVS table or moves a VIP. A problem is recorded once, also across
// reloads and restarts.
package watch
