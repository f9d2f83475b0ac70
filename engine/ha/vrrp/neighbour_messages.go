package vrrp

import (
	"net"
	"net/netip"
	"slices"
)

const macSize = 6

// These describe an ARP message for IPv4 over Ethernet; see RFC 826.
const (
	arpOperationAt = 7 // the low byte
	arpSenderMACAt = 8
	arpSenderIPAt  = 14
	arpSize        = 28

	arpOperationRequest = 1
	arpOperationReply   = 2
)

// These describe a message of IPv6 neighbour discovery with one option, which has a MAC; see RFC 4861.
const (
	ndTypeAt         = 0
	ndFlagsAt        = 4
	ndTargetAt       = 8
	ndOptionAt       = 24
	ndOptionLengthAt = 25
	ndMACAt          = 26
	ndSize           = 32

	ndSolicitation    = 135
	ndAdvertisement   = 136
	ndFlagRouter      = 0x80
	ndFlagOverride    = 0x20
	ndOptionSourceMAC = 1
	ndOptionTargetMAC = 2
	ndOptionLength    = 1 // in units of 8 bytes
)

var solicitedNodePrefix = netip.MustParsePrefix("ff02::1:ff00:0/104")

// arpRequest returns a request for an address. It is a gratuitous one if from is that address too.
func arpRequest(mac net.HardwareAddr, from, about netip.Addr) []byte {
	header := []byte{
		0x00, 0x01, // Ethernet
		0x08, 0x00, // IPv4
		macSize, net.IPv4len,
		0, arpOperationRequest,
	}
	unknownMAC := make([]byte, macSize)
	return slices.Concat(header, mac, from.AsSlice(), unknownMAC, about.AsSlice())
}

func neighbourSolicitation(mac net.HardwareAddr, about netip.Addr) []byte {
	return ndMessage(ndSolicitation, about, ndOptionSourceMAC, mac)
}

// neighbourAdvertisement has the router flag, without which servers would stop using the address as their gateway.
func neighbourAdvertisement(mac net.HardwareAddr, about netip.Addr) []byte {
	message := ndMessage(ndAdvertisement, about, ndOptionTargetMAC, mac)
	message[ndFlagsAt] = ndFlagRouter | ndFlagOverride
	return message
}

// ndMessage leaves the checksum to the kernel.
func ndMessage(messageType byte, about netip.Addr, option byte, mac net.HardwareAddr) []byte {
	message := make([]byte, ndSize)
	message[ndTypeAt] = messageType
	copy(message[ndTargetAt:], about.AsSlice())
	message[ndOptionAt] = option
	message[ndOptionLengthAt] = ndOptionLength
	copy(message[ndMACAt:], mac)
	return message
}

// solicitedNodeGroup returns the multicast group in which the owner of an IPv6 address listens for solicitations.
func solicitedNodeGroup(ip netip.Addr) netip.Addr {
	group := solicitedNodePrefix.Addr().As16()
	prefixSize := solicitedNodePrefix.Bits() / 8
	copy(group[prefixSize:], ip.AsSlice()[prefixSize:])
	return netip.AddrFrom16(group)
}

// parseAnswer returns the address and the MAC in an answer to a probe, or zero values for any other message.
func parseAnswer(message []byte, is6 bool) (netip.Addr, net.HardwareAddr) {
	if is6 {
		return parseNeighbourAdvertisement(message)
	}
	return parseARPReply(message)
}

func parseARPReply(message []byte) (netip.Addr, net.HardwareAddr) {
	if len(message) < arpSize || message[arpOperationAt] != arpOperationReply {
		return netip.Addr{}, nil
	}
	ip := netip.AddrFrom4([net.IPv4len]byte(message[arpSenderIPAt:]))
	return ip, message[arpSenderMACAt : arpSenderMACAt+macSize]
}

func parseNeighbourAdvertisement(message []byte) (netip.Addr, net.HardwareAddr) {
	if len(message) < ndSize || message[ndTypeAt] != ndAdvertisement || message[ndOptionAt] != ndOptionTargetMAC {
		return netip.Addr{}, nil
	}
	ip := netip.AddrFrom16([net.IPv6len]byte(message[ndTargetAt:]))
	return ip, message[ndMACAt : ndMACAt+macSize]
}
