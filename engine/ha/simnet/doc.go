// Package simnet connects simulated directors in memory, also in virtual time. A [Port] carries the advertisements of
// VRRP, and a [Network] the traffic of share { peers }.
package simnet
