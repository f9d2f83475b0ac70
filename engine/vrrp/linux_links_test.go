package vrrp

import (
	"bytes"
	"testing"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/jsimonetti/rtnetlink/v2/driver"
	"github.com/mdlayher/netlink"
	"github.com/mdlayher/netlink/nltest"
	"golang.org/x/sys/unix"
)

func TestALinkMayHaveTheCountersOfALaterKernel(t *testing.T) {
	mac := []byte{2, 0, 0, 0, 0, 1}
	m := rtnetlink.LinkMessage{Index: 7, Flags: unix.IFF_LOWER_UP, Attributes: &rtnetlink.LinkAttributes{Address: mac}}
	data, err := m.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	counters := nltest.MustMarshalAttributes([]netlink.Attribute{{Type: unix.IFLA_STATS64, Data: make([]byte, 400)}})
	l, err := parseLink(append(data, counters...))
	if err != nil || l.index != 7 || !l.up || !bytes.Equal(l.mac, mac) {
		t.Errorf("got %+v, %v", l, err)
	}
}

func TestOnlyAMacvlanWithTheVirtualMACOnTheInterfaceIsAdopted(t *testing.T) {
	const eth0, own = 2, "vrrp4.51.2"
	virtualMAC := []byte{0, 0, 0x5e, 0, 1, 51}
	private := &rtnetlink.LinkInfo{Kind: "macvlan", Data: &driver.Macvlan{Mode: new(driver.MacvlanModePrivate)}}
	for _, c := range []struct {
		what       string
		left       rtnetlink.LinkAttributes
		virtualMAC bool
		want       string
	}{
		{"keepalived's", rtnetlink.LinkAttributes{Address: virtualMAC, Type: eth0, Info: private}, true, "left"},
		{"without virtual_mac", rtnetlink.LinkAttributes{Address: virtualMAC, Type: eth0, Info: private}, false, own},
		{"another parent", rtnetlink.LinkAttributes{Address: virtualMAC, Type: eth0 + 1, Info: private}, true, own},
		{"another id", rtnetlink.LinkAttributes{Address: []byte{0, 0, 0x5e, 0, 1, 52}, Type: eth0, Info: private}, true, own},
		{"another kind", rtnetlink.LinkAttributes{Address: virtualMAC, Type: eth0, Info: &rtnetlink.LinkInfo{Kind: "vlan"}}, true, own},
	} {
		data, err := (&rtnetlink.LinkMessage{Index: 7, Attributes: &c.left}).MarshalBinary()
		if err != nil {
			t.Fatal(err)
		}
		left, err := parseLink(data)
		if err != nil {
			t.Fatal(err)
		}
		all := links{byName: map[string]link{"eth0": {index: eth0}, "left": left}}
		spec := Spec{Interface: "eth0", ID: 51, VirtualMAC: c.virtualMAC}
		if got := spec.virtualLink(all).name; got != c.want {
			t.Errorf("%s: it uses %s, want %s", c.what, got, c.want)
		}
	}
}
