package passive

import (
	"context"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// A listener reads at most maxRefusals packets in a row, and then sleeps for refusalDelay. That bounds its cost,
// whatever clients do.
const (
	maxRefusals  = 64
	refusalDelay = 20 * time.Millisecond
)

// An ipVersion is an index into arrays that have one element for IPv4 and one for IPv6.
type ipVersion int

const (
	ipv4 ipVersion = iota
	ipv6
	ipVersions
)

// natFamilies says for each IP version whether an observed server is behind NAT.
type natFamilies [ipVersions]bool

func (n *natFamilies) add(load ipvs.Load) {
	if !load.NAT {
		return
	}
	if load.Addr.Addr().Is4() {
		n[ipv4] = true
	} else {
		n[ipv6] = true
	}
}

// refusalListeners report the servers behind NAT that refuse connections. In the IPVS table, a refused connection looks
// like a short request. But the server's response passes through the director, where a packet socket can see it.
//
// Such a socket slows down every packet of its IP version a little, so it is open only while it is needed.
type refusalListeners struct {
	// refusers receives sets of servers that have just refused a connection.
	refusers chan map[netip.AddrPort]bool

	// stop closes the socket of an IP version. It is nil while that socket is closed.
	stop [ipVersions]context.CancelFunc

	running sync.WaitGroup
}

func newRefusalListeners() *refusalListeners {
	return &refusalListeners{refusers: make(chan map[netip.AddrPort]bool)}
}

// listenFor opens the sockets that are needed and closes the others. If it fails to open one, it still handles the
// other, and the next call tries again.
func (l *refusalListeners) listenFor(needed natFamilies) error {
	var lastErr error
	for version := range ipVersions {
		if !needed[version] {
			l.stopListening(version)
			continue
		}
		if err := l.startListening(version); err != nil {
			lastErr = err
		}
	}
	return lastErr
}

func (l *refusalListeners) startListening(version ipVersion) error {
	if l.stop[version] != nil {
		return nil
	}
	socket, err := openRefusalSocket(version)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	l.stop[version] = cancel
	l.running.Go(func() { l.listen(ctx, socket) })
	return nil
}

func (l *refusalListeners) stopListening(version ipVersion) {
	if stop := l.stop[version]; stop != nil {
		stop()
		l.stop[version] = nil
	}
}

// close returns once all sockets are closed.
func (l *refusalListeners) close() {
	for version := range ipVersions {
		l.stopListening(version)
	}
	l.running.Wait()
}

// listen reports the refusals on a socket until ctx is cancelled, and then closes the socket.
func (l *refusalListeners) listen(ctx context.Context, socket *os.File) {
	defer socket.Close()
	interruptRead := func() { socket.SetReadDeadline(time.Now()) }
	stop := context.AfterFunc(ctx, interruptRead)
	defer stop()

	for ctx.Err() == nil {
		senders := readRefusals(socket)
		select {
		case l.refusers <- senders:
			time.Sleep(refusalDelay)
		case <-ctx.Done():
		}
	}
}

// readRefusals waits for a refusal, and returns the senders of all that have arrived by then. An error, such as an
// interface that goes down, only ends the wait, because the socket remains usable.
func readRefusals(socket *os.File) map[netip.AddrPort]bool {
	raw, err := socket.SyscallConn()
	if err != nil {
		// SyscallConn fails only for a nil file, which listen is never given.
		return nil
	}
	senders := map[netip.AddrPort]bool{}
	raw.Read(func(fd uintptr) (done bool) {
		var packet [captureSize]byte
		for range maxRefusals {
			n, err := unix.Read(int(fd), packet[:])
			if err != nil {
				mustWait := err == unix.EAGAIN && len(senders) == 0
				return !mustWait
			}
			senders[senderOf(packet[:n])] = true
		}
		return true
	})
	return senders
}
