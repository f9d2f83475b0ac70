package alertlib

import (
	"cmp"
	"context"
	"net"
	"net/mail"
	"net/netip"
	"regexp"
	"strings"
	"sync"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/engine/alert/notify"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

const (
	defaultMailServer = "127.0.0.1:25"

	// implicitTLSPort is the port on which mail servers expect TLS from the first byte (RFC 8314).
	implicitTLSPort = "465"
)

// heloName matches what may follow EHLO: a host name, or an address in brackets. It catches typing errors, and does not
// validate the address. The counted repetitions are costly to compile, so that waits for the first use.
var heloName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([A-Za-z0-9._-]{1,255}|\[[A-Za-z0-9.:]{1,50}\])$`)
})

// readMail reads notify.mail {...}. It is a [receiverReader].
func readMail(f *args.Fields, n *Notifier, _ *notify.Settings) (to notify.Receiver, address string) {
	m := &notify.Mail{Server: f.String("server", defaultMailServer), Helo: readHelo(f)}
	for _, text := range f.Strings("to") {
		recipient := readAddress(f, "to", text)
		m.To = append(m.To, recipient.Address)
	}
	if len(m.To) == 0 {
		f.Mistake("to", `is missing: to = "ops@example.org"`)
	}
	if f.Has("from") {
		m.From = readAddress(f, "from", f.String("from", ""))
	}
	readSecurity(f, m)

	if mocks := n.host.Mocks; mocks != nil {
		m.Simulate = func(ctx context.Context, fields map[string]string) (check.Reply, error) {
			return mocks.Call(ctx, n.What, fields)
		}
	}
	return m, strings.Join(m.To, ",")
}

func readHelo(f *args.Fields) string {
	name := f.String("helo", "")
	if name != "" && !heloName().MatchString(name) {
		f.Mistake("helo", `want a name such as "lb1.example.org" or an address such as "[192.0.2.1]", got %q`, name)
	}
	return name
}

func readAddress(f *args.Fields, field, text string) mail.Address {
	a, err := mail.ParseAddress(text)
	if err != nil {
		f.Mistake(field, `want one address such as "ops@example.org", got %q`, text)
		return mail.Address{}
	}
	return *a
}

// readSecurity reads the fields for TLS and authentication.
func readSecurity(f *args.Fields, m *notify.Mail) {
	name, port, err := net.SplitHostPort(m.Server)
	if err != nil {
		f.Mistake("server", `want a host and a port such as "mail.example.org:587", got %q`, m.Server)
	}
	fallback := defaultTLSMode(name, port)
	mode := f.Enum("tls", string(fallback), string(notify.NoTLS), string(notify.StartTLS), string(notify.ImplicitTLS))
	m.TLSMode = notify.TLSMode(mode)

	trust := settings.ReadTrust(f)
	trust.ServerName = cmp.Or(trust.ServerName, name)
	m.TLS, err = tlsclient.Open(trust)
	settings.NoteSettings(f, err)

	m.User = f.String("user", "")
	m.Password, m.PasswordFile = settings.ReadSecret(f, "password")
}

// defaultTLSMode requires TLS of every mail server, except for a relay on the director itself.
func defaultTLSMode(host, port string) notify.TLSMode {
	if port == implicitTLSPort {
		return notify.ImplicitTLS
	}
	// The host is what the user has written. A name yields the zero address, which is not a loopback address.
	ip, _ := netip.ParseAddr(host)
	if ip.IsLoopback() || host == "localhost" {
		return notify.NoTLS
	}
	return notify.StartTLS
}
