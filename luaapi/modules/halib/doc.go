// Package halib is the Lua side of several directors: vrrp and announce (vip*.go), share and leader (share*.go), and
// the remedies that a pair shares (repairs.go).
//
// A spec of a VIP that it returns without a mistake is valid for package vrrp, and has only addresses that the operator
// allows.
package halib
