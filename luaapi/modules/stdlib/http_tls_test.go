package stdlib_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// The web server requires a client certificate, and there is a proxy before it.
func TestHTTPWithCertificatesAndAProxy(t *testing.T) {
	servertest.Installed(t, "tinyproxy-bin")
	cert, key := luatest.Certificate(t)
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(cert))
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%d %s", len(r.TLS.PeerCertificates), r.URL.RawQuery)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: trusted}
	server.StartTLS()
	t.Cleanup(server.Close)
	proxy := servertest.Tinyproxy(t, "BasicAuth luavs secret").String()
	withUser := (&url.URL{Scheme: "http", User: url.UserPassword("luavs", "secret"), Host: proxy}).String()
	known := func(b *luatest.Bench) {
		for name, value := range map[string]string{"url": server.URL, "cert": cert, "key": key, "proxy": withUser, "closed": "http://" + proxy} {
			b.Set(name, value)
		}
	}
	const good = `local o = { server_name = "mail.example.org", roots = cert } `
	luatest.Run(t, known, []luatest.Case{
		{Name: "roots", Script: good + `print(http.get(url, o).body)`, Want: "0 "},
		{Name: "a certificate of ours", Script: good + `o.certificate, o.key = cert, key print(http.get(url, o).body)`, Want: "1 "},
		{Name: "by way of a proxy", Script: good + `o.proxy = proxy o.query = { a = { "1", "2" }, b = "3" } print(http.get(url, o).body)`, Want: "0 a=1&a=2&b=3"},
		{Name: "a proxy that lets nobody in", Script: good + `o.proxy = closed local r, why = http.get(url, o) print(r, why:match("^proxy %S+ (.*)"))`, Want: "nil\tresponded to CONNECT with status 407 Proxy Authentication Required"},
		{Name: "nobody vouches", Script: `print((select(3, http.get(url))))`, Want: "tls"},
		{Name: "a source that is none of ours", Script: `print((select(3, http.get(url, { source = "192.0.2.1" }))))`, Want: "local"},
		{Name: "roots that are none", Script: `http.get(url, { roots = "x" })`, Err: `http.get: field "roots": want PEM blocks of CERTIFICATE, or the absolute path of a file with them`},
		{Name: "a proxy that is none", Script: `http.get(url, { proxy = "10.0.0.1:3128" })`, Err: `field "proxy": want an address such as "http://10.0.0.5:3128"`},
	})
}

// A list of a form's texts, and what an answer says of itself.
func TestHTTPFormsAndAnswers(t *testing.T) {
	luatest.Run(t, webServer(t, echo), []luatest.Case{
		{Name: "a form with lists", Script: `print(http.post(url, { form = { a = { "1", "2" }, b = "x" } }).body:match("[^\n]*$"))`, Want: "a=1&a=2&b=x"},
		{Name: "a form that is none", Script: `http.post(url, { form = { a = true } })`, Err: `field "form.a": want a string or a number, got true`},
	})
	luatest.Run(t, webServer(t, answers), []luatest.Case{
		{Name: "ok", Script: `print(http.get(url .. "/json").ok, http.get(url .. "/error").ok, http.get(url .. "/moved").ok)`, Want: "true\tfalse\tfalse"},
		{Name: "which url answered", Script: `print(http.get(url .. "/moved", { follow = true }).url == url .. "/json", http.get(url .. "/moved").url == url .. "/moved")`, Want: "true\ttrue"},
	})
}
