// Package etcd has the keys, writes and leases that directors exchange with etcd. The client is in package etcdclient, so
// that the many packages which only name these types do not link gRPC.
package etcd

import "errors"

// An Entry is a key with its value. The deletion of a key is an entry with an empty value.
type Entry struct {
	Key   string
	Value []byte

	// Created and Revision are the revisions of the cluster at which the key was created and last changed.
	Created  int64
	Revision int64

	Lease Lease
}

// A Write sets a key, or deletes it if the value is empty.
type Write struct {
	Key   string
	Value []byte
	Lease Lease

	// If is the [Entry.Revision] that the key must have, or 0 if it must not exist. Nil is no condition.
	If *int64
}

// Limits of the writes of one transaction, within the defaults of etcd.
const (
	MaxWrites = 100
	MaxBytes  = 1 << 20
)

// A Lease keeps keys for as long as it is renewed. The zero Lease is none.
type Lease int64

// ErrExpired is the error of a lease that etcd no longer has.
var ErrExpired = errors.New("the lease has expired")
