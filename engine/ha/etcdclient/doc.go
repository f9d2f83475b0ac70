// Package etcdclient is a client for the seven calls of etcd 3.4 and later that package cluster needs.
//
// It is built on etcd's own client, without that library's retries: a [Client] talks to one member of the
// cluster or to a grpc-proxy, and after an error its user dials again. Every response has a size limit, and a
// connection that has gone silent ends by itself.
//
// Importing it turns off the log of gRPC, unless GRPC_GO_LOG_SEVERITY_LEVEL is set.
package etcdclient
