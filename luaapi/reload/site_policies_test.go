//go:build !mutate

package reload

import (
	"fmt"
	"time"
)

// This file has the policies for a [site]. Each declares the virtual server web with the servers 1 to 6.

const (
	shareCluster = `share { etcd = "http://127.0.0.1:1", insecure = true }` + "\n"
	sharePair    = `share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "SECRET_FILE" }` + "\n"
)

// probeCheck is a field with a check whose results come from [site.respond].
const probeCheck = `check = check.lua {
	every = "1s", rise = 2, fall = 3, function(rs) return probe(rs.ip:sub(-1)) end,
},`

var slowProbeCheck = edit(probeCheck, `every = "1s"`, `every = "5s"`)

// These policies check each server every second.
var (
	unsharedWeb = webWith(probeCheck)
	sharedWeb   = shareCluster + unsharedWeb
	pairedWeb   = sharePair + unsharedWeb
)

// Checks and the renewals of leases take most of the CPU time of a site. A test that waits for minutes uses the
// cheapest of these policies that will do. The idle ones have no checks and no short lease.
var (
	slowlyCheckedWeb = shareCluster + webWith(slowProbeCheck)
	firstCheckedWeb  = edit(uncheckedWeb, `"10.1.0.1:80"`, `"10.1.0.1:80" { `+probeCheck+` }`)
	uncheckedWeb     = shareCluster + unsharedIdleWeb
	idleWeb          = withLongLease(uncheckedWeb)
	idlePair         = sharePair + unsharedIdleWeb
	unsharedIdleWeb  = webWith("")
)

// These are tables, as [director.table] returns them.
const (
	allSix       = "1 2 3 4 5 6"
	withoutFirst = "2 3 4 5 6"
)

func webWith(fields string) string {
	return `local web = virtual_server "10.0.0.1:80" { ` + fields + `
		real_server "10.1.0.1:80", real_server "10.1.0.2:80", real_server "10.1.0.3:80",
		real_server "10.1.0.4:80", real_server "10.1.0.5:80", real_server "10.1.0.6:80",
	} `
}

// A long lease is renewed only every longLeaseRenewal, and writes that are not urgent wait for that.
const (
	longLease        = `lease = "1m"`
	longLeaseRenewal = 6 * time.Second
)

// withLongLease suits a test in which no director loses its lease.
func withLongLease(policy string) string {
	return edit(policy, "insecure = true", longLease+", insecure = true")
}

// onReload returns a handler that runs code once, when [director.load] activates its policy.
func onReload(code string) string { return `on("reload", function() ` + code + ` end)` }

func address(server int) string { return fmt.Sprintf("10.1.0.%d:80", server) }
