package vrrp

import (
	"encoding/json"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"
)

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// expectText requires a text to contain a part. An empty part requires an empty text.
func expectText(t *testing.T, what, got, part string) {
	t.Helper()
	if part == "" {
		expect(t, what, got, "")
	} else if !strings.Contains(got, part) {
		t.Errorf("%s: got %q, want it to contain %q", what, got, part)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got the error %q, want none", err)
	}
}

// host returns 10.0.0.n.
func host(n byte) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, n}) }

func onEth0(prefix string) Address {
	return Address{Prefix: netip.MustParsePrefix(prefix), Interface: "eth0"}
}

// testSpec returns a vrrp of two directors with the VIP 10.0.0.1.
func testSpec(version uint8) Spec {
	return Spec{
		Name:      "web",
		ID:        51,
		Interface: "eth0",
		Version:   version,
		Every:     time.Second,
		Peers:     []netip.Addr{host(2), host(3)},
		Addresses: []Address{onEth0("10.0.0.1/32")},
	}
}

// forgetful is a saver that saves nothing.
type forgetful struct{}

func (forgetful) Save(string, any) {}

func (forgetful) Recall() map[string][]byte { return nil }

// A disk is a saver that counts its writes.
type disk struct {
	records map[string][]byte
	writes  int
}

func newDisk() *disk { return &disk{records: map[string][]byte{}} }

func (d *disk) Recall() map[string][]byte { return d.records }

func (d *disk) Save(key string, value any) {
	d.writes++
	if value == nil {
		delete(d.records, key)
		return
	}
	d.records[key], _ = json.Marshal(value)
}
