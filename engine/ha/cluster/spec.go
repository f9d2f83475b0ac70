package cluster

import (
	"context"
	"io"
	"net/netip"
	"time"

	"luavs/checks/credential"
	"luavs/checks/tlsclient"
	"luavs/engine/ha/etcd"
	"luavs/engine/ha/gossip"
	"luavs/engine/model"
)

// A Spec is what share {...} declares. It is valid, and never changes.
type Spec struct {
	Connection

	// Observers is how many directors check each target, and DownIf how many of them take it down. Both are at least 1.
	Observers int
	DownIf    int

	// Rule replaces DownIf; it may be nil. It gets one opinion for each observer, and must depend on nothing
	// else. Unknown leaves the target to each director. After an error DownIf applies.
	Rule func(context.Context, []model.Opinion) (model.State, error)
}

// A Connection says how to reach the other directors.
type Connection struct {
	Endpoints      []string
	TLS            tlsclient.TLSSettings
	User, Password string

	// PasswordFile takes the place of Password.
	PasswordFile credential.SecretFile

	// Prefix is that of all keys. It ends with "/".
	Prefix string

	// Lease is how long the others wait for a silent director. It is in whole seconds, and at least 3.
	Lease time.Duration

	// Peers are all directors, including this one. With them there is no etcd, and of the fields above only Lease
	// has an effect.
	Peers []netip.AddrPort

	// SecretFile is the path of the secret that peers share.
	SecretFile string
}

// DefaultPeerPort is the TCP and UDP port of a peer whose address has none.
const DefaultPeerPort = 8849

// CheckSecret returns why the file with the secret of the peers cannot be used, or nil if it can.
func CheckSecret(path string) error {
	_, err := gossip.ReadKey(path)
	return err
}

// A Store is a client of etcd, or a simulation of one.
type Store interface {
	keys
	leases
	io.Closer
}

type keys interface {
	List(context.Context) (all []etcd.Entry, revision int64, err error)
	Watch(ctx context.Context, after int64, changed func([]etcd.Entry) error) error
	Write(context.Context, []etcd.Write) (done []bool, revision int64, err error)
}

type leases interface {
	Grant(context.Context, time.Duration) (etcd.Lease, error)
	Renew(context.Context, etcd.Lease) error
	Revoke(context.Context, etcd.Lease) error
}
