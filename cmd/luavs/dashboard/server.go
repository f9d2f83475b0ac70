package dashboard

import (
	"context"
	"embed"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/status/summary"
)

//go:embed page
var files embed.FS

// contentPolicy lets the page load only its own files, and makes browsers refuse text as markup.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// A Server serves the dashboard.
type Server struct {
	View     func(context.Context, summary.Query) (summary.View, error)
	Forecast func(context.Context, request.Submission) (request.Forecast, error)
	Command  func(context.Context, request.Submission) ([]request.Result, error)
	Keys     *api.Keys
	Names    []string // by which a proxy in front of it is reached

	views    viewCache
	streams  chan struct{} // a token for each
	commands chan struct{} // one at a time: each is judged by what the last one left
}

// Serve answers requests on l until ctx ends, and returns when all have ended.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	return api.ServeHTTP(ctx, l, s.handler(), "dashboard")
}

func (s *Server) handler() http.Handler {
	s.streams, s.commands = make(chan struct{}, maxStreams), make(chan struct{}, 1)
	page, _ := fs.Sub(files, "page") // the name is valid
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(page))
	mux.Handle("GET /v1/outlook", s.withKey(s.poll))
	mux.Handle("GET /v1/events", s.withKey(s.stream))
	mux.Handle("POST /v1/forecast", s.withKey(s.forecast))
	mux.Handle("POST /v1/order", s.withKey(s.command))
	protected := http.NewCrossOriginProtection().Handler(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", contentPolicy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "no-referrer")
		w.Header().Set("Cache-Control", "no-store")
		if !s.isOwn(r.Host) {
			http.Error(w, "unknown host name: use localhost, or start luavs with --dashboard-name", http.StatusMisdirectedRequest)
			return
		}
		protected.ServeHTTP(w, r)
	})
}

// isOwn reports whether a Host header is ours. Any site can give its own name the address 127.0.0.1. The
// port may be another one, that ssh forwards.
func (s *Server) isOwn(host string) bool {
	name := strings.ToLower((&url.URL{Host: host}).Hostname())
	ip, _ := netip.ParseAddr(name)
	return ip.IsLoopback() || name == "localhost" || slices.Contains(s.Names, name)
}

func (s *Server) keyOf(r *http.Request) (api.Key, bool) {
	return s.Keys.Find(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
}

func (s *Server) withKey(serve func(http.ResponseWriter, *http.Request, api.Key)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if key, ok := s.keyOf(r); ok {
			serve(w, r, key)
		} else {
			http.Error(w, "no valid key: run luavs dashboard on the director, and open the URL that it prints", http.StatusUnauthorized)
		}
	}
}
