//go:build !race

package e2e

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// A soakFault is what a machine does wrong. Each machine relays to the same honest servers, and spoils their responses
// in its own way.
type soakFault string

const (
	noFault    soakFault = "healthy"
	splits     soakFault = "splits"      // it sends small pieces
	vanishes   soakFault = "vanishes"    // it is silent in every second round
	isSilent   soakFault = "silent"      // none of its packets arrive
	isFrozen   soakFault = "frozen"      // it accepts connections, and sends nothing
	drips      soakFault = "drips"       // it is too slow for any check
	stalls     soakFault = "stalls"      // after fewBytes
	closes     soakFault = "closes"      // after fewBytes
	resets     soakFault = "resets"      // after fewBytes
	resetsLate soakFault = "resets-late" // after manyBytes, once the director has them
	isErratic  soakFault = "erratic"     // it stalls, closes or resets at a random byte
)

var soakFaults = []soakFault{noFault, splits, vanishes, isSilent, isFrozen, drips, stalls, closes, resets, resetsLate, isErratic}

const (
	fewBytes  = 3
	manyBytes = 64 << 10
)

// responds reports whether a machine with the fault passes on whole responses while it can be reached.
func (f soakFault) responds() bool { return f == noFault || f == splits || f == vanishes }

// isPredictable reports whether all runs of a check have the same result.
func (f soakFault) isPredictable() bool { return f != resetsLate && f != isErratic }

// A soakMachine is an address behind the link.
type soakMachine struct {
	name  string
	ip    netip.Addr
	fault soakFault
}

// soakMachines returns a machine for each fault, with IPv4 and with IPv6.
func soakMachines() (all []soakMachine) {
	for i, fault := range soakFaults {
		all = append(all,
			soakMachine{string(fault) + "-v4", netip.MustParseAddr(fmt.Sprint("10.9.0.", i+1)), fault},
			soakMachine{string(fault) + "-v6", netip.MustParseAddr(fmt.Sprint("fd09::", i+1)), fault})
	}
	return all
}

// at returns the address at which the machine relays to an honest server.
func (m soakMachine) at(server netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(m.ip, server.Port())
}

// setSilent drops all packets that the machine sends, or ends that.
func (m soakMachine) setSilent(t *testing.T, silent bool) {
	family, verb := "-4", "delete"
	if m.ip.Is6() {
		family = "-6"
	}
	if silent {
		verb = "add"
	}
	runScript(t, nil, fmt.Sprintf("ip %s rule %s from %v blackhole", family, verb, m.ip))
}

// relayTCP relays connections to a server until the test ends.
func (m soakMachine) relayTCP(t *testing.T, server netip.AddrPort) {
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(m.at(server)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			client, err := l.AcceptTCP()
			if err != nil {
				return
			}
			go m.relayConnection(t, client, server)
		}
	}()
}

// relayConnection holds the connection until the client ends it, so that a socket that the daemon forgets stays open.
func (m soakMachine) relayConnection(t *testing.T, client *net.TCPConn, to netip.AddrPort) {
	defer client.Close()
	server, err := net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(to))
	if err != nil {
		return
	}
	defer checktest.Reset(server) // this leaves no port in TIME_WAIT
	clientEnded := make(chan struct{})
	go func() {
		defer close(clientEnded)
		io.Copy(server, struct{ io.Reader }{client}) // splice would keep large pipes for idle connections
		server.CloseWrite()
		checktest.Hold(client)
	}()
	m.fault.send(t, client, struct{ io.Reader }{server})
	<-clientEnded
}

// send passes on a response with the fault.
func (f soakFault) send(t *testing.T, client *net.TCPConn, response io.Reader) {
	limit := int64(fewBytes)
	if f == isErratic {
		f = []soakFault{stalls, closes, resets}[rand.N(3)]
		limit = int64(randomSize(manyBytes))
	}
	switch f {
	case noFault, vanishes:
		io.Copy(client, response)
		client.CloseWrite()
	case splits:
		sendInPieces(client, response, time.Millisecond, func(sent int) int { return 1 + rand.N(fewBytes+sent) })
	case drips:
		sendInPieces(client, response, soakCheckTimeout, func(int) int { return 1 })
	case stalls:
		io.CopyN(client, response, limit)
	case closes:
		io.CopyN(client, response, limit)
		client.CloseWrite()
	case resets:
		io.CopyN(client, response, limit)
		checktest.Reset(client)
	case resetsLate:
		io.CopyN(client, response, manyBytes)
		checktest.AwaitAcknowledged(t, client)
		checktest.Reset(client)
	}
}

// sendInPieces pauses before each piece, whose largest size depends on the bytes that were sent before.
func sendInPieces(client *net.TCPConn, response io.Reader, pause time.Duration, size func(sent int) int) {
	defer client.CloseWrite()
	for sent := 0; ; {
		time.Sleep(pause)
		piece := make([]byte, min(size(sent), manyBytes))
		n, err := response.Read(piece)
		if err != nil {
			return
		}
		if _, err := client.Write(piece[:n]); err != nil {
			return
		}
		sent += n
	}
}

// randomSize returns a number from 1 to limit. Small ones are the most frequent.
func randomSize(limit int) int {
	const mostHalvings = 12
	return 1 + rand.N(limit>>rand.N(mostHalvings))
}

// relayUDP relays each datagram and its response until the test ends. Machines with a fault of TCP have no such port.
func (m soakMachine) relayUDP(t *testing.T, server netip.AddrPort) {
	if !m.fault.responds() {
		return
	}
	socket, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(m.at(server)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	go func() {
		for {
			request := make([]byte, largestDatagram)
			n, client, err := socket.ReadFromUDPAddrPort(request)
			if err != nil {
				return
			}
			go func() {
				response, err := exchangeDatagram(nil, server, request[:n], servertest.Patience)
				if err == nil {
					socket.WriteToUDPAddrPort(response, client)
				}
			}()
		}
	}()
}

// largestDatagram takes three packets on the link.
const largestDatagram = 4000

// exchangeDatagram returns the response to a request. If from is nil, the kernel chooses the port.
func exchangeDatagram(from *net.UDPAddr, to netip.AddrPort, request []byte, limit time.Duration) ([]byte, error) {
	c, err := net.DialUDP("udp", from, net.UDPAddrFromAddrPort(to))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(limit))
	if _, err := c.Write(request); err != nil {
		return nil, err
	}
	response := make([]byte, largestDatagram)
	n, err := c.Read(response)
	return response[:n], err
}
