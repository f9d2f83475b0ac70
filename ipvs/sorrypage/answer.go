package sorrypage

import (
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"time"
)

// Limits for each connection. A client that is slower is cut off.
const (
	headerTimeout   = 5 * time.Second  // until the request has come
	requestTimeout  = 10 * time.Second // until its body has come too
	responseTimeout = 30 * time.Second // until the response is sent
	maxHeader       = 64 << 10         // bytes; browsers send large cookies
)

// retryAfter is when clients should try again, in seconds.
const retryAfter = 30

func newHTTPServer(h http.Handler, log *slog.Logger) *http.Server {
	srv := &http.Server{
		Handler: h, ReadHeaderTimeout: headerTimeout, ReadTimeout: requestTimeout, WriteTimeout: responseTimeout,
		MaxHeaderBytes: maxHeader, DisableGeneralOptionsHandler: true,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	srv.SetKeepAlivesEnabled(false) // the next request of a client may find a real server
	return srv
}

// answer answers a request of any method with the page of the address that it came to.
func (s *Server) answer(w http.ResponseWriter, r *http.Request) {
	to := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).AddrPort()
	page := s.pageAt(netip.AddrPortFrom(to.Addr().Unmap(), to.Port()))
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	switch {
	case page == nil: // it was removed while the request came
		w.WriteHeader(http.StatusServiceUnavailable)
	case page.Redirect != "":
		header.Set("Location", page.Redirect)
		w.WriteHeader(http.StatusFound)
	default:
		header.Set("Retry-After", strconv.Itoa(retryAfter))
		header.Set("Content-Type", page.Type)
		header.Set("Content-Length", strconv.Itoa(len(page.Text)))
		w.WriteHeader(http.StatusServiceUnavailable)
		w.Write(page.Text) // an error means that the client has gone; to HEAD nothing is sent
	}
}
