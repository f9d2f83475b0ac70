package vrrp

import (
	"os"
	"testing"

	"github.com/mdlayher/netlink"
	"github.com/mdlayher/netlink/nltest"
	"golang.org/x/sys/unix"
)

// A bareKernel has no interfaces. It records all changes, and answers them with errno.
type bareKernel struct {
	errno   unix.Errno
	changes []netlink.HeaderType
}

func (k *bareKernel) network() *linux { return &linux{route: nltest.Dial(k.answer)} }

func (k *bareKernel) answer(requests []netlink.Message) ([]netlink.Message, error) {
	kind := requests[0].Header.Type
	if kind == unix.RTM_GETLINK {
		return nltest.Error(int(unix.ENODEV), requests)
	}
	k.changes = append(k.changes, kind)
	return nltest.Error(int(k.errno), requests)
}

func TestAVirtualLinkIsConfiguredOnlyOnceItExists(t *testing.T) {
	for _, tt := range []struct {
		name    string
		errno   unix.Errno
		want    []netlink.HeaderType
		wantErr error
	}{
		{"created", 0, []netlink.HeaderType{unix.RTM_NEWLINK, unix.RTM_SETLINK, unix.RTM_SETLINK}, nil},
		{"refused", unix.EPERM, []netlink.HeaderType{unix.RTM_NEWLINK}, unix.EPERM},
	} {
		kernel := &bareKernel{errno: tt.errno}

		err := kernel.network().add(virtualLink{name: "vrrp", parent: 2}, 0)

		expect(t, tt.name+": error", err, tt.wantErr)
		expect(t, tt.name+": requests", kernel.changes, tt.want)
	}
}

// The test reads the option of the real loopback interface, but only the fake kernel gets the change.
func TestAnOptionIsSetUnlessItIsKnownToBeHighEnough(t *testing.T) {
	if _, err := os.Stat("/proc/sys/net/ipv4/conf/lo/arp_ignore"); err != nil {
		t.Skipf("needs the options of lo: %v", err)
	}
	current, err := readOption(link{name: "lo"}, arpIgnore)
	must(t, err)
	for _, tt := range []struct {
		name, link  string
		value       int
		wantChanges int
	}{
		{"the same value", "lo", current, 0},
		{"a higher value", "lo", current + 1, 1},
		{"an unreadable option", "no such link", 0, 1},
	} {
		kernel := &bareKernel{}

		must(t, kernel.network().raise(link{name: tt.link}, arpIgnore, uint32(tt.value)))

		expect(t, "requests for "+tt.name, len(kernel.changes), tt.wantChanges)
	}
}
