package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
	"luavs/engine/ha/etcdclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

func TestTheSimulatedEtcd(t *testing.T) {
	s, _ := NewMemory().Dialer("lb1")(t.Context(), cluster.Connection{})
	behavesAsEtcd(t, s)
}

func TestTheRealEtcdBehindMembersThatFail(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	silent := checktest.Serve(t, func(c *net.TCPConn) { io.Copy(io.Discard, c) })
	behavesAsEtcd(t, dial(t, cluster.Connection{Prefix: "/a/", Endpoints: []string{"http://" + servertest.Port(t).String(), "http://" + silent.String(), Etcd(t, "http", "")}}))
}

func dial(t *testing.T, c cluster.Connection) cluster.Store {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s, err := etcdclient.Dial(ctx, c)
	must(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func behavesAsEtcd(t *testing.T, s cluster.Store) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	write := func(want string, writes ...etcd.Write) int64 {
		t.Helper()
		done, revision, err := s.Write(ctx, writes)
		if err != nil || !strings.HasPrefix(fmt.Sprint(done), want) {
			t.Fatalf("write: %v, %v; want %s", done, err, want)
		}
		return revision
	}
	lease, err := s.Grant(ctx, time.Minute)
	must(t, errors.Join(err, s.Renew(ctx, lease)))
	one, two, absent := []byte("1"), []byte("2"), new(int64)
	first := write("[true true]", etcd.Write{Key: "a", Value: one, If: absent}, etcd.Write{Key: "b", Value: one, Lease: lease})
	write("[false true true]", etcd.Write{Key: "a", Value: two, If: absent}, etcd.Write{Key: "b", Value: two, Lease: lease, If: &first}, etcd.Write{Key: "c"})
	write("[true false]", etcd.Write{Key: "a", If: &first}, etcd.Write{Key: "b", If: &first})
	must(t, errors.Join(s.Revoke(ctx, lease), s.Revoke(ctx, lease)))
	if _, _, err := s.Write(ctx, []etcd.Write{{Key: "d", Value: one, Lease: lease, If: absent}}); err == nil || !errors.Is(s.Renew(ctx, lease), etcd.ErrExpired) {
		t.Error("a lease that has ended can be used")
	}
	var got []etcd.Entry
	want := []etcd.Entry{{Key: "b", Value: two, Created: first, Revision: first + 1, Lease: lease}, {Key: "a", Revision: first + 2}, {Key: "b", Revision: first + 3}}
	err = s.Watch(ctx, first, func(changes []etcd.Entry) error {
		got = append(got, changes...)
		if len(got) >= len(want) {
			return io.EOF
		}
		return nil
	})
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("watch: %v, %v; want %v", got, err, want)
	}
	var many []etcd.Write
	for i := range 600 {
		many = append(many, etcd.Write{Key: fmt.Sprintf("k%03d", i), Value: make([]byte, etcd.MaxBytes/etcd.MaxWrites-4), If: absent})
	}
	for part := range slices.Chunk(many, etcd.MaxWrites) {
		write("[true", part...)
	}
	if all, revision, err := s.List(ctx); len(all) != 600 || all[599].Key != "k599" || revision != first+9 {
		t.Errorf("list: %d keys at %d, %v", len(all), revision-first, err)
	}
}

func TestTheRoleOfTheManualIsEnough(t *testing.T) {
	servertest.Installed(t, "etcd-server", "etcd-client")
	dir, ca := t.TempDir(), checktest.NewAuthority(t)
	checktest.Write(t, dir+"/ca", ca.Certificate())
	for _, name := range []string{"127.0.0.1", "root", "luavs", "other"} {
		ca.Issue(t, dir, name, checktest.CertificateFor(name, time.Now().Add(-time.Hour), time.Now().Add(time.Hour)), false)
	}
	url := Etcd(t, "https", fmt.Sprintf("--client-cert-auth --trusted-ca-file %s/ca --cert-file %[1]s/127.0.0.1.crt --key-file %[1]s/127.0.0.1.key", dir))
	as := func(name, user, password, prefix string) cluster.Connection {
		c := cluster.Connection{Endpoints: []string{url}, User: user, Password: password, Prefix: prefix, TLS: ca.Named("")}
		c.TLS.Certificate, _ = os.ReadFile(dir + "/" + name + ".crt")
		c.TLS.Key, _ = os.ReadFile(dir + "/" + name + ".key")
		return c
	}
	sh := func(script string) {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		cmd.Env = append(etcdctlEnv(url), "ETCDCTL_CACERT=ca", "ETCDCTL_CERT=root.crt", "ETCDCTL_KEY=root.key")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	sh(doctest.Snippet(t, "how-to/cluster.md", "etcd-user") +
		"etcdctl user add maria:s3cret; etcdctl user grant-role maria luavs; etcdctl user add root:x; etcdctl auth enable")
	behavesAsEtcd(t, dial(t, as("luavs", "", "", "/luavs/a/")))
	withFile := as("other", "maria", "", "/luavs/b/")
	withFile.PasswordFile.Path = dir + "/password"
	sh("echo s3cret > password")
	maria := dial(t, withFile)
	sh("echo renewed | tee password | etcdctl user passwd maria --interactive=false") // which ends her token
	behavesAsEtcd(t, maria)
	dial(t, as("luavs", "", "", "/luavs/"))

	untrusting := as("luavs", "", "", "/luavs/")
	untrusting.TLS.RootCAs = nil
	misnamed := as("luavs", "", "", "/luavs/")
	misnamed.TLS.ServerName = "etcd.example.org"
	plain := Etcd(t, "http", "")
	for want, c := range map[string]cluster.Connection{
		"write https://":                    {Endpoints: []string{strings.Replace(url, "https", "http", 1)}, Prefix: "/"},
		"check that etcd uses TLS":          {Endpoints: []string{strings.Replace(plain, "http", "https", 1)}, Prefix: "/"},
		"etcdctl auth enable":               {Endpoints: []string{plain}, User: "maria", Password: "s3cret", Prefix: "/"},
		"read and write the prefix /other/": as("luavs", "", "", "/other/"),
		"a source only needs to read it":    as("luavs", "", "", "/other/"),
		"permission denied":                 as("luavs", "", "", "/other/"),
		"invalid user ID or password":       as("other", "maria", "wrong", "/luavs/"),
		"unknown authority":                 untrusting,
		"wanted to match etcd.example.org":  misnamed,
	} {
		if _, err := etcdclient.Dial(t.Context(), c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
