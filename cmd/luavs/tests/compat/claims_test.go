package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// claimingSite has a job that only one director of a cluster runs.
const claimingSite = `
virtual_server "10.0.0.1:80" { real_server "127.0.0.1:80" }
every("1s", { name = "backup", once = true }, function() end)
`

// A director claims each run of a job with once. In a rolling upgrade, a job would run twice if the directors of the
// last release did not find the claim under the key and with the fields that they know.
func TestJobsAreClaimedAsBefore(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	dir := filepath.Join(lastReleaseDir(), "claims")
	record := filepath.Join(dir, "etcd.txt")
	if *recording {
		write(t, filepath.Join(dir, "site.lua"), claimingSite)
	}
	cluster := startEtcd(t)

	start(t, dir, t.TempDir(), cluster.flags("old")...)

	if *recording {
		writeLines(t, record, cluster.awaitClaims())
	}
	cluster.until(etcdFields(t, readLines(t, record)))
}

// awaitClaims returns the lines of a dump that hold claims, as soon as there are any.
func (c *etcdCluster) awaitClaims() (claims []string) {
	c.t.Helper()
	servertest.Await(c.t, func() error {
		claims = slices.DeleteFunc(c.dump(), func(line string) bool { return !strings.Contains(line, `"until"`) })
		return servertest.Want(len(claims) > 0, "etcd has no claim:\n%s", strings.Join(c.dump(), "\n"))
	})
	return claims
}
