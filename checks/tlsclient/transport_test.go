package tlsclient_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
)

func TestTheCertificateIsSentWhicheverAuthoritiesTheServerNames(t *testing.T) {
	named := x509.NewCertPool()
	named.AddCert(&x509.Certificate{Raw: []byte("other"), RawSubject: []byte("another authority")})
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, ClientCAs: named}
	server.StartTLS()
	defer server.Close()
	set := checktest.NewAuthority(t).Own(t, tlsclient.TLSSettings{InsecureSkipVerify: true})
	client := http.Client{Transport: tlsclient.NewClient(set).Transport(&http.Transport{})}
	response, err := client.Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
}

func TestARefusedTunnelNamesTheProxy(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer server.Close()
	proxy := &url.URL{Scheme: "http", User: url.UserPassword("user", "s3cret"), Host: server.Listener.Addr().String()}
	client := http.Client{Transport: tlsclient.NewClient(tlsclient.TLSSettings{}).Transport(&http.Transport{Proxy: http.ProxyURL(proxy)})}
	_, err := client.Get("https://127.0.0.1:1")
	want := "proxy " + proxy.Host + " responded to CONNECT with status 401 Unauthorized"
	if err == nil || !strings.HasSuffix(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got %v, want %q", err, want)
	}
}

// senders has the ways to send a request whose connection ends with it.
var senders = map[string]func(*http.Transport, *http.Request) (*http.Response, error){
	"through a client": func(base *http.Transport, r *http.Request) (*http.Response, error) {
		return tlsclient.NewClient(tlsclient.TLSSettings{}).Transport(base).RoundTrip(r)
	},
	// On a busy machine, net/http may learn of the end only from the connection. Here it always does.
	"if the connection ends first": func(base *http.Transport, r *http.Request) (*http.Response, error) {
		ctx := context.WithoutCancel(tlsclient.ForRequest(r.Context()))
		return base.RoundTrip(r.WithContext(ctx))
	},
}

func TestASetUpThatHangsEndsWithItsRequest(t *testing.T) {
	tests := []struct {
		name, url, proxy string
		isSilent         bool   // the connection does not open
		reply            string // to the first bytes; after that, the server is frozen
	}{
		{name: "a dial", url: "http://server", isSilent: true},
		{name: "a handshake", url: "https://server"},
		{name: "a handshake with a proxy", url: "http://server", proxy: "https"},
		{name: "a tunnel", url: "https://server", proxy: "http"},
		{name: "a handshake in a tunnel", url: "https://server", proxy: "http", reply: "HTTP/1.1 200 OK\r\n\r\n"},
		{name: "SOCKS", url: "http://server", proxy: "socks5"},
	}
	for _, tt := range tests {
		for how, send := range senders {
			t.Run(tt.name+"/"+how, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ended := make(chan struct{})
					dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
						if tt.isSilent {
							defer close(ended)
							<-ctx.Done()
							return nil, ctx.Err()
						}
						near, far := net.Pipe()
						go func() {
							defer close(ended)
							if tt.reply != "" {
								far.Read(make([]byte, 4096))
								io.WriteString(far, tt.reply)
							}
							io.Copy(io.Discard, far)
						}()
						return near, nil
					}
					var proxy *url.URL
					if tt.proxy != "" {
						proxy = &url.URL{Scheme: tt.proxy, Host: "proxy"}
					}
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()

					_, err := send(tlsclient.NewHTTPTransport(dial, proxy), httptest.NewRequestWithContext(ctx, "GET", tt.url, nil))
					synctest.Wait()

					if !errors.Is(err, context.DeadlineExceeded) {
						t.Errorf("got %v, want the request's own timeout", err)
					}
					select {
					case <-ended:
					default:
						t.Error("the connection has outlived its request")
					}
				})
			})
		}
	}
}

func TestAConnectionThatHasServedARequestOutlivesIt(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Client", r.RemoteAddr)
	}))
	defer server.Close()
	base := tlsclient.NewHTTPTransport(new(net.Dialer).DialContext, nil)
	transport := tlsclient.NewClient(tlsclient.TLSSettings{InsecureSkipVerify: true}).Transport(base)
	clients := map[string]bool{}

	for range 3 {
		ctx, cancel := context.WithCancel(t.Context())
		response, err := transport.RoundTrip(httptest.NewRequestWithContext(ctx, "GET", server.URL, nil))
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		clients[response.Header.Get("Client")] = true
	}

	if len(clients) != 1 {
		t.Errorf("got %d connections, want 1", len(clients))
	}
}
