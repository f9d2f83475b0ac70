package daemon

import (
	"net"
	"net/netip"
)

// DashboardConfig says where the daemon serves the dashboard.
type DashboardConfig struct {
	// Addr is the address to listen on. The zero value disables the dashboard.
	Addr netip.AddrPort

	// Names are the host names of reverse proxies in front of the dashboard.
	Names []string
}

func (c DashboardConfig) listen() (net.Listener, error) { return net.Listen("tcp", c.Addr.String()) }
