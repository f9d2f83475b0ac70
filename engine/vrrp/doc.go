// Package vrrp puts virtual addresses on the director that should have them: by VRRP (RFC 3768 and 5798)
// for directors in one network, or on lo for a routing daemon to announce.
//
// A [Set] has one instance for each [Spec]. An instance has three goroutines, so that adverts wait neither
// for a policy nor for routine requests to the kernel: one runs the pure state machine on a thread of its
// own, one asks whether the director is fit, and one renews the addresses and watches the interfaces.
//
// The end of the process never takes the addresses from a lone director: they have a lifetime only while
// another one is known.
//
// It must not import the engine.
package vrrp
