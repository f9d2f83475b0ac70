package sorrypage

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

// retryEvery is how often a port that could not be opened is tried again.
const retryEvery = 5 * time.Second

// endTimeout is how long responses may take that are under way when Run ends.
const endTimeout = 500 * time.Millisecond

// Server serves the pages of all policies.
type Server struct {
	// Listen opens the port of a page. It may be replaced before Run; with nil, no page is served.
	Listen func(netip.AddrPort) (net.Listener, error)

	log   *slog.Logger
	http  *http.Server
	limit connLimit
	tasks sync.WaitGroup // one for each open port

	mu    sync.Mutex
	sites map[netip.AddrPort]*site
	ended bool
}

// site is the place of one page.
type site struct {
	policy   string // that declares it
	page     *Page
	listener net.Listener // nil while the port cannot be opened
	problem  string       // why not
}

// NewServer returns a server without pages.
func NewServer(log *slog.Logger) *Server {
	s := &Server{Listen: listen, log: log, limit: make(connLimit, maxConns), sites: map[netip.AddrPort]*site{}}
	s.http = newHTTPServer(http.HandlerFunc(s.answer), log)
	return s
}

// Run serves pages until ctx ends, and returns when all connections are closed. Call it once.
func (s *Server) Run(ctx context.Context) {
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-retry.C:
			s.mu.Lock()
			for addr, at := range s.sites {
				s.open(addr, at)
			}
			s.mu.Unlock()
		}
	}
	s.mu.Lock()
	s.ended = true
	s.mu.Unlock()
	grace, cancel := context.WithTimeout(context.Background(), endTimeout)
	defer cancel()
	s.http.Shutdown(grace)
	s.http.Close()
	s.tasks.Wait()
	s.http.Close() // connections that were accepted meanwhile
	s.limit.wait()
}

// Declare sets the pages of a policy, by the address of [Destination]. Their ports are open when it
// returns, or [Server.Problem] says why not. The policy's other pages stay until forget is called, so
// that the kernel can stop forwarding to them first.
func (s *Server) Declare(policy string, pages map[netip.AddrPort]*Page) (forget func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for addr, page := range pages {
		at := s.sites[addr]
		if at == nil {
			at = &site{}
			s.sites[addr] = at
		}
		at.policy, at.page = policy, page
		s.open(addr, at)
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for addr, at := range s.sites {
			if at.policy == policy && pages[addr] == nil {
				s.close(addr, at)
			}
		}
	}
}

// Problem says why the page at an address is not served; empty if it is.
func (s *Server) Problem(addr netip.AddrPort) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at := s.sites[addr]; at != nil {
		return at.problem
	}
	return ""
}

// open opens the port of a page unless it is open. The caller holds mu.
func (s *Server) open(addr netip.AddrPort, at *site) {
	if at.listener != nil || s.ended || s.Listen == nil {
		return
	}
	l, err := s.Listen(addr)
	if err != nil {
		problem := fmt.Sprintf("sorry page: %v", err)
		if at.problem != problem {
			s.log.Error("cannot serve a sorry page; will retry", "policy", at.policy, "every", retryEvery, "err", err)
		}
		at.problem = problem
		return
	}
	at.listener, at.problem = l, ""
	s.tasks.Go(func() { s.http.Serve(s.limit.listener(l)) }) // its error is that the listener was closed
}

// close closes the port of a page. The caller holds mu.
func (s *Server) close(addr netip.AddrPort, at *site) {
	delete(s.sites, addr)
	if at.listener != nil {
		at.listener.Close()
	}
}

// pageAt returns the page at an address, or nil. Listen may have chosen another one than it was told.
func (s *Server) pageAt(addr netip.AddrPort) *Page {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at := s.sites[addr]; at != nil {
		return at.page
	}
	for _, at := range s.sites {
		if at.listener != nil && at.listener.Addr().String() == addr.String() {
			return at.page
		}
	}
	return nil
}
