// Package sitebench holds the benchmarks of make bench-site: how the cost of LuaVS grows with a site, and how it compares
// with HAProxy and keepalived. They measure CPU time, because that depends less on other work than the clock does.
package sitebench
