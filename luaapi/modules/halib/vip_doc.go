// Package failover reads the tables of vrrp and announce, and has the object that they return.
//
// A spec that it returns without a mistake is valid for package vrrp, and has only addresses that the
// operator allows. It must not import luaapi.
package halib
