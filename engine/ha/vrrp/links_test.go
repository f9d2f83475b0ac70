package vrrp

import (
	"fmt"
	"math"
	"net"
	"net/netip"
	"testing"
)

func TestTheLastRenewalOfAVIPIsFoundAcrossAWrapOfTheClock(t *testing.T) {
	for _, tt := range []struct{ first, second, want uint32 }{
		{10, 20, 20},
		{20, 10, 20},
		{math.MaxUint32, 5, 5},
		{math.MaxUint32, math.MaxUint32 - 1, math.MaxUint32},
	} {
		eth0 := upLink("eth0", 2, "10.0.0.1/32", "10.0.0.2/32", "10.0.0.9/24")
		eth0.addrs[0].renewed = tt.first
		eth0.addrs[1].renewed = tt.second
		eth0.addrs[2].renewed = 1000

		got := linksOf(eth0).lastRenewal(map[netip.Addr]bool{host(1): true, host(2): true})

		expect(t, fmt.Sprint("later of ", tt.first, tt.second), got, tt.want)
	}
}

func TestAVirtualMACIsNotTheDirectorsOwn(t *testing.T) {
	mac := Spec{ID: 51, Multicast: standardGroup6}.virtualLink(links{}).mac

	expect(t, "MAC", net.HardwareAddr(mac[:]).String(), "00:00:5e:00:02:33")
	expect(t, "is own", linksOf(link{mac: mac[:]}).isOwn(mac[:]), false)
}

func TestOfSeveralMacvlansTheFirstByNameIsFound(t *testing.T) {
	child := func(name string) link { return link{name: name, mac: macOf(1), macvlan: macvlan{parent: 2}} }

	got := linksOf(child("b"), child("a"), child("c")).findMacvlan(2, macOf(1))

	expect(t, "name", got, "a")
}
