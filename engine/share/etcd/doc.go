// Package etcd is a client for the seven calls of etcd 3.4 and later that package share needs.
//
// It speaks gRPC over net/http; docs/design.md says why. A [Client] talks to one member of the cluster:
// after an error, its user dials again. Every answer has a limit of size, and a connection that has gone
// silent ends by itself. The package imports no other one of LuaVS.
package etcd
