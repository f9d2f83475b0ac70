package config

import (
	"net/netip"
	"testing"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

func TestOnlyDeclaredSorryPagesAreListed(t *testing.T) {
	shop := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))}
	page := &sorrypage.Page{}
	c := &Config{Services: []model.Service{{Spec: shop, SorryPage: page}, {Spec: shop}}}

	addr := sorrypage.Destination(shop.ServiceKey).Addr
	if got := c.SorryPages(); len(got) != 1 || got[addr] != page {
		t.Errorf("got the pages %v, want only that at %v", got, addr)
	}
}
