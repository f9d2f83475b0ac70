package connect

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A fakeMachine has the addresses in text, and counts how often they are read.
type fakeMachine struct {
	Machine
	text                        string // "10.0.0.1 2001:db8::1", or "?" if the kernel returns an error
	acceptsOwn                  bool   // an interface accepts packets from addresses of this machine
	addrsReads, acceptsOwnReads int
}

func newFakeMachine(text string) *fakeMachine {
	m := &fakeMachine{text: text}
	m.addresses = func() (all []net.Addr, err error) {
		m.addrsReads++
		if m.text == "?" {
			return nil, errors.New("no buffer space available")
		}
		for word := range strings.FieldsSeq(m.text) {
			all = append(all, &net.IPNet{IP: net.ParseIP(word), Mask: net.CIDRMask(24, 128)})
		}
		return all, nil
	}
	m.accepts = func() bool { m.acceptsOwnReads++; return m.acceptsOwn }
	return m
}

func (m *fakeMachine) has() string {
	var all []string
	for a := range m.Addrs() {
		all = append(all, a.String())
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestMachineReadsOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newFakeMachine("10.0.0.1 2001:db8::1")
		vip := netip.MustParseAddr("10.0.0.1")
		for range 100 {
			if got := m.has(); got != "10.0.0.1 2001:db8::1" {
				t.Fatalf("it has %q", got)
			}
			if why := m.Unheard(vip); !strings.Contains(why, "10.0.0.1") || !strings.Contains(why, "accept_local=1") {
				t.Fatalf("unheard: %q", why)
			}
			time.Sleep(cacheTime / 200)
		}
		if m.addrsReads != 1 || m.acceptsOwnReads != 1 {
			t.Errorf("in half a second it looked %d and %d times", m.addrsReads, m.acceptsOwnReads)
		}
		time.Sleep(cacheTime)
		m.acceptsOwn = true
		if why := m.Unheard(vip); why != "" {
			t.Errorf("an interface accepts them: %q", why)
		}
		time.Sleep(cacheTime)
		m.text, m.acceptsOwn = "10.0.0.2", false
		if got, why := m.has(), m.Unheard(vip); got != "10.0.0.2" || why != "" {
			t.Errorf("the address left: it has %q, unheard: %q", got, why)
		}
		time.Sleep(cacheTime)
		m.text = "?"
		if got := m.has(); got != "10.0.0.2" {
			t.Errorf("the kernel does not tell: it has %q", got)
		}
	})
}

func TestUnheardOfOtherAddresses(t *testing.T) {
	m := newFakeMachine("10.0.0.1 2001:db8::1")
	for _, from := range []string{"192.0.2.1", "::1", "2001:db8::1", "2001:db8::2"} {
		if why := m.Unheard(netip.MustParseAddr(from)); why != "" {
			t.Errorf("%s: %s", from, why)
		}
	}
	if why := m.Unheard(netip.Addr{}); why != "" {
		t.Errorf("no address: %s", why)
	}
}

func TestMachineHasLoopback(t *testing.T) {
	m, loopback := NewMachine(), netip.MustParseAddr("127.0.0.1")
	if own := m.Addrs(); !own[loopback] {
		t.Errorf("its addresses are %v", own)
	}
	if why := m.Unheard(loopback); why != "" && !strings.Contains(why, "accept_local=1") {
		t.Errorf("our own: %s", why)
	}
}

// BenchmarkUnheard measures a call with a cached state, as when many checks time out.
func BenchmarkUnheard(b *testing.B) {
	m := NewMachine()
	for b.Loop() {
		m.Unheard(netip.MustParseAddr("127.0.0.1"))
	}
}
