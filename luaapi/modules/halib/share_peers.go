package halib

import (
	"net/netip"
	"path/filepath"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

const (
	maxPeers     = 9 // each sends its whole state to all others
	examplePeers = `peers = { "10.0.0.2", "10.0.0.3" }`
)

// etcdFields are the fields of share that have no meaning with peers.
var etcdFields = []string{
	"etcd", "observers", "down_if", "rule", "lease", "prefix", "insecure", "user", "password", "password_file",
	"roots", "certificate", "key", "server_name", "verify", "verify_name", "min_version",
}

// readSharePeers reads the table of a share without etcd.
func readSharePeers(f *args.Fields) *cluster.Spec {
	for _, name := range etcdFields {
		if f.Has(name) {
			f.Mistake(name, "is for a cluster with etcd, and has no effect with peers; remove one of the two")
		}
	}
	c := cluster.Connection{Peers: readShareAddresses(f), SecretFile: f.String("secret_file", ""), Lease: defaultLease}
	checkSecret(f, c)
	return &cluster.Spec{Connection: c, Observers: 1, DownIf: 1}
}

func readShareAddresses(f *args.Fields) (all []netip.AddrPort) {
	listed := f.Strings("peers")
	if len(listed) < 2 || len(listed) > maxPeers {
		f.Mistake("peers", "want 2 to %d directors, including this one, as in %s", maxPeers, examplePeers)
	}
	for _, text := range listed {
		switch addr, ok := parsePeer(text); {
		case !ok:
			f.Mistake("peers", `want the directors' own addresses, such as "10.0.0.2" or "10.0.0.2:%d", got %q`, cluster.DefaultPeerPort, text)
		case slices.Contains(all, addr):
			f.Mistake("peers", "%v is listed twice", addr)
		case len(all) > 0 && all[0].Addr().Is6() != addr.Addr().Is6():
			f.Mistake("peers", "want addresses of one family, got %v and %v", all[0].Addr(), addr.Addr())
		default:
			all = append(all, addr)
		}
	}
	return all
}

// parsePeer reads IP or IP:PORT.
func parsePeer(text string) (addr netip.AddrPort, ok bool) {
	ip, err := netip.ParseAddr(text)
	addr = netip.AddrPortFrom(ip, cluster.DefaultPeerPort)
	if err != nil {
		addr, _ = netip.ParseAddrPort(text) // an invalid one has no port
		ip = addr.Addr()
	}
	isLinkLocal4 := ip.Is4() && ip.IsLinkLocalUnicast()
	isUnicast := ip.IsGlobalUnicast() || ip.IsLoopback() || isLinkLocal4
	return addr, addr.Port() != 0 && isUnicast && ip.Zone() == "" && !ip.Is4In6()
}

// checkSecret needs no permission to read the file. Like a TLS key, the secret is never shown or sent.
func checkSecret(f *args.Fields, c cluster.Connection) {
	if !filepath.IsAbs(c.SecretFile) {
		f.Mistake("secret_file", `want the absolute path of a file that all peers have, such as "/etc/luavs/pair.secret"`)
		return
	}
	h := host.Of(f.State()) // nil for the operator's own flags
	if h != nil && h.Mocks != nil {
		return // a test needs no secret, and runs where it is not
	}
	settings.NoteCredential(f.State(), settings.CredentialFile{Path: c.SecretFile, IsSecret: true})
	_, err := settings.RequireCredential(f.State(), c.SecretFile, func() error { return cluster.CheckSecret(c.SecretFile) })
	if err != nil {
		f.Mistake("secret_file", "%v", err)
	}
}
