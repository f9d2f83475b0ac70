package luaapi

import (
	"fmt"
	"strings"
	"testing"

	"luavs/checks/servertest"
)

func TestProbeOfRADIUS(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "freeradius") {
		return
	}
	d, accounting := servertest.New(t, servertest.Nobody), servertest.Port(t)
	d.Write("radiusd.conf", strings.ReplaceAll(radiusConfig, "ACCOUNTING", fmt.Sprint(accounting.Port())))
	d.Start("freeradius", "/usr/sbin/freeradius -f -l stdout -d DIR -n radiusd", passes(t, d, `check.radius { secret = "testing123" }`))
	expectResults(t, d.Addr.String(),
		`check.radius { secret = "testing123", user = "health", password = "s3cret" }`, "pass",
		`check.radius { secret = "testing123", user = "health", password = "a password of more than 16 bytes" }`, "fail status: Access-Reject",
		`check.radius { secret = "testing123", user = "long", password = "a password of more than 16 bytes" }`, "pass",
		`check.radius { secret = "testing123", user = "health" }`, "fail status: Access-Reject",
		`check.radius { timeout = "300ms", secret = "wrong", user = "health", password = "s3cret" }`, "fail timeout: ",
		`check.radius { secret = "testing123", user = "health", password = "s3cret", nas_identifier = "lb1" }`, "fail status: Access-Reject",
		`check.radius { secret = "testing123", user = "nobody", allow_reject = true }`, "pass",
		`check.radius { timeout = "300ms", secret = "wrong", user = "nobody", allow_reject = true }`, "fail timeout: ",
		`check.ntp { timeout = "300ms" }`, "fail timeout: ")
	expectResults(t, accounting.String(),
		`check.radius { secret = "testing123" }`, "pass",
		`check.radius { timeout = "300ms", secret = "wrong" }`, "fail timeout: ")
}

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
