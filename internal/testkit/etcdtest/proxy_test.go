package etcdtest

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
	"luavs/internal/testkit/servertest"
)

// proxyFor starts a grpc-proxy in front of an etcd, and returns its URL.
func proxyFor(t *testing.T, url string) string {
	proxy := servertest.New(t, servertest.Root)
	proxy.Start("etcd-server", fmt.Sprintf("%s grpc-proxy start --data-dir DIR/data --endpoints %s --listen-addr %v",
		etcdProgram(), url, proxy.Addr), proxy.Listening)
	return "http://" + proxy.Addr.String()
}

// etcdctlEnv returns the environment of a patient etcdctl. Its login counts towards the timeout for dialling.
func etcdctlEnv(url string) []string {
	patience := servertest.Patience.String()
	return []string{"ETCDCTL_ENDPOINTS=" + url, "ETCDCTL_DIAL_TIMEOUT=" + patience, "ETCDCTL_COMMAND_TIMEOUT=" + patience}
}

func TestTheRealEtcdBehindItsProxy(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	behavesAsEtcd(t, dial(t, cluster.Connection{Prefix: "/a/", Endpoints: []string{proxyFor(t, Etcd(t, "http", ""))}}))
}

// The proxy sends all watches with the token of the first. Once that is invalid, it loses them in silence.
func TestAWatchThatTheProxyHasLostEnds(t *testing.T) {
	servertest.Installed(t, "etcd-server", "etcd-client")
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	defer cancel()
	url := Etcd(t, "http", "")
	sh := func(script string) {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Env = etcdctlEnv(url)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	sh("etcdctl user add root:x; etcdctl auth enable")
	proxy := proxyFor(t, url)
	director := func(prefix string) cluster.Store {
		return dial(t, cluster.Connection{Endpoints: []string{proxy}, User: "root", Password: "x", Prefix: prefix})
	}
	write := func(s cluster.Store, value string) (revision int64) {
		_, revision, err := s.Write(ctx, []etcd.Write{{Key: "k", Value: []byte(value)}})
		must(t, err)
		return revision
	}

	first := director("/first/")
	arrived := make(chan struct{}, 1)
	firstEnded := make(chan error, 1)
	before := write(first, "1") - 1
	go func() {
		firstEnded <- first.Watch(ctx, before, func([]etcd.Entry) error { arrived <- struct{}{}; return nil })
	}()
	select {
	case <-arrived:
	case err := <-firstEnded:
		t.Fatal(err)
	}
	sh("echo x | etcdctl --user root:x user passwd root --interactive=false") // which ends all tokens

	later := director("/later/")
	for _, value := range []string{"created", "changed", ""} { // the last deletes the key
		err := later.Watch(ctx, write(later, value)-1, func([]etcd.Entry) error { return io.EOF })
		if ctx.Err() != nil {
			t.Fatalf("the watch neither reported the value %q nor ended: %v", value, err)
		}
	}
}

func TestChangesBelowAnotherPrefixDoNotEndAWatch(t *testing.T) {
	servertest.Installed(t, "etcd-server")
	endpoints := []string{Etcd(t, "http", "")}
	own := dial(t, cluster.Connection{Endpoints: endpoints, Prefix: "/own/"})
	other := dial(t, cluster.Connection{Endpoints: endpoints, Prefix: "/other/"})
	write := []etcd.Write{{Key: "k", Value: []byte("1")}}
	_, revision, err := own.Write(t.Context(), write)
	must(t, err)
	_, _, err = other.Write(t.Context(), write)
	must(t, err)

	const longerThanAStall = 5 * time.Second
	ctx, cancel := context.WithCancel(t.Context()) // etcd would get a deadline too, and could end the watch first
	defer time.AfterFunc(longerThanAStall, cancel).Stop()
	err = own.Watch(ctx, revision, func([]etcd.Entry) error { return nil })
	if ctx.Err() == nil {
		t.Error(err)
	}
}
