package checks_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/recorded"
	"luavs/internal/testkit/servertest"
)

// startFreeRADIUS starts a server with radiusConfig, and returns its two addresses.
func startFreeRADIUS(t *testing.T) (authentication, accounting netip.AddrPort) {
	servertest.Installed(t, "freeradius")
	server := servertest.New(t, servertest.Nobody)
	accounting = servertest.Port(t)
	server.Write("radiusd.conf", strings.ReplaceAll(radiusConfig, "ACCOUNTING", fmt.Sprint(accounting.Port())))
	const command = "/usr/sbin/freeradius -f -l stdout -d DIR -n radiusd"
	server.Start("freeradius", command, passes(t, server, `check.radius { secret = "testing123" }`))
	return server.Addr, accounting
}

func TestRADIUSCheck(t *testing.T) {
	t.Parallel()
	const (
		secret = `secret = "testing123"`
		login  = `user = "health", password = "s3cret"`

		// RADIUS encrypts a password in blocks of 16 bytes, so this one takes two blocks.
		longPassword = `password = "a password of more than 16 bytes"`

		// A server silently drops a request that is signed with the wrong secret.
		wrongSecret = `secret = "wrong", timeout = "300ms"`

		rejected = "fail status: Access-Reject"
	)
	authentication := recorded.Server{Name: "freeradius", Port: 9812, Start: func(t *testing.T) netip.AddrPort {
		addr, _ := startFreeRADIUS(t)
		return addr
	}}
	accounting := recorded.Server{Name: "freeradius-accounting", Port: 9813, Start: func(t *testing.T) netip.AddrPort {
		_, addr := startFreeRADIUS(t)
		return addr
	}}

	authentication.Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), []checkCase{
			{`check.radius { ` + secret + `, ` + login + ` }`, "pass"},
			{`check.radius { ` + secret + `, ` + login + `, nas_identifier = "lb1" }`, rejected},
			{`check.radius { ` + secret + `, user = "long", ` + longPassword + ` }`, "pass"},
			{`check.radius { ` + secret + `, user = "health", ` + longPassword + ` }`, rejected},
			{`check.radius { ` + secret + `, user = "health" }`, rejected},
			{`check.radius { ` + secret + `, user = "nobody", allow_reject = true }`, "pass"},
			{`check.radius { ` + wrongSecret + `, ` + login + ` }`, "fail timeout: "},
			{`check.radius { ` + wrongSecret + `, user = "nobody", allow_reject = true }`, "fail timeout: "},
			{`check.ntp { timeout = "300ms" }`, "fail timeout: "},
		})
	})

	// A check without a user sends Status-Server, to which the accounting port responds too.
	accounting.Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), []checkCase{
			{`check.radius { ` + secret + ` }`, "pass"},
			{`check.radius { ` + wrongSecret + ` }`, "fail timeout: "},
		})
	})
}

// radiusConfig configures FreeRADIUS with the users "health" and "long". It knows "health" only if the request has the
// check's default NAS-Identifier. Package servertest replaces DIR and PORT, and the test replaces ACCOUNTING.
const radiusConfig = `localstatedir = DIR
logdir = DIR
run_dir = DIR
libdir = /usr/lib/freeradius
max_requests = 256
security {
	status_server = yes
	reject_delay = 0
	allow_vulnerable_openssl = yes
}
client local {
	ipaddr = 127.0.0.1
	secret = testing123
	require_message_authenticator = yes
}
thread pool {
	start_servers = 1
	max_servers = 1
	min_spare_servers = 1
	max_spare_servers = 1
}
modules {
	pap {
	}
}
server default {
	listen {
		type = auth
		ipaddr = 127.0.0.1
		port = PORT
	}
	listen {
		type = acct
		ipaddr = 127.0.0.1
		port = ACCOUNTING
	}
	authorize {
		if (User-Name == "health" && NAS-Identifier == "luavs") {
			update control {
				Cleartext-Password := "s3cret"
			}
		}
		if (User-Name == "long") {
			update control {
				Cleartext-Password := "a password of more than 16 bytes"
			}
		}
		pap
	}
	authenticate {
		Auth-Type PAP {
			pap
		}
	}
}
`
