// Package etcdtest has an etcd for tests: a real one, and a simulated one for virtual time. A test keeps the two alike.
// It also has a simulated network for peers.
package etcdtest
