package vrrp

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

// Times by the clock of the kernel, in hundredths of a second.
const (
	lastRenewed = 1000
	kernelNow   = 1250
)

// A usedHost has one interface, on which an earlier process may have left addresses.
type usedHost struct {
	simulated
	addrs []assigned
}

func (h *usedHost) read() (links, error) {
	eth0 := link{name: "eth0", index: 1, up: true, addrs: slices.Clone(h.addrs)}
	return links{byName: map[string]link{"eth0": eth0}}, nil
}

func (h *usedHost) add(s setting, _ time.Duration) error {
	if a, isAddress := s.(address); isAddress {
		h.remove(s)
		h.addrs = append(h.addrs, assigned{prefix: a.Prefix, renewed: kernelNow})
	}
	return nil
}

func (h *usedHost) remove(s setting) error {
	if a, isAddress := s.(address); isAddress {
		h.addrs = slices.DeleteFunc(h.addrs, func(there assigned) bool { return there.prefix == a.Prefix })
	}
	return nil
}

func (h *usedHost) prefixes() (all []string) {
	for _, a := range h.addrs {
		all = append(all, a.prefix.String())
	}
	slices.Sort(all)
	return all
}

func TestAHolderAdoptsAddressesOnlyIfOneIsPresent(t *testing.T) {
	const own, first, second = "10.0.0.9/24", "10.0.0.1/32", "10.0.0.2/32"
	declared := []Address{onEth0(first), onEth0(second)}
	adopted := outcome{holds: true, silence: (kernelNow - lastRenewed) * centisecond}
	for _, tt := range []struct {
		name          string
		before, after []string
		want          outcome
	}{
		{"none is present", []string{own}, []string{own}, outcome{}},
		{"all are present", []string{first, second, own}, []string{first, second, own}, adopted},
		{"only the second is present", []string{second, own}, []string{first, second, own}, adopted},
		{"one has another length", []string{"10.0.0.1/24", own}, []string{first, second, own}, adopted},
	} {
		t.Run(tt.name, func(t *testing.T) {
			host := &usedHost{}
			for _, prefix := range tt.before {
				host.addrs = append(host.addrs, assigned{prefix: netip.MustParsePrefix(prefix), renewed: lastRenewed})
			}
			present, _ := host.read()
			syncer := newSyncer(host)
			go syncer.run(t.Context(), func(string) {})
			h := newHolder(host, syncer)

			h.adopt(wish{spec: Spec{ID: 1, Interface: "eth0", Addresses: declared}, links: present}, lastRenewed)

			if h.outcome != tt.want {
				t.Errorf("got the outcome %+v, want %+v", h.outcome, tt.want)
			}
			if got := host.prefixes(); !slices.Equal(got, tt.after) {
				t.Errorf("got the addresses %v, want %v", got, tt.after)
			}
		})
	}
}
