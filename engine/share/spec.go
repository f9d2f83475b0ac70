package share

import (
	"context"
	"crypto/tls"
	"io"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/checks/credential"
	"luavs/engine/health"
	"luavs/engine/share/etcd"
	"luavs/engine/share/internal/gossip"
)

// A Spec is what share {...} declares. It is valid, and never changes.
type Spec struct {
	Connection
	Observers int // how many directors check each target; 1 or more
	DownIf    int // how many of them take it down; 1 to Observers

	// Rule replaces DownIf; it may be nil. It gets one opinion for each observer, and must depend on nothing
	// else. Unknown leaves the target to each director. After an error DownIf applies.
	Rule func(context.Context, []Opinion) (health.State, error)
}

// A Connection says how to reach the other directors.
type Connection struct {
	Endpoints      []string
	TLS            checks.TLSSettings
	User, Password string
	PasswordFile   credential.SecretFile // in place of Password
	Prefix         string                // it ends with "/"
	Lease          time.Duration         // after which a silent director is given up; whole seconds, 3 or more

	// Peers are all directors, including this one. With them there is no etcd, and of the fields above only Lease
	// has an effect.
	Peers      []netip.AddrPort
	SecretFile string // the path of the secret that peers share
}

// DefaultPeerPort is the TCP and UDP port of a peer whose address has none.
const DefaultPeerPort = 8849

// CheckSecret returns why the file with the secret of the peers cannot be used, or nil if it can.
func CheckSecret(path string) error {
	_, err := gossip.ReadKey(path)
	return err
}

// A Store is an [etcd.Client], or a simulation of one.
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

// DialEtcd is [Options.Dial] for a real etcd.
func DialEtcd(ctx context.Context, c Connection) (Store, error) {
	config, err := c.TLS.Config()
	if err != nil {
		return nil, err
	}
	config.CipherSuites = nil                   // checks also offer old ones
	config.Renegotiation = tls.RenegotiateNever // HTTP/2 forbids it
	return etcd.Dial(ctx, etcd.Config{Endpoints: c.Endpoints, TLS: config, User: c.User, Password: c.Password, PasswordFile: c.PasswordFile, Prefix: c.Prefix})
}
