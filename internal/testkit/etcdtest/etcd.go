package etcdtest

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// Etcd runs a real etcd on loopback until the test ends, and returns its URL. LUAVS_TEST_ETCD is the path of
// another program than Debian's.
func Etcd(t testing.TB, scheme, flags string) string {
	t.Helper()
	s := servertest.New(t, servertest.Root)
	url := fmt.Sprintf("%s://%v", scheme, s.Addr)
	s.Start("etcd-server", fmt.Sprintf("%s --data-dir DIR/data --listen-client-urls %s --advertise-client-urls %[2]s --listen-peer-urls http://%v %s",
		etcdProgram(), url, servertest.Port(t), flags), func() error {
		// It listens before it has elected itself. Its log needs no certificate, as a request may.
		return servertest.Want(strings.Contains(s.Output(), "ready to serve client requests"), "etcd has no leader yet")
	})
	return url
}

func etcdProgram() string { return cmp.Or(os.Getenv("LUAVS_TEST_ETCD"), "/usr/bin/etcd") }
