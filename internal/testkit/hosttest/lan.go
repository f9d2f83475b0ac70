package hosttest

import (
	"net/netip"

	"luavs/engine/ha/simnet"
	"luavs/ipvs"
)

// A LANKernel is a simulated kernel with a link to one peer, so that two daemons hold real elections in virtual time.
type LANKernel struct {
	*ipvs.Memory
	*simnet.Port
}

// NewLAN returns the connected kernels of 10.0.0.2 and 10.0.0.3.
func NewLAN() (first, second *LANKernel) {
	firstPort, secondPort := simnet.NewPorts()
	firstPort.AddAddress(netip.MustParsePrefix("10.0.0.2/24"), 0)
	secondPort.AddAddress(netip.MustParsePrefix("10.0.0.3/24"), 0)
	return &LANKernel{ipvs.NewMemory(), firstPort}, &LANKernel{ipvs.NewMemory(), secondPort}
}
