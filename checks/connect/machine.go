package connect

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// cacheTime is how long the state of this machine is cached.
const cacheTime = time.Second

// A Machine knows the addresses of this machine, and whether it accepts packets from
// them. It reads them on demand, at most once a second. Any goroutine may use it;
// [NewMachine] makes one.
type Machine struct {
	addresses func() ([]net.Addr, error)
	accepts   func() bool // some interface takes packets from an address of this machine

	mu           sync.Mutex // guards what follows
	addrsRead    time.Time  // at the addresses
	own          map[netip.Addr]bool
	acceptsRead  time.Time // to what interfaces accept
	rejectsLocal bool
}

// NewMachine returns a Machine that has read nothing yet.
func NewMachine() *Machine {
	return &Machine{addresses: net.InterfaceAddrs, accepts: acceptsLocal}
}

// Addrs returns the addresses of all interfaces, without zones and with IPv4 addresses
// in their own form. The map is never changed later. If the kernel returns an error,
// the last addresses stay.
func (m *Machine) Addrs() map[netip.Addr]bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.addrs(time.Now())
}

// addrs returns the addresses; the caller holds mu.
func (m *Machine) addrs(now time.Time) map[netip.Addr]bool {
	if !m.addrsRead.IsZero() && now.Sub(m.addrsRead) < cacheTime {
		return m.own
	}
	all, err := m.addresses()
	m.addrsRead = now
	if err != nil {
		return m.own
	}
	m.own = make(map[netip.Addr]bool, len(all))
	for _, a := range all {
		if prefix, ok := a.(*net.IPNet); ok {
			addr, _ := netip.AddrFromSlice(prefix.IP)
			m.own[addr.Unmap()] = true
		}
	}
	return m.own
}

// Unheard returns why this machine drops packets from an address, or an empty text if
// it accepts them. Real servers send such packets under direct routing and tunnelling:
// they respond from the virtual address. IPv6 has no such rule.
func (m *Machine) Unheard(from netip.Addr) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if !from.Is4() || !m.addrs(now)[from] {
		return ""
	}
	if m.acceptsRead.IsZero() || now.Sub(m.acceptsRead) >= cacheTime {
		m.acceptsRead, m.rejectsLocal = now, !m.accepts()
	}
	if !m.rejectsLocal {
		return ""
	}
	return fmt.Sprintf("answers from %v, an address of this machine, are dropped: set net.ipv4.conf.IF.accept_local=1 for the interface where they arrive", from)
}

// acceptLocal are the settings that make an interface accept packets from an address
// of this machine (ip-sysctl: accept_local).
const acceptLocal = "/proc/sys/net/ipv4/conf/*/accept_local"

// acceptsLocal reports whether one of them is on, or cannot be read.
func acceptsLocal() bool {
	switches, _ := filepath.Glob(acceptLocal)
	on := func(file string) bool {
		text, err := os.ReadFile(file)
		return err != nil || strings.TrimSpace(string(text)) != "0"
	}
	return len(switches) == 0 || slices.ContainsFunc(switches, on)
}
