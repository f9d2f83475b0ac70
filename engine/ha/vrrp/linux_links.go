package vrrp

import (
	"context"
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/jsimonetti/rtnetlink/v2/driver"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The interfaces and their addresses are read through rtnetlink, and all are read again when the kernel reports a change.

const (
	macvlanKind = "macvlan"
	uint32Size  = 4
)

// linkMessage returns a message about the interface with a name.
func linkMessage(name string) *rtnetlink.LinkMessage {
	return &rtnetlink.LinkMessage{Attributes: &rtnetlink.LinkAttributes{Name: name}}
}

func (n *linux) lookUp(name string) (link, error) {
	replies, err := n.request(unix.RTM_GETLINK, 0, linkMessage(name))
	if errors.Is(err, unix.ENODEV) {
		return link{}, nil
	}
	if err != nil || len(replies) == 0 {
		return link{}, err
	}
	return parseLink(replies[0].Data)
}

func (n *linux) read() (links, error) {
	linkReplies, err := n.request(unix.RTM_GETLINK, netlink.Dump, &rtnetlink.LinkMessage{})
	if err != nil {
		return links{}, err
	}
	addressReplies, err := n.request(unix.RTM_GETADDR, netlink.Dump, &rtnetlink.AddressMessage{})
	if err != nil {
		return links{}, err
	}
	return parseLinks(linkReplies, addressReplies)
}

// parseLinks joins a dump of the interfaces with one of their addresses.
func parseLinks(linkReplies, addressReplies []netlink.Message) (links, error) {
	addrs := map[int][]assigned{}
	for _, reply := range addressReplies {
		index, a, isUsable := parseAddress(reply.Data)
		if isUsable {
			addrs[index] = append(addrs[index], a)
		}
	}
	all := links{byName: map[string]link{}}
	for _, reply := range linkReplies {
		l, err := parseLink(reply.Data)
		if err != nil {
			return links{}, err
		}
		l.addrs = addrs[l.index]
		all.byName[l.name] = l
	}
	return all, nil
}

// parseLink gives only the header to rtnetlink, which refuses the attributes whenever a new kernel adds a
// counter to the statistics, as Linux 5.19 did.
func parseLink(data []byte) (link, error) {
	var header rtnetlink.LinkMessage
	headerEnd := min(len(data), unix.SizeofIfInfomsg)
	if err := header.UnmarshalBinary(data[:headerEnd]); err != nil {
		return link{}, err
	}
	attributes, err := netlink.UnmarshalAttributes(data[headerEnd:])
	l := link{
		name:    unix.ByteSliceToString(attributeAt(attributes, unix.IFLA_IFNAME)),
		index:   int(header.Index),
		mtu:     uint32At(attributes, unix.IFLA_MTU),
		mac:     attributeAt(attributes, unix.IFLA_ADDRESS),
		up:      header.Flags&unix.IFF_LOWER_UP != 0,
		macvlan: parseMacvlan(attributes),
	}
	return l, err
}

// parseMacvlan returns zero unless the attributes are those of a macvlan.
func parseMacvlan(attributes []netlink.Attribute) macvlan {
	parent := uint32At(attributes, unix.IFLA_LINK)
	kind := attributeAt(attributes, unix.IFLA_LINKINFO, unix.IFLA_INFO_KIND)
	if unix.ByteSliceToString(kind) != macvlanKind || parent == 0 {
		return macvlan{}
	}
	mode := uint32At(attributes, unix.IFLA_LINKINFO, unix.IFLA_INFO_DATA, unix.IFLA_MACVLAN_MODE)
	m := macvlan{bridged: driver.MacvlanMode(mode) == driver.MacvlanModeBridge}
	isParentLocal := attributeAt(attributes, unix.IFLA_LINK_NETNSID) == nil
	if isParentLocal {
		m.parent = int(parent)
	}
	return m
}

// attributeAt returns the data at a path of nested types, from the outside in, or nil.
func attributeAt(attributes []netlink.Attribute, path ...uint16) []byte {
	i := slices.IndexFunc(attributes, func(a netlink.Attribute) bool { return a.Type&^netlink.Nested == path[0] })
	if i < 0 {
		return nil
	}
	if len(path) == 1 {
		return attributes[i].Data
	}
	inner, err := netlink.UnmarshalAttributes(attributes[i].Data)
	if err != nil {
		return nil
	}
	return attributeAt(inner, path[1:]...)
}

// uint32At returns the number at a path of nested types, or 0.
func uint32At(attributes []netlink.Attribute, path ...uint16) uint32 {
	data := attributeAt(attributes, path...)
	if len(data) != uint32Size {
		return 0
	}
	return binary.NativeEndian.Uint32(data)
}

// parseAddress returns the address in a message, and the index of its interface. An address is not usable while
// duplicate address detection is in progress.
func parseAddress(data []byte) (index int, a assigned, isUsable bool) {
	var m rtnetlink.AddressMessage
	err := m.UnmarshalBinary(data)
	if err != nil || m.Attributes == nil {
		return 0, assigned{}, false
	}
	ip, ok := netip.AddrFromSlice(m.Attributes.Local)
	if !ok {
		ip, ok = netip.AddrFromSlice(m.Attributes.Address)
	}
	a = assigned{prefix: netip.PrefixFrom(ip, int(m.PrefixLength)), renewed: m.Attributes.CacheInfo.Updated}
	isTentative := m.Flags&unix.IFA_F_TENTATIVE != 0 && m.Flags&unix.IFA_F_NODAD == 0
	return int(m.Index), a, ok && !isTentative
}

const (
	// settleTime is long enough for all events of one change to arrive.
	settleTime = 10 * time.Millisecond

	// The watcher rests restFactor times as long as a reading takes, which limits its CPU use with many interfaces.
	restFactor = 4

	// rewatchEvery is how often the watcher starts again after errors.
	rewatchEvery = time.Second
)

// watch publishes an error of the watcher, and starts it again.
func (n *linux) watch(ctx context.Context, publish func(links, error)) {
	w := &watcher{linux: n, changes: map[int]int{}}
	repeat(ctx, rewatchEvery, func() {
		err := w.run(ctx, publish)
		if ctx.Err() == nil {
			publish(links{}, err)
		}
	})
}

// A watcher reads the interfaces again when the kernel reports a change. The events only say that there is
// one, so a lost event leaves no wrong picture.
type watcher struct {
	*linux

	// known has the addresses of the last reading.
	known map[placedPrefix]bool

	// changes counts the events of each interface, by index. overflows counts how often events were lost, which is
	// taken as a change of every interface.
	changes   map[int]int
	overflows int
}

// A placedPrefix is an address with the index of its interface.
type placedPrefix struct {
	index  int
	prefix netip.Prefix
}

// run publishes readings until ctx ends or an error occurs. It subscribes first, so that it misses no change.
func (w *watcher) run(ctx context.Context, publish func(links, error)) error {
	const groups = unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR
	events, err := netlink.Dial(unix.NETLINK_ROUTE, &netlink.Config{Groups: groups, MessageBufferSize: netlinkBuffer})
	if err != nil {
		return err
	}
	defer events.Close()
	cancelClose := context.AfterFunc(ctx, func() { events.Close() })
	defer cancelClose()

	for {
		began := time.Now()
		all, err := w.read()
		if err != nil {
			return err
		}
		rest := max(settleTime, restFactor*time.Since(began))
		w.remember(all)
		publish(all, nil)
		if err := w.awaitChange(events, rest); err != nil {
			return err
		}
	}
}

// remember notes the addresses of a reading, and gives its links their counts of changes.
func (w *watcher) remember(all links) {
	counted := w.changes
	w.changes = map[int]int{}
	w.known = map[placedPrefix]bool{}
	for name, l := range all.byName {
		w.changes[l.index] = counted[l.index]
		l.changes = counted[l.index] + w.overflows
		all.byName[name] = l
		for _, a := range l.addrs {
			w.known[placedPrefix{index: l.index, prefix: a.prefix}] = true
		}
	}
}

// awaitChange waits for an event that outdates the last reading, and keeps receiving for the time to rest.
func (w *watcher) awaitChange(events *netlink.Conn, rest time.Duration) error {
	events.SetReadDeadline(time.Time{})
	isResting := false
	for {
		hasNews, err := w.receive(events)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		}
		if err != nil {
			return err
		}
		if hasNews && !isResting {
			isResting = true
			events.SetReadDeadline(time.Now().Add(rest))
		}
	}
}

func (w *watcher) receive(events *netlink.Conn) (hasNews bool, err error) {
	messages, err := events.Receive()
	if errors.Is(err, unix.ENOBUFS) {
		w.overflows++
		return true, nil
	}
	for _, m := range messages {
		w.count(m)
		hasNews = hasNews || w.isNews(m)
	}
	return hasNews, err
}

// count records the change of an interface. If its message is malformed, the next reading reports that.
func (w *watcher) count(m netlink.Message) {
	if m.Header.Type == unix.RTM_NEWLINK {
		l, _ := parseLink(m.Data)
		w.changes[l.index]++
	}
}

// isNews reports whether an event outdates the last reading. Most events are renewals of our own VIPs, which do not.
func (w *watcher) isNews(m netlink.Message) bool {
	if m.Header.Type != unix.RTM_NEWADDR {
		return true
	}
	index, a, isUsable := parseAddress(m.Data)
	wasUsable := w.known[placedPrefix{index: index, prefix: a.prefix}]
	return isUsable != wasUsable
}
