package api

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"luavs/internal/metrics"
)

// ServeMetrics answers GET /metrics with the families that collect returns, and no other request,
// until ctx ends.
func ServeMetrics(ctx context.Context, l net.Listener, collect func(context.Context) ([]metrics.Family, error)) error {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", &scrapes{collect: collect})
	return ServeHTTP(ctx, l, mux, "metrics address")
}

// metrics answers GET /metrics. A key that is limited to some virtual servers gets only theirs.
func (s *Server) metrics() http.Handler {
	all := &scrapes{collect: s.Metrics}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if servicesOf(r.Context()) == nil {
			all.ServeHTTP(w, r)
			return
		}
		own := &scrapes{collect: s.scopedMetrics}
		own.ServeHTTP(w, r)
	})
}

func (s *Server) scopedMetrics(ctx context.Context) ([]metrics.Family, error) {
	visible, err := s.scopeOf(ctx, servicesOf(ctx))
	if err != nil {
		return nil, err
	}
	return s.ServiceMetrics(visible.status)
}

// sharedFor is how old metrics may be that another client is still reading. So slow readers hold only a few
// sets of them, however many they are.
const sharedFor = 10 * time.Second

// scrapes answers requests for metrics.
type scrapes struct {
	collect func(context.Context) ([]metrics.Family, error)

	mu   sync.Mutex
	last *scrape // nil if nobody reads it
}

type scrape struct {
	families []metrics.Family
	at       time.Time
	readers  int
}

func (s *scrapes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	one, err := s.join(ctx)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer s.leave(one)
	w.Header().Set("Content-Type", metrics.ContentType)
	metrics.Write(w, one.families) // an error means that the client is gone
}

func (s *scrapes) join(ctx context.Context) (*scrape, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil || time.Since(s.last.at) > sharedFor {
		families, err := s.collect(ctx)
		if err != nil {
			return nil, err
		}
		s.last = &scrape{families: families, at: time.Now()}
	}
	s.last.readers++
	return s.last, nil
}

func (s *scrapes) leave(one *scrape) {
	s.mu.Lock()
	defer s.mu.Unlock()
	one.readers--
	if one.readers == 0 && s.last == one {
		s.last = nil
	}
}

// Metrics returns the daemon's metrics in the Prometheus text format.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	var text bytes.Buffer
	err := c.send(ctx, http.MethodGet, "/metrics", nil, func(body io.Reader) error {
		_, err := text.ReadFrom(body)
		return err
	})
	return text.Bytes(), err
}
