package discovery

import (
	"context"
	"errors"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
)

// startEtcd runs an empty etcd at an address until the test ends. It returns a function that runs etcdctl.
func startEtcd(t *testing.T, addr netip.AddrPort) (etcdctl func(args ...string)) {
	s := servertest.New(t, servertest.Root)
	s.Addr = addr
	command := "/usr/bin/etcd --data-dir DIR/data --listen-client-urls http://ADDR " +
		"--advertise-client-urls http://ADDR --listen-peer-urls http://" + servertest.Port(t).String()
	s.Start("etcd-server", command, func() error {
		return exec.Command("/usr/bin/etcdctl", "--endpoints", addr.String(), "endpoint", "health").Run()
	})
	etcdctl = func(args ...string) {
		t.Helper()
		flags := []string{"--endpoints", addr.String(), "--dial-timeout", "1m", "--command-timeout", "1m"}
		args = append(flags, args...)
		if out, err := exec.Command("/usr/bin/etcdctl", args...).CombinedOutput(); err != nil {
			t.Fatalf("etcdctl %v: %v: %s", args, err, out)
		}
	}
	etcdctl("put", "/web2/other", "192.168.9.9:80") // outside the prefix
	return etcdctl
}

// An etcdWatch is one run of Watch.
type etcdWatch struct {
	lists chan model.Listing
	ended chan error
}

func watchEtcd(t *testing.T, e *Etcd) etcdWatch {
	w := etcdWatch{make(chan model.Listing, 100), make(chan error, 1)}
	go func() { w.ended <- e.Watch(t.Context(), func(l model.Listing, _ error) { w.lists <- l }) }()
	return w
}

// expect checks the next list.
func (w etcdWatch) expect(t *testing.T, want string, reasons ...string) {
	t.Helper()
	select {
	case l := <-w.lists:
		compare(t, brief(l.Members), nil, want)
		skipped(t, l, reasons...)
	case err := <-w.ended:
		t.Fatalf("the watch ended: %v", err)
	case <-time.After(servertest.Patience):
		t.Fatalf("no list, want %q", want)
	}
}

func TestEtcd(t *testing.T) {
	servertest.Installed(t, "etcd-server", "etcd-client")
	addr := servertest.Port(t)
	connection := cluster.Connection{Endpoints: []string{"http://" + addr.String()}, Prefix: "/web/"}
	source := &Etcd{Connection: connection, Timeout: time.Minute}
	const a, b = "192.168.0.1:80*1(a)", `192.168.0.2:80*3(b)/drain{"new":true}`
	var w etcdWatch
	outer := t
	t.Run("changes", func(t *testing.T) {
		etcdctl := startEtcd(t, addr)
		etcdctl("put", "/web/a", "192.168.0.1:80")
		w = watchEtcd(outer, source)
		w.expect(t, a)
		etcdctl("put", "/web/b", `{"addr": "192.168.0.2:80", "weight": 3, "state": "drain", "tags": ["new"]}`)
		w.expect(t, a+" "+b)
		etcdctl("put", "/web/a", "{")
		w.expect(t, b, `key "a": not valid JSON`)
		etcdctl("del", "/web/a")
		w.expect(t, b)
		etcdctl("compact", "6") // the current revision
		etcdctl("put", "/web/::1", "")
		w.expect(t, "[::1]:0*1(::1) "+b)
		listed(t, source, "[::1]:0*1(::1) "+b)
	})
	t.Run("down", func(t *testing.T) {
		err := <-w.ended
		if err == nil || len(w.lists) > 0 {
			t.Errorf("the watch ended with %v after %d more lists, want an error and no list", err, len(w.lists))
		}
		listed(t, source, "! connection refused")
	})
	t.Run("restarted empty", func(t *testing.T) {
		etcdctl := startEtcd(t, addr)
		if listed(t, source, "").ReallyEmpty {
			t.Error("the empty list would remove all servers")
		}
		decoding := *source
		decoding.Decode = func(_ context.Context, key string, value []byte) (*Entry, error) {
			if key != "a" {
				return nil, errors.New("not mine")
			}
			e, err := ParseEntry(strings.TrimPrefix(string(value), "at "))
			return &e, err
		}
		w := watchEtcd(t, &decoding)
		w.expect(t, "")
		etcdctl("put", "/web/a", "at 192.168.0.1:80") // at a lower revision than before
		w.expect(t, a)
		etcdctl("put", "/web/b", "x")
		w.expect(t, a, `key "b": not mine`)
	})
}
