package halib

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/tlsclient"
	"luavs/engine/ha/cluster"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

// The files share*.go read share {...} and the flag --share, and implement the module leader.
//
// An etcd without TLS or without a user needs insecure = true. Reading opens no connection.
//
// A job of leader.run is cancelled when leadership is lost.

const (
	maxObservers = 99
	defaultLease = 5 * time.Second
	exampleURL   = "https://10.0.0.5:2379"
)

// ReadShare reads the table of share, but for its rule.
func ReadShare(f *args.Fields) *cluster.Spec {
	if f.Has("peers") || f.Has("secret_file") {
		return readSharePeers(f)
	}
	s := &cluster.Spec{Observers: f.Int("observers", 3, 1, maxObservers), Connection: ReadConnection(f, "/luavs/")}
	s.Lease = f.Duration("lease", defaultLease, 3*time.Second)
	s.DownIf = f.Int("down_if", s.Observers/2+1, 1, maxObservers)
	if s.DownIf > s.Observers {
		f.Mistake("down_if", "%d is more than observers = %d, so no server would go down", s.DownIf, s.Observers)
	}
	if s.Lease%time.Second != 0 || s.Lease > time.Hour {
		f.Mistake("lease", "want whole seconds, an hour at most, got %v", s.Lease)
	}
	if s.Prefix == "/" {
		f.Mistake("prefix", `want one that no other program uses, such as "/luavs/"`)
	}
	return s
}

// ReadConnection reads the fields that say how to reach etcd, and the prefix, whose default is given.
func ReadConnection(f *args.Fields, prefix string) cluster.Connection {
	c := cluster.Connection{
		Endpoints: readEndpoints(f), TLS: settings.ReadTrust(f), User: f.String("user", ""),
		Prefix: strings.TrimSuffix(f.String("prefix", prefix), "/") + "/",
	}
	c.Password, c.PasswordFile = settings.ReadSecret(f, "password")
	checkSecurity(f, c)
	return c
}

func readEndpoints(f *args.Fields) []string {
	all := f.Strings("etcd")
	if len(all) == 0 || len(all) > 9 {
		f.Mistake("etcd", "want 1 to 9 members, as in etcd = { %q }", exampleURL)
	}
	for i, text := range all {
		if err := settings.CheckURL(text, exampleURL, "https", "http"); err != nil {
			f.Mistake("etcd", "%v", err)
			continue
		}
		u, _ := url.Parse(text)
		all[i] = (&url.URL{Scheme: u.Scheme, Host: u.Host}).String()
		if !strings.EqualFold(all[i], strings.TrimSuffix(text, "/")) {
			f.Mistake("etcd", "want only %s; there are the fields user, password and prefix for the rest", all[i])
		}
	}
	return all
}

func checkSecurity(f *args.Fields, c cluster.Connection) {
	settings.NoteSettings(f, tlsclient.Mistakes(c.TLS))
	const risk = "anyone who can write to etcd can take servers out and add their own. To accept that, set insecure = true"
	plain := strings.Contains(strings.Join(c.Endpoints, " "), "http://")
	switch insecure := f.Bool("insecure", false); {
	case f.Has("password") && c.User == "":
		f.Mistake("password", "needs a user")
	case c.PasswordFile.IsSet() && c.User == "":
		f.Mistake("password_file", "needs a user")
	case plain && f.Has("roots"), plain && f.Has("certificate"):
		f.Mistake("etcd", "want https://, because roots or a certificate are set")
	case insecure || len(c.Endpoints) == 0:
	case plain:
		f.Mistake("etcd", "want https://: "+risk)
	case c.TLS.InsecureSkipVerify:
		f.Mistake("verify", "want roots in its place: "+risk)
	case c.User == "" && !f.Has("certificate"):
		f.Mistake("", "want user and password, or certificate and key: "+risk)
	}
}

// ReadShareFlags reads the values of --share, each FIELD=VALUE. It returns nil if there are none. If nothing is wrong but
// a credential file, it returns the settings together with the error, so that a daemon can start with them.
func ReadShareFlags(values []string) (*cluster.Spec, error) {
	if len(values) == 0 {
		return nil, nil
	}
	spec, err := readFlags(values, settings.CredentialsSucceeding(nil))
	if err != nil {
		spec, _ = readFlags(values, settings.CredentialsExcusingAll())
	}
	return spec, err
}

func readFlags(values []string, files *settings.Credentials) (*cluster.Spec, error) {
	L := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer L.Close()
	files.Bind(L, new(undo.Log))
	table := L.NewTable()
	for _, text := range values {
		if err := setField(L, table, text); err != nil {
			return nil, fmt.Errorf("--share: %w", err)
		}
	}
	f := args.Table(L, table, "--share")
	spec := ReadShare(f)
	if mistakes := f.Done(); len(mistakes) > 0 {
		return nil, errors.New("--share: " + args.Join(mistakes))
	}
	return spec, nil
}

func setField(L *lua.LState, table *lua.LTable, text string) error {
	name, value, ok := strings.Cut(text, "=")
	n, notNumber := strconv.Atoi(value)
	switch {
	case !ok:
		return fmt.Errorf("want FIELD=VALUE, as in --share etcd=%s", exampleURL)
	case name == "password":
		return errors.New("the command line is visible to all users; use password_file=PATH")
	case name == "password_file", name == "secret_file":
		table.RawSetString(name, lua.LString(value))
	case name == "etcd", name == "peers":
		members, ok := table.RawGetString(name).(*lua.LTable)
		if !ok {
			members = L.NewTable()
			table.RawSetString(name, members)
		}
		for member := range strings.SplitSeq(value, ",") {
			members.Append(lua.LString(member))
		}
	case value == "true" || value == "false":
		table.RawSetString(name, lua.LBool(value == "true"))
	case notNumber == nil && name != "user":
		table.RawSetString(name, lua.LNumber(n))
	default:
		table.RawSetString(name, lua.LString(value))
	}
	return nil
}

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
