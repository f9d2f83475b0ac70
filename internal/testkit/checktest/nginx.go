package checktest

import (
	"crypto/x509"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// Nginx runs a real nginx with these server blocks, in which LISTEN stands for its
// address, and returns the address.
func Nginx(t testing.TB, servers string) netip.AddrPort {
	t.Helper()
	s := servertest.New(t, servertest.Root) // may read the TLS files
	var temp strings.Builder
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		fmt.Fprintf(&temp, "%s_temp_path DIR/%s;\n", kind, kind)
	}
	s.Write("nginx.conf", "daemon off; master_process off; pid nginx.pid; error_log stderr;\n"+
		"events { worker_connections 512; }\n"+
		"http { access_log off; default_type text/plain; root DIR;\n"+temp.String()+strings.ReplaceAll(servers, "LISTEN", "ADDR")+"}\n")
	s.Start("nginx-light", "/usr/sbin/nginx -p DIR -c DIR/nginx.conf -e stderr", s.Listening)
	return s.Addr
}

// NginxSites are server blocks for HTTP checks.
const NginxSites = `
server {
	listen LISTEN default_server;
	location / { return 404 "no such site\n"; }
}
server {
	listen LISTEN;
	server_name www.example.org;
	gzip on; gzip_min_length 1; gzip_types text/plain;
	location = /healthz { return 200 "ready\n"; }
	location = /old     { return 301 /healthz; }
	location = /busy    { return 503 "busy\n"; }
	location = /empty   { return 204; }
	location = /cookie  { add_header Set-Cookie "a=b"; return 200 "cookie=[$http_cookie]\n"; }
	location = /echo    { return 200 "$request|$http_user_agent|$http_x_probe|$http_accept_encoding|$http_connection|$content_length"; }
	location = /drop    { return 444; }
}`

// NginxTLS runs an nginx with a site for each kind of certificate, such as
// expired.example. It chooses the site by the server name of the handshake; without a
// name it is 127.0.0.1.
func NginxTLS(t testing.TB, ca *Authority) netip.AddrPort {
	t.Helper()
	dir, now := t.TempDir(), time.Now()
	day := 24 * time.Hour
	var sites strings.Builder
	add := func(site string, template *x509.Certificate, selfSigned bool) {
		path := ca.Issue(t, dir, site, template, selfSigned)
		fmt.Fprintf(&sites, "server { listen LISTEN ssl; server_name %s; ssl_certificate %s.crt;"+
			" ssl_certificate_key %s.key; location / { return 200 \"$host $ssl_server_name\"; } }\n", site, path, path)
	}
	add("127.0.0.1", CertificateFor("127.0.0.1", now.Add(-day), now.Add(day)), false)
	add("good.example", CertificateFor("good.example", now.Add(-day), now.Add(day)), false)
	add("expired.example", CertificateFor("expired.example", now.Add(-2*day), now.Add(-day)), false)
	add("early.example", CertificateFor("early.example", now.Add(day), now.Add(2*day)), false)
	add("wrong.example", CertificateFor("other.example", now.Add(-day), now.Add(day)), false)
	add("self.example", CertificateFor("self.example", now.Add(-day), now.Add(day)), true)
	return Nginx(t, sites.String())
}
