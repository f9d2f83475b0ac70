package servertest

import (
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"
)

// programs returns a program of each Debian package that tests use; the path may be a
// pattern.
func programs() map[string]string {
	return map[string]string{
		"ansible-core":        "/usr/bin/ansible-playbook",
		"ansible-lint":        "/usr/bin/ansible-lint",
		"busybox-static":      "/bin/busybox",
		"catatonit":           "/usr/bin/catatonit",
		"chromium":            "/usr/bin/chromium",
		"chrony":              "/usr/sbin/chronyd",
		"crun":                "/usr/bin/crun",
		"curl":                "/usr/bin/curl",
		"bash":                "/bin/bash",
		"dbus":                "/lib/systemd/system/dbus.service",
		"docker.io":           "/usr/*bin/dockerd",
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
		"keepalived":          "/usr/sbin/keepalived",
		"lintian":             "/usr/bin/lintian",
		"lua5.1":              "/usr/bin/lua5.1",
		"luajit":              "/usr/bin/luajit",
		"make":                "/usr/bin/make",
		"mariadb-server-core": "/usr/sbin/mariadbd",
		"memcached":           "/usr/bin/memcached",
		"mkdocs":              "/usr/bin/mkdocs",
		"nftables":            "/usr/sbin/nft",
		"nginx":               "/usr/sbin/nginx",
		"nsd":                 "/usr/sbin/nsd",
		"openssh-server":      "/usr/sbin/sshd",
		"openssl":             "/usr/bin/openssl",
		"patroni":             "/usr/bin/patroni",
		"pgbouncer":           "/usr/sbin/pgbouncer",
		"podman":              "/usr/bin/podman",
		"polkitd":             "/usr/lib/polkit-1/polkitd",
		"postgresql":          "/usr/lib/postgresql/*/bin/postgres",
		"prometheus":          "/usr/bin/prometheus",
		"redis-server":        "/usr/bin/redis-server",
		"rpm":                 "/usr/bin/rpm",
		"serf":                "/usr/bin/serf",
		"slapd":               "/usr/sbin/slapd",
		"sudo":                "/usr/bin/sudo",
		"systemd":             "/usr/bin/systemd-analyze",
		"tinyproxy-bin":       "/usr/bin/tinyproxy",
		"tmux":                "/usr/bin/tmux",
		"vsftpd":              "/usr/sbin/vsftpd",
		"zsh":                 "/usr/bin/zsh",

		"prometheus-alertmanager": "/usr/bin/prometheus-alertmanager",
	}
}

// Installed skips the test unless the Debian packages are installed, and says what to install. With go test -short,
// nothing counts as installed.
func Installed(t testing.TB, packages ...string) bool {
	t.Helper()
	Slow(t)
	for _, name := range packages {
		pattern, known := programs()[name]
		if !known {
			t.Fatalf("package %s is not in the list of servertest", name)
		}
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			lack(t, "a program: apt-get install "+name)
		}
	}
	return true
}

// AsRoot skips the test unless root runs it. It also skips it with go test -short.
func AsRoot(t testing.TB) bool {
	t.Helper()
	Slow(t)
	if os.Geteuid() != Root {
		lack(t, "root")
	}
	return true
}

// Slow skips a test that takes about a second of CPU time or more, if go test has the flag -short.
func Slow(t testing.TB) bool {
	t.Helper()
	if testing.Short() {
		lack(t, "a run without -short")
	}
	return true
}

// Extended skips the test unless LUAVS_TEST_EXTENDED is set, as by make test-all.
func Extended(t testing.TB) {
	t.Helper()
	if os.Getenv("LUAVS_TEST_EXTENDED") == "" {
		t.Skip("runs in make test-all, or with LUAVS_TEST_EXTENDED=1")
	}
}

// combinationsPerSample says how many combinations of a search there are for each one that make test plays.
const combinationsPerSample = 5

// Sampled marks a subtest as one of many combinations in a search. Where LUAVS_TEST_SAMPLE is set, as by make test, only
// a fifth of them run. The name decides, so the sample is the same each time, and a new row does not change it.
func Sampled(t testing.TB) {
	t.Helper()
	isInSample := crc32.ChecksumIEEE([]byte(t.Name()))%combinationsPerSample == 0
	if os.Getenv("LUAVS_TEST_SAMPLE") != "" && !isInSample {
		t.Skip("runs in make test-all and make test-one")
	}
}

// lack ends a test whose prerequisite is missing. The test fails where LUAVS_TEST_ALL is set, so that make test
// cannot pass without it, and is skipped elsewhere.
func lack(t testing.TB, need string) {
	t.Helper()
	if os.Getenv("LUAVS_TEST_ALL") != "" {
		t.Fatalf("needs %s", need)
	}
	t.Skipf("needs %s", need)
}
