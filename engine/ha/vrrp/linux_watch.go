package vrrp

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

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
