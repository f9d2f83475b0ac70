package servertest

import (
	"os"
	"path/filepath"
	"testing"
)

// programs returns a program of each Debian package that tests use; the path may be a
// pattern.
func programs() map[string]string {
	return map[string]string{
		"busybox-static":      "/bin/busybox",
		"chromium":            "/usr/bin/chromium",
		"chrony":              "/usr/sbin/chronyd",
		"curl":                "/usr/bin/curl",
		"bash":                "/bin/bash",
		"dovecot-imapd":       "/usr/lib/dovecot/imap",
		"dovecot-pop3d":       "/usr/lib/dovecot/pop3",
		"dpkg":                "/usr/bin/dpkg-query",
		"etcd-client":         "/usr/bin/etcdctl",
		"etcd-server":         "/usr/bin/etcd",
		"exim4-daemon-light":  "/usr/sbin/exim4",
		"fish":                "/usr/bin/fish",
		"freeradius":          "/usr/sbin/freeradius",
		"haproxy":             "/usr/sbin/haproxy",
		"iptables":            "/usr/sbin/iptables-nft",
		"ipvsadm":             "/sbin/ipvsadm",
		"jq":                  "/usr/bin/jq",
		"kamailio":            "/usr/sbin/kamailio",
		"lintian":             "/usr/bin/lintian",
		"lua5.1":              "/usr/bin/lua5.1",
		"make":                "/usr/bin/make",
		"mariadb-server-core": "/usr/sbin/mariadbd",
		"memcached":           "/usr/bin/memcached",
		"nftables":            "/usr/sbin/nft",
		"nginx":               "/usr/sbin/nginx",
		"nsd":                 "/usr/sbin/nsd",
		"openssh-server":      "/usr/sbin/sshd",
		"openssl":             "/usr/bin/openssl",
		"pgbouncer":           "/usr/sbin/pgbouncer",
		"podman":              "/usr/bin/podman",
		"postgresql":          "/usr/lib/postgresql/*/bin/postgres",
		"prometheus":          "/usr/bin/prometheus",
		"redis-server":        "/usr/bin/redis-server",
		"rpm":                 "/usr/bin/rpm",
		"serf":                "/usr/bin/serf",
		"slapd":               "/usr/sbin/slapd",
		"systemd":             "/usr/bin/systemd-analyze",
		"tinyproxy-bin":       "/usr/bin/tinyproxy",
		"tmux":                "/usr/bin/tmux",
		"vsftpd":              "/usr/sbin/vsftpd",
		"zsh":                 "/usr/bin/zsh",

		"prometheus-alertmanager": "/usr/bin/prometheus-alertmanager",
	}
}

// Installed reports whether Debian packages are installed. If not, the test must
// return; its log says what to install (go test -v shows it). Where LUAVS_TEST_ALL is
// set, as by make, the test fails. With go test -short, nothing counts as installed.
func Installed(t testing.TB, packages ...string) bool {
	t.Helper()
	if !Slow(t) {
		return false
	}
	for _, name := range packages {
		pattern, known := programs()[name]
		if !known {
			t.Fatalf("package %s is not in the list of servertest", name)
		}
		if found, err := filepath.Glob(pattern); err == nil && len(found) > 0 {
			continue
		}
		leaveOut(t, "a program: apt-get install "+name)
		return false
	}
	return true
}

// AsRoot reports whether root runs the test, as it needs. If not, the test
// returns, as with [Installed].
func AsRoot(t testing.TB) bool {
	t.Helper()
	if !Slow(t) {
		return false
	}
	if os.Geteuid() == 0 {
		return true
	}
	leaveOut(t, "root")
	return false
}

// Slow reports whether a test that takes many seconds may run; with go test -short it
// may not. The test then returns, as with [Installed].
func Slow(t testing.TB) bool {
	t.Helper()
	if testing.Short() {
		leaveOut(t, "a run without -short")
	}
	return !testing.Short()
}

func leaveOut(t testing.TB, need string) {
	t.Helper()
	report := t.Logf
	if os.Getenv("LUAVS_TEST_ALL") != "" {
		report = t.Errorf
	}
	report("not tested: needs %s", need)
}
