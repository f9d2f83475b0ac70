package api

import (
	"context"
	"net"
	"net/http"
	"strings"

	"golang.org/x/time/rate"
)

// The limits of the request rate: so many each second, after a burst.
const (
	keyRate, keyBurst           = 50, 200 // of each key
	strangerRate, strangerBurst = 5, 50   // of all requests without a valid key together
)

// ServeAPI answers requests on l as far as their keys permit, until ctx ends. It needs [Server.Keys]. A
// listener beyond loopback must use TLS.
func (s *Server) ServeAPI(ctx context.Context, l net.Listener) error {
	return ServeHTTP(ctx, l, s.apiHandler(), "API address")
}

// apiHandler accepts any host name. Browsers never add a key by themselves, so other sites gain nothing.
func (s *Server) apiHandler() http.Handler {
	mux := http.NewServeMux()
	for _, route := range Routes() {
		mux.Handle(route.pattern(), authorize(route, route.handler(s)))
	}
	return s.Keys.authenticate(mux)
}

// authenticate passes on requests that have a valid key, at its rate. Other requests count against a limit of
// their own, so they never lock out a key.
func (k *Keys) authenticate(next http.Handler) http.Handler {
	strangers := rate.NewLimiter(strangerRate, strangerBurst)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		key, valid := k.find(bearer(r))
		switch {
		case !valid && !strangers.Allow():
			tooMany(w, "no valid key, and too many requests without one")
		case !valid:
			w.Header().Set("WWW-Authenticate", `Bearer realm="luavs"`)
			http.Error(w, "no valid key: it is missing, unknown, expired or revoked; create one on the director with luavs key create", http.StatusUnauthorized)
		case !key.requests.Allow():
			tooMany(w, "too many requests with this key; try again in a second")
		default:
			next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, key.Key)))
		}
	})
}

// bearer returns the secret of a request, or "".
func bearer(r *http.Request) string {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return secret
}

func tooMany(w http.ResponseWriter, text string) {
	w.Header().Set("Retry-After", "1")
	http.Error(w, text, http.StatusTooManyRequests)
}

func authorize(route Route, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key, _ := keyOf(r.Context())
		if err := key.permitRoute(route); err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

type callerKey struct{}

// keyOf returns the key of a request. Requests on a unix socket have none.
func keyOf(ctx context.Context) (key Key, has bool) {
	key, has = ctx.Value(callerKey{}).(Key)
	return key, has
}

// servicesOf returns the virtual servers to which a request is limited, or nil.
func servicesOf(ctx context.Context) *[]string {
	key, _ := keyOf(ctx)
	return key.Services
}
