package vrrp

import (
	"fmt"
	"net/netip"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func wishFor(spec Spec) wish { return wish{spec: spec, links: linksOf(upLink("eth0", 2))} }

func TestEachAnnouncementHasItsCountOfPackets(t *testing.T) {
	for count, want := range map[int]int{0: 1, 1: 1, 5: 5} {
		kernel := newFakeHost()
		spec := testSpec(3)
		spec.GARP.Count = count

		newHolder(kernel, nil).announce(wishFor(spec))

		expect(t, fmt.Sprint("packets with the count ", count), len(kernel.takeCalls(announceVIP)), want)
	}
}

func TestAVIPGetsNoRouteToAPartOfTheHostsSubnet(t *testing.T) {
	for present, want := range map[string]bool{
		"10.0.5.2/16": true,
		"10.0.0.2/24": false, // perhaps another VIP
		"10.0.0.2/25": false,
		"10.1.0.2/16": false,
		"10.0.0.1/16": false, // the VIP itself, before an edit
	} {
		for _, hasVirtualMAC := range []bool{false, true} {
			spec := testSpec(3)
			spec.VirtualMAC = hasVirtualMAC
			all := linksOf(upLink("eth0", 2, present))
			vip := onEth0("10.0.0.1/24")

			placed := spec.addressOn(vip, spec.carrier(vip, all, upLink("vrrp4.51.2", 3)), all)

			expect(t, "no route beside "+present, placed.message().Attributes.Flags&unix.IFA_F_NOPREFIXROUTE != 0, want)
		}
	}
}

func TestWhatAHolderPlaces(t *testing.T) {
	subnet := netip.MustParsePrefix("10.2.0.0/24")
	for _, tt := range []struct {
		name   string
		change func(*Spec)
		want   []string
	}{
		{"a VIP without its interface", func(s *Spec) { s.Addresses[0].Interface = "eth9" }, nil},
		{"an IPv4 subnet", func(s *Spec) { s.Addresses[0] = onEth0("10.0.0.1/24") }, []string{
			"set eth0/promote_secondaries=1", "add 10.0.0.1/24 on eth0",
		}},
		{"an IPv6 subnet", func(s *Spec) { s.Addresses[0] = onEth0("fd00::1/64") }, []string{
			"add fd00::1/64 on eth0", "add route fd00::/64",
		}},
		{"a route", func(s *Spec) { s.Routes = []Route{{To: subnet, Interface: "eth0"}} }, []string{
			addVIP, "add route 10.2.0.0/24",
		}},
		{"a route without its interface", func(s *Spec) { s.Routes = []Route{{Interface: "eth9"}} }, []string{addVIP}},
		{"a rule", func(s *Spec) { s.Rules = []Rule{{From: subnet, To: subnet}} }, []string{
			addVIP, "add rule from 10.2.0.0/24 to 10.2.0.0/24",
		}},
		{"a virtual MAC", func(s *Spec) { s.VirtualMAC = true }, []string{
			"add interface vrrp4.51.2 for the virtual MAC",
			"set eth0/arp_ignore=1", "set eth0/arp_announce=2",
			"set vrrp4.51.2/arp_ignore=1", "set vrrp4.51.2/rp_filter=2",
			addVIP,
		}},
	} {
		kernel := newFakeHost()
		h := newHolder(kernel, nil)
		spec := testSpec(3)
		tt.change(&spec)

		h.place(wishFor(spec))

		expect(t, "requests for "+tt.name, kernel.takeCalls(""), tt.want)
		expect(t, "outcome of "+tt.name, h.outcome, outcome{})
	}
}

func TestOnlyARefusalOfAVIPOrOfItsInterfaceIsARejection(t *testing.T) {
	const addLink = "add interface vrrp4.51.2 for the virtual MAC"
	const addRoute = "add route 10.2.0.0/24"
	spec := testSpec(3)
	spec.VirtualMAC = true
	spec.Routes = []Route{{To: netip.MustParsePrefix("10.2.0.0/24")}}
	for _, tt := range []struct {
		call string
		err  error
		want outcome
	}{
		{addVIP, syscall.EINVAL, outcome{rejection: "cannot " + addVIP + ": invalid argument"}},
		{addVIP, syscall.ENODEV, outcome{problem: addVIP + ": no such device"}},
		{addLink, syscall.EINVAL, outcome{rejection: "cannot " + addLink + ": invalid argument"}},
		{addLink, os.ErrDeadlineExceeded, outcome{problem: addLink + ": i/o timeout"}},
		{addRoute, syscall.EINVAL, outcome{problem: addRoute + ": invalid argument"}},
	} {
		kernel := newFakeHost()
		kernel.fail(tt.call, tt.err)
		h := newHolder(kernel, nil)

		h.place(wishFor(spec))

		expect(t, "outcome", h.outcome, tt.want)
	}
}

func TestARejectedVIPIsNotAnnounced(t *testing.T) {
	spec := testSpec(3)
	spec.Addresses = append(spec.Addresses, onEth0("10.0.0.7/32"))
	kernel := newFakeHost()
	kernel.fail(addVIP, syscall.EPERM)
	h := newHolder(kernel, nil)
	h.place(wishFor(spec))

	h.announce(wishFor(spec))

	expect(t, "announcements", kernel.takeCalls("announce"), []string{"announce 10.0.0.7 on eth0"})
}

func TestSettingsAreRemovedInReverseAndFailuresAreRetried(t *testing.T) {
	spec := testSpec(3)
	spec.Routes = []Route{{To: netip.MustParsePrefix("10.2.0.0/24")}}
	kernel := newFakeHost()
	h := newHolder(kernel, nil)
	h.place(wishFor(spec))

	kernel.fail(removeVIP, syscall.EPERM)
	h.removeAll()
	expect(t, "first removals", kernel.takeCalls("remove"), []string{"remove route 10.2.0.0/24", removeVIP})
	expectText(t, "problem", h.problem, removeVIP)

	kernel.fail(removeVIP, nil)
	h.removeAll()
	expect(t, "second removals", kernel.takeCalls("remove"), []string{removeVIP})
	expect(t, "problem after them", h.problem, "")
}
