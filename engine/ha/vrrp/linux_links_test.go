package vrrp

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/jsimonetti/rtnetlink/v2/driver"
	"github.com/mdlayher/netlink"
	"github.com/mdlayher/netlink/nltest"
	"golang.org/x/sys/unix"
)

func TestALinkMayHaveTheCountersOfALaterKernel(t *testing.T) {
	mac := []byte{2, 0, 0, 0, 0, 1}
	attributes := &rtnetlink.LinkAttributes{Name: "eth0", Address: mac, MTU: 1500}
	m := marshal(t, &rtnetlink.LinkMessage{Index: 7, Flags: unix.IFF_LOWER_UP, Attributes: attributes})
	counters := nltest.MustMarshalAttributes([]netlink.Attribute{{Type: unix.IFLA_STATS64, Data: make([]byte, 400)}})

	got, err := parseLink(append(m.Data, counters...))

	must(t, err)
	expect(t, "link", got, link{name: "eth0", index: 7, up: true, mac: mac, mtu: 1500})
}

func marshal(t *testing.T, m rtnetlink.Message) netlink.Message {
	t.Helper()
	data, err := m.MarshalBinary()
	must(t, err)
	return netlink.Message{Data: data}
}

func TestOnlyAMacvlanWithTheVirtualMACOnTheInterfaceIsAdopted(t *testing.T) {
	const eth0 = 2
	const own = "vrrp4.51.2"
	private := &rtnetlink.LinkInfo{Kind: "macvlan", Data: &driver.Macvlan{Mode: new(driver.MacvlanModePrivate)}}
	for _, tt := range []struct {
		name       string
		id         byte
		parent     uint32
		info       *rtnetlink.LinkInfo
		virtualMAC bool
		want       string
	}{
		{"keepalived's", 51, eth0, private, true, "left"},
		{"without virtual_mac", 51, eth0, private, false, own},
		{"another parent", 51, eth0 + 1, private, true, own},
		{"another id", 52, eth0, private, true, own},
		{"another kind", 51, eth0, &rtnetlink.LinkInfo{Kind: "vlan"}, true, own},
	} {
		mac := []byte{0, 0, 0x5e, 0, 1, tt.id}
		attributes := &rtnetlink.LinkAttributes{Address: mac, Type: tt.parent, Info: tt.info}
		left, err := parseLink(marshal(t, &rtnetlink.LinkMessage{Index: 7, Attributes: attributes}).Data)
		must(t, err)
		spec := Spec{Interface: "eth0", ID: 51, VirtualMAC: tt.virtualMAC}

		got := spec.virtualLink(links{byName: map[string]link{"eth0": {index: eth0}, "left": left}})

		expect(t, tt.name, got.name, tt.want)
	}
}

func TestATentativeAddressIsLeftOut(t *testing.T) {
	eth0 := linkMessage("eth0")
	eth0.Index = 2
	for flags, want := range map[uint8]bool{
		0:                                       true,
		unix.IFA_F_TENTATIVE:                    false,
		unix.IFA_F_TENTATIVE | unix.IFA_F_NODAD: true,
	} {
		m := address{Address: onEth0("fd00::1/64"), index: 2}.message()
		m.Flags = flags
		replies := map[netlink.HeaderType]netlink.Message{
			unix.RTM_GETLINK: marshal(t, eth0),
			unix.RTM_GETADDR: marshal(t, m),
		}

		all, err := answering(replies, 0).read()

		must(t, err)
		got := all.get("eth0").has(netip.MustParseAddr("fd00::1"))
		expect(t, fmt.Sprintf("is present with the flags %#x", flags), got, want)
	}
}

func TestAMissingInterfaceIsNoError(t *testing.T) {
	present := map[netlink.HeaderType]netlink.Message{unix.RTM_GETLINK: marshal(t, &rtnetlink.LinkMessage{Index: 2})}
	for _, tt := range []struct {
		name       string
		host       *linux
		wantExists bool
		wantErr    error
	}{
		{"present", answering(present, 0), true, nil},
		{"missing", answering(nil, unix.ENODEV), false, nil},
		{"refused", answering(nil, unix.EPERM), false, unix.EPERM},
	} {
		l, err := tt.host.lookUp("eth0")

		expect(t, tt.name+": exists", l.exists(), tt.wantExists)
		expect(t, tt.name+": error", err, tt.wantErr)
	}
}

// answering returns a network whose kernel has one reply to each type of request, and refuses the others with errno.
func answering(replies map[netlink.HeaderType]netlink.Message, errno unix.Errno) *linux {
	answer := func(requests []netlink.Message) ([]netlink.Message, error) {
		reply, ok := replies[requests[0].Header.Type]
		if !ok {
			return nltest.Error(int(errno), requests)
		}
		reply.Header = requests[0].Header
		return []netlink.Message{reply}, nil
	}
	return &linux{route: nltest.Dial(answer)}
}
