package stdlib_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
)

// redirector redirects /to/URL to the URL, and /keep/URL so that the method and body are repeated.
// It answers other requests as echo does, and with the number of client certificates.
func redirector(w http.ResponseWriter, r *http.Request) {
	if to, ok := strings.CutPrefix(r.RequestURI, "/to/"); ok {
		w.Header().Set("Location", to)
		w.WriteHeader(http.StatusFound)
		return
	}
	if to, ok := strings.CutPrefix(r.RequestURI, "/keep/"); ok {
		w.Header().Set("Location", to)
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	}
	echo(w, r)
	if r.TLS != nil {
		fmt.Fprintf(w, "certificates: %d\n", len(r.TLS.PeerCertificates))
	}
}

func TestRedirectsHandNothingOfTheCallerToAnotherOrigin(t *testing.T) {
	cert, key := luatest.Certificate(t)
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	start := func(secure bool) string {
		server := httptest.NewUnstartedServer(http.HandlerFunc(redirector))
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		if secure {
			server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequestClientCert}
			server.StartTLS()
		} else {
			server.Start()
		}
		t.Cleanup(server.Close)
		return server.URL
	}
	plain, secure := start(false), start(true)
	known := map[string]string{
		"plain": plain, "name": strings.Replace(plain, "127.0.0.1", "localhost", 1), "port": start(false),
		"secure": secure, "secure2": start(true), "cert": cert, "key": key,
	}
	const options = `local o = {
		follow = true, server_name = "mail.example.org", roots = cert, certificate = cert, key = key, auth = { user = "u", password = "p" },
		headers = { Cookie = "c", ["X-Api-Key"] = "k", ["User-Agent"] = "mine", Host = "site.example.org" },
	} `
	const all = "Authorization: Basic dTpw\nCookie: c\n"
	const nothing = "GET /\nUser-Agent: luavs\n"
	luatest.Run(t, func(b *luatest.Bench) {
		for name, value := range known {
			b.Set(name, value)
		}
	}, []luatest.Case{
		{Name: "the same origin gets all", Script: options + `print((http.get(plain .. "/to/" .. plain .. "/", o).body:gsub("Referer[^\n]*\n", "")))`,
			Want: "GET /\n" + all + "User-Agent: mine\nX-Api-Key: k\n"},
		{Name: "another host", Script: options + `print(http.get(plain .. "/to/" .. name .. "/", o).body)`, Want: nothing},
		{Name: "another port", Script: options + `print(http.get(plain .. "/to/" .. port .. "/", o).body)`, Want: nothing},
		{Name: "another scheme", Script: options + `print(http.get(plain .. "/to/" .. secure .. "/", o).body)`, Want: nothing + "certificates: 0\n"},
		{Name: "further on at the other origin", Script: options + `print(http.get(plain .. "/to/" .. port .. "/to/" .. port .. "/", o).body)`, Want: nothing},
		{Name: "and back", Script: options + `print(http.get(plain .. "/to/" .. port .. "/to/" .. plain .. "/", o).body)`, Want: nothing},
		{Name: "a certificate", Script: options + `
			print(http.get(secure .. "/to/" .. secure .. "/", o).body:match("certificates: %d"))
			print(http.get(secure2, o).body:match("certificates: %d")) -- the connection stays open
			print(http.get(secure .. "/to/" .. secure2 .. "/", o).body)`,
			Want: "certificates: 1\ncertificates: 1\n" + nothing + "certificates: 0\n"},
		{Name: "a body", Script: options + `
			o.body = "secret"
			print(http.post(plain .. "/keep/" .. plain .. "/", o).body:match("[^\n]*$"))
			local r = http.post(plain .. "/keep/" .. port .. "/", o)
			print(r.status, r.headers.location == port .. "/")
			o.body = nil
			print(http.post(plain .. "/keep/" .. port .. "/", o).body)`,
			Want: "secret\n307\ttrue\nPOST /\nContent-Length: 0\nUser-Agent: luavs\n"},
	})
}

func TestTenRedirectsAreFollowed(t *testing.T) {
	const follow = `local function follow(n) return http.get(url .. ("/to/"):rep(n) .. "/", { follow = true }) end `
	luatest.Run(t, webServer(t, redirector), []luatest.Case{
		{Name: "ten", Script: follow + `print(follow(10).status)`, Want: "200"},
		{Name: "eleven", Script: follow + `print(follow(11))`, Want: "nil\tstopped after 10 redirects\tprotocol"},
	})
}

// A proxy sees the request that opens a tunnel.
func TestUserAgentOfATunnel(t *testing.T) {
	agents := make(chan string, 1)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		agents <- r.Method + " " + r.UserAgent()
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(proxy.Close)
	b := luatest.New(t)
	b.Set("proxy", proxy.URL)
	b.Must(t, `http.get("https://127.0.0.1:1/", { proxy = proxy })`)
	if got := <-agents; got != "CONNECT luavs" {
		t.Errorf("got %s", got)
	}
}
