//go:build kernel

package e2e

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A clientProfile says how often clients connect, and how long each waits for its response.
type clientProfile struct {
	rate    float64 // in connections per second, on average
	timeout time.Duration

	// meanStay is how long a connection stays open after its response. If it is zero, the server closes it.
	meanStay time.Duration

	// With a pool, clients reuse each other's connections, and meanStay has no effect.
	pool *connectionPool
}

var (
	// impatientClients give up before their kernel repeats an unanswered SYN, which it does after one second.
	impatientClients = clientProfile{rate: 100, timeout: time.Second}

	// patientClients wait long enough to repeat their SYN once.
	patientClients = clientProfile{rate: 30, timeout: 3 * time.Second}
)

// arrivals are clients that connect at random times, however earlier ones fared. Each sends one request.
type arrivals struct {
	stopped atomic.Bool
	running sync.WaitGroup
	sent    atomic.Int64

	mu     sync.Mutex
	failed []time.Time // holds the start time of each failed request
}

// arrive starts clients. A seed always gives the same times.
func (l *lab) arrive(to netip.AddrPort, profile clientProfile, seed uint64) *arrivals {
	a := &arrivals{}
	random := rand.New(rand.NewPCG(seed, 0))
	stays := rand.New(rand.NewPCG(seed, 1))
	sockets := &clientSockets{inside: l.threadsOf("client"), to: to}
	connect := sockets.connect
	if profile.pool != nil {
		connect = func() (*os.File, error) { return profile.pool.take(sockets) }
	}
	l.t.Cleanup(func() { a.stop() })
	a.running.Go(func() {
		defer sockets.close()
		for next := time.Now(); !a.stopped.Load(); {
			a.sent.Add(1)
			began := time.Now()
			c, err := connect()
			if err != nil {
				l.t.Errorf("connecting to %s: %v", to, err)
				return
			}
			stay := time.Duration(2 * stays.Float64() * float64(profile.meanStay))
			a.running.Go(func() {
				response, err := sendRequest(c, profile)
				if err != nil || response != okResponse {
					a.noteFailure(began)
					stay = 0
				}
				if err == nil && profile.pool != nil {
					profile.pool.put(c)
					return
				}
				closeAfter(l.t.Context(), c, stay)
			})
			next = next.Add(time.Duration(random.ExpFloat64() / profile.rate * float64(time.Second)))
			time.Sleep(time.Until(next))
		}
	})
	return a
}

// await waits until so many more clients have arrived.
func (a *arrivals) await(t *testing.T, count int64) {
	t.Helper()
	want := a.sent.Load() + count
	eventually(t, "clients arrive", func() bool { return a.sent.Load() >= want })
}

// stop waits for the requests under way, and returns how many of all requests failed.
func (a *arrivals) stop() int {
	a.stopped.Store(true)
	a.running.Wait()
	return len(a.failures())
}

func (a *arrivals) noteFailure(began time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.failed = append(a.failed, began)
}

// failures returns the start times of the requests that have failed so far.
func (a *arrivals) failures() []time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.failed)
}

// closeAfter closes a connection after a while, or when ctx ends. It does not wait.
func closeAfter(ctx context.Context, c *os.File, stay time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, stay)
	context.AfterFunc(ctx, func() {
		cancel()
		c.Close()
	})
}

// sendRequest sends one request, and returns the response if it comes in time.
func sendRequest(c *os.File, profile clientProfile) (string, error) {
	const maxResponse = 1024
	keepAlive := profile.meanStay > 0 || profile.pool != nil
	request := "GET / HTTP/1.0\r\n\r\n"
	if keepAlive {
		request = keepAliveRequest
	}
	c.SetDeadline(time.Now().Add(profile.timeout))
	_, err := io.WriteString(c, request)
	if err != nil {
		return "", err
	}
	if keepAlive {
		response := make([]byte, maxResponse)
		n, err := c.Read(response) // The servers send each response in one segment.
		return string(response[:n]), err
	}
	response, err := io.ReadAll(io.LimitReader(c, maxResponse))
	return string(response), err
}

// A connectionPool uses its connections in turn. It keeps each until it breaks, whatever the status of its responses.
type connectionPool struct {
	mu   sync.Mutex
	idle []*os.File
}

// take returns the connection that has been idle the longest, or a new one.
func (p *connectionPool) take(sockets *clientSockets) (*os.File, error) {
	const minIdle = 12 // This gives each server several connections.
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) < minIdle {
		return sockets.connect()
	}
	c := p.idle[0]
	p.idle = p.idle[1:]
	return c, nil
}

func (p *connectionPool) put(c *os.File) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, c)
}

func (p *connectionPool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		c.Close()
	}
}

// clientSockets creates sockets in batches: in User Mode Linux, switching to a thread in the client's
// namespace takes longer than a request.
type clientSockets struct {
	inside func(func()) error
	to     netip.AddrPort
	unused []int
}

// connect starts a connection, and does not wait for the handshake.
func (s *clientSockets) connect() (*os.File, error) {
	family := unix.AF_INET6
	var addr unix.Sockaddr = &unix.SockaddrInet6{Addr: s.to.Addr().As16(), Port: int(s.to.Port())}
	if s.to.Addr().Is4() {
		family = unix.AF_INET
		addr = &unix.SockaddrInet4{Addr: s.to.Addr().As4(), Port: int(s.to.Port())}
	}
	if len(s.unused) == 0 {
		var err error
		if failed := s.inside(func() { err = s.create(family) }); failed != nil || err != nil {
			return nil, errors.Join(failed, err)
		}
	}
	fd := s.unused[0]
	if err := unix.Connect(fd, addr); err != nil && err != unix.EINPROGRESS {
		return nil, err
	}
	s.unused = s.unused[1:]
	return os.NewFile(uintptr(fd), s.to.String()), nil
}

func (s *clientSockets) create(family int) error {
	const batch = 32
	for range batch {
		fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		s.unused = append(s.unused, fd)
	}
	return nil
}

func (s *clientSockets) close() {
	for _, fd := range s.unused {
		unix.Close(fd)
	}
}
