//go:build !race

package e2e

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

const (
	// largestUpload is long enough for the proxy to use pipes.
	largestUpload = 1 << 20

	// A client pauses between its visits, and gives up soon where it has no claim to a response.
	soakClientPause   = 300 * time.Millisecond
	soakClientGivesUp = 2 * time.Second
)

// A soakClientService is a virtual server of the proxy, whose servers echo what they get.
type soakClientService struct {
	protocol string
	addr     netip.AddrPort
	faults   []soakFault // of its machines
	owed     int         // so many bytes must come back, if the client has sent as many
}

func soakClientServices() (all []soakClientService) {
	for _, ip := range directorIPs {
		at := func(port uint16) netip.AddrPort { return netip.AddrPortFrom(ip, port) }
		all = append(all,
			soakClientService{"tcp", at(7001), []soakFault{noFault, splits}, largestUpload},
			soakClientService{"tcp", at(7002), []soakFault{resetsLate}, manyBytes},
			soakClientService{"tcp", at(7003), []soakFault{vanishes, isSilent, isFrozen, drips, stalls, closes, resets, isErratic}, 0},
			soakClientService{"udp", at(7004), []soakFault{noFault, vanishes, closes}, 0})
	}
	return all
}

// startSoakClients starts a client for each service. Each ends at its first error, which fails the test.
func startSoakClients(t *testing.T, director *soakDirector) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	stop = func() {
		cancel()
		clients.Wait()
	}
	t.Cleanup(stop)
	for _, s := range soakClientServices() {
		director.await(func() error {
			intact, err := s.visit(ctx)
			return errors.Join(err, servertest.Want(intact > 0, "%v has not responded", s))
		})
		clients.Go(func() { s.keepVisiting(ctx, t) })
	}
	return stop
}

func (s soakClientService) String() string {
	return fmt.Sprintf("%s %v %v", s.protocol, s.addr, s.faults)
}

func (s soakClientService) keepVisiting(ctx context.Context, t *testing.T) {
	total := 0
	for ctx.Err() == nil {
		intact, err := s.visit(ctx)
		if err != nil && ctx.Err() == nil {
			t.Errorf("%v: %v", s, err)
			return
		}
		total += intact
		time.Sleep(soakClientPause)
	}
	t.Logf("%v: %d bytes came back intact", s, total)
}

// visit sends random bytes, and returns how many came back. It is an error if one is damaged, or owed and missing.
func (s soakClientService) visit(ctx context.Context) (intact int, err error) {
	if s.protocol == "udp" {
		return s.visitWithDatagram()
	}
	sent := randomBytes(rand.Uint64(), randomSize(largestUpload))
	owed := min(len(sent), s.owed)
	got, err := s.echoStream(ctx, sent)
	switch {
	case !bytes.HasPrefix(sent, got):
		return 0, fmt.Errorf("the %d bytes that came back differ from the %d that were sent", len(got), len(sent))
	case len(got) < owed:
		return 0, fmt.Errorf("only %d of %d bytes came back (error: %v)", len(got), owed, err)
	}
	return len(got), nil
}

// visitWithDatagram sends from one of a few ports, because the proxy keeps a socket for each for minutes. A port always
// sends the same bytes, so that a late response is right too.
func (s soakClientService) visitWithDatagram() (intact int, err error) {
	const firstPort, ports = 9000, 8
	n := rand.N(ports)
	port := firstPort + n
	if s.addr.Addr().Is6() {
		port += ports
	}
	sent := randomBytes(uint64(port), largestDatagram>>n)
	got, err := exchangeDatagram(&net.UDPAddr{Port: port}, s.addr, sent, soakClientGivesUp)
	if err != nil {
		return 0, nil // datagrams may be lost
	}
	return len(got), servertest.Want(bytes.Equal(got, sent), "the datagram from port %d came back damaged", port)
}

func randomBytes(seed uint64, size int) []byte {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], seed)
	data := make([]byte, size)
	rand.NewChaCha8(key).Read(data)
	return data
}

func (s soakClientService) echoStream(ctx context.Context, sent []byte) ([]byte, error) {
	limit := servertest.Patience
	if s.owed == 0 {
		limit = soakClientGivesUp
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c, err := new(net.Dialer).DialTCP(ctx, "tcp", netip.AddrPort{}, s.addr)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { checktest.Reset(c) })
	go func() {
		c.Write(sent)
		c.CloseWrite()
	}()
	return io.ReadAll(c)
}
