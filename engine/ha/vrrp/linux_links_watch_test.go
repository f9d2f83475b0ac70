package vrrp

import (
	"errors"
	"os"
	"testing"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/mdlayher/netlink"
	"github.com/mdlayher/netlink/nltest"
	"golang.org/x/sys/unix"
)

func TestOnlyTheRenewalOfAnAddressIsNoNews(t *testing.T) {
	var w watcher
	w.remember(linksOf(upLink("eth0", 2, "10.0.0.1/32")))
	for _, tt := range []struct {
		name   string
		kind   netlink.HeaderType
		prefix string
		want   bool
	}{
		{"a renewal", unix.RTM_NEWADDR, "10.0.0.1/32", false},
		{"an addition", unix.RTM_NEWADDR, "10.0.0.2/32", true},
		{"a removal", unix.RTM_DELADDR, "10.0.0.1/32", true},
	} {
		m := marshal(t, address{Address: onEth0(tt.prefix), index: 2}.message())
		m.Header.Type = tt.kind

		expect(t, tt.name+" is news", w.isNews(m), tt.want)
	}
}

func TestLostEventsCountAsAChangeOfEveryInterface(t *testing.T) {
	w := watcher{changes: map[int]int{}, overflows: 1}
	m := marshal(t, &rtnetlink.LinkMessage{Index: 2})
	m.Header.Type = unix.RTM_NEWLINK
	all := linksOf(upLink("eth0", 2), upLink("eth1", 3))

	w.count(m)
	w.remember(all)

	expect(t, "changes of the interface with an event", all.get("eth0").changes, 2)
	expect(t, "changes of the other", all.get("eth1").changes, 1)
}

func TestAnOverflowOfEventsIsNews(t *testing.T) {
	var w watcher
	events := nltest.Dial(func([]netlink.Message) ([]netlink.Message, error) { return nil, unix.ENOBUFS })

	hasNews, err := w.receive(events)

	must(t, err)
	expect(t, "has news", hasNews, true)
	expect(t, "overflows", w.overflows, 1)
}

func TestAWaitForAChangeFailsUnlessTheRestIsOver(t *testing.T) {
	for failure, want := range map[error]error{os.ErrDeadlineExceeded: nil, unix.EBADF: unix.EBADF} {
		var w watcher
		events := nltest.Dial(func([]netlink.Message) ([]netlink.Message, error) { return nil, failure })

		err := w.awaitChange(events, settleTime)

		if !errors.Is(err, want) {
			t.Errorf("after %q: got the error %v, want %v", failure, err, want)
		}
	}
}
