package vrrp

import (
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

const (
	netlinkTimeout = 2 * time.Second

	// netlinkBuffer is large enough for any message, which saves a system call to ask for its size.
	netlinkBuffer = 256 << 10
)

// linux is the real network. It keeps its sockets, so that it works when no file descriptor is free.
type linux struct {
	// mu guards route, which is opened on demand.
	mu    sync.Mutex
	route *netlink.Conn

	ipvs *ipvs.Client

	announcer
}

func newLinux() *linux { return &linux{announcer: announcer{sockets: map[uint8]int{}}} }

// syncDaemons connects to IPVS on first use. Only the syncer's goroutine may call it.
func (n *linux) syncDaemons() (ipvs.SyncDaemons, error) {
	if n.ipvs == nil {
		client, err := ipvs.Dial()
		if err != nil {
			return nil, err
		}
		n.ipvs = client
	}
	return n.ipvs, nil
}

// change is request for a message to which the kernel replies only with an acknowledgement.
func (n *linux) change(
	kind netlink.HeaderType, flags netlink.HeaderFlags, m rtnetlink.Message, extra ...netlink.Attribute,
) error {
	_, err := n.request(kind, flags|netlink.Acknowledge, m, extra...)
	return err
}

// request sends a message, followed by attributes that rtnetlink does not encode, and returns the replies.
func (n *linux) request(
	kind netlink.HeaderType, flags netlink.HeaderFlags, m rtnetlink.Message, extra ...netlink.Attribute,
) ([]netlink.Message, error) {
	body, err := m.MarshalBinary()
	if err != nil {
		return nil, err
	}
	tail, err := netlink.MarshalAttributes(extra)
	if err != nil {
		return nil, err
	}
	header := netlink.Header{Type: kind, Flags: netlink.Request | flags}
	return n.execute(netlink.Message{Header: header, Data: append(body, tail...)})
}

// execute returns the replies to a message. If the kernel refuses it, the error is a bare [unix.Errno].
func (n *linux) execute(m netlink.Message) ([]netlink.Message, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.route == nil {
		route, err := netlink.Dial(unix.NETLINK_ROUTE, &netlink.Config{MessageBufferSize: netlinkBuffer})
		if err != nil {
			return nil, err
		}
		n.route = route
	}

	n.route.SetDeadline(time.Now().Add(netlinkTimeout))
	replies, err := n.route.Execute(m)
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return nil, errno
	}
	if err != nil {
		// The reply may still arrive, and would be taken for that to the next request.
		n.route.Close()
		n.route = nil
	}
	return replies, err
}

func family(ip netip.Addr) uint8 {
	if ip.Is6() {
		return unix.AF_INET6
	}
	return unix.AF_INET
}
