package checks_test

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/recorded"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A recipe is a complete policy in the manual, which doctest.Snippet finds by the marker before it. These tests run the
// checks of the recipes against real servers. The database recipe is tested in database_roles_test.go, and the
// Kubernetes recipe in package registrytest.

const setupsPage = "how-to/common-setups.md"

// ports maps each port that a recipe uses to the server on loopback that takes its place.
type ports map[uint16]netip.AddrPort

// serverFor returns the address of the server for a port of the recipe.
func (p ports) serverFor(t *testing.T, port uint16) netip.AddrPort {
	t.Helper()
	addr, found := p[port]
	if !found {
		t.Fatalf("the recipe uses port %d, for which the test has no server", port)
	}
	return addr
}

var portField = regexp.MustCompile(`\bport = \d+`)

// rewritePortFields redirects the checks of a recipe that name a port of their own.
func (p ports) rewritePortFields(t *testing.T, recipe string) string {
	t.Helper()
	return portField.ReplaceAllStringFunc(recipe, func(field string) string {
		port, err := strconv.ParseUint(strings.TrimPrefix(field, "port = "), 10, 16)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint("port = ", p.serverFor(t, uint16(port)).Port())
	})
}

// runChecks runs the checks of a virtual server until one does not pass, and describes that result. Otherwise it
// returns "pass", or "no checks" if there are none.
func (p ports) runChecks(t *testing.T, service model.Service) string {
	t.Helper()
	description := "no checks"
	for _, server := range service.Servers {
		addr := p.serverFor(t, server.Destination.Addr.Port())
		for _, decl := range server.Checks {
			result := policytest.RunCheckWithin(t, decl, addr.String(), servertest.Patience)
			description = describeResult(result)
			if result.Outcome != check.Pass {
				return description
			}
		}
	}
	return description
}

// expectRecipe expects that the result of each virtual server of a recipe begins with want.
func expectRecipe(t *testing.T, recipe string, servers ports, want string) {
	t.Helper()
	for name, got := range runRecipe(t, recipe, servers) {
		policytest.ExpectPrefix(t, name, got, want)
	}
}

// runRecipe loads a recipe, and returns the result of runChecks for each of its virtual servers, by name.
func runRecipe(t *testing.T, recipe string, servers ports) map[string]string {
	t.Helper()
	src := servers.rewritePortFields(t, recipe)
	anyVIP := host.Permissions{Networks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")}}
	options := policy.Options{Log: policytest.DiscardLog, Allow: anyVIP}
	policy, err := policy.Load(t.Context(), "recipe.lua", []byte(src), options)
	if err != nil {
		t.Fatal(err)
	}
	defer policy.Close(t.Context())

	services := policy.Config().Services
	if len(services) == 0 {
		t.Fatalf("got no virtual server, want at least one in:\n%s", src)
	}
	results := map[string]string{}
	for _, service := range services {
		results[service.Name] = servers.runChecks(t, service)
	}
	if len(results) != len(services) {
		t.Fatalf("got %d names for %d virtual servers, want one for each", len(results), len(services))
	}
	return results
}

// A webSite describes what nginx serves under the host names of the recipes.
type webSite struct {
	// http and https are the nginx directives that respond to requests.
	http, https string

	certificateLifetime time.Duration
}

// start runs an nginx with the site. Its default server has another certificate and responds with 404, so a check
// passes only if it sends the right Host header and SNI name.
func (w webSite) start(t *testing.T, ca *checktest.Authority) ports {
	const serverBlocks = `
		server { listen LISTEN; server_name %[1]s; %[2]s; }
		server {
			listen %[3]v ssl; server_name %[1]s;
			ssl_certificate %[4]s.crt; ssl_certificate_key %[4]s.key;
			%[5]s;
		}`
	const selfSigned = false
	dir := t.TempDir()
	httpsAddr := servertest.Port(t)

	var config strings.Builder
	addHost := func(name, http, https string) {
		template := checktest.CertificateFor(name, time.Now().Add(-time.Hour), time.Now().Add(w.certificateLifetime))
		certificate := ca.Issue(t, dir, name, template, selfSigned)
		fmt.Fprintf(&config, serverBlocks, name, http, httpsAddr, certificate, https)
	}
	// nginx makes the first server its default.
	addHost("default.example.org", "return 404", "return 404")
	addHost("www.example.org", w.http, w.https)
	addHost("app.example.org", w.http, w.https)

	httpAddr := checktest.Nginx(t, config.String())
	return ports{80: httpAddr, 8080: httpAddr, 443: httpsAddr, 8443: httpsAddr}
}

func TestWebRecipes(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "nginx")
	const (
		ready    = "return 200 ready"
		busy     = "return 503"
		redirect = "return 301 https://$host$request_uri"

		week = 7 * 24 * time.Hour
		year = 365 * 24 * time.Hour
	)
	ca := checktest.NewAuthorityFor(t, year)
	healthy := webSite{http: ready, https: ready, certificateLifetime: year}.start(t, ca)
	failing := webSite{http: busy, https: busy, certificateLifetime: year}.start(t, ca)
	readRecipe := func(t *testing.T, page, marker string) string {
		recipe := policytest.WithPairSecret(t, doctest.Snippet(t, page, marker))
		return policytest.WithTrustedCA(t, recipe, ca.Certificate())
	}

	recipes := []struct{ page, marker string }{
		{setupsPage, "web"},
		{setupsPage, "private-ca"},
		{setupsPage, "sticky"},
		{"how-to/failover.md", "vrrp-policy"},
		{"reference/checks.md", "web-checks"},
		{"reference/checks.md", "own-checks"},
		{"reference/check-types.md", "web-checks"},
	}
	for _, tt := range recipes {
		t.Run(tt.page+"/"+tt.marker, func(t *testing.T) {
			recipe := readRecipe(t, tt.page, tt.marker)

			expectRecipe(t, recipe, healthy, "pass")
			expectRecipe(t, recipe, failing, "fail status: status 503")
		})
	}

	t.Run("a redirect to HTTPS passes", func(t *testing.T) {
		redirecting := webSite{http: redirect, https: ready, certificateLifetime: year}.start(t, ca)

		expectRecipe(t, readRecipe(t, setupsPage, "web"), redirecting, "pass")
	})
	t.Run("a certificate from another CA fails", func(t *testing.T) {
		otherCA := checktest.NewAuthority(t)
		recipe := policytest.WithTrustedCA(t, doctest.Snippet(t, setupsPage, "private-ca"), otherCA.Certificate())

		expectRecipe(t, recipe, healthy, "fail tls: certificate: ")
	})
	t.Run("a certificate that expires soon is degraded", func(t *testing.T) {
		expiring := webSite{http: ready, https: ready, certificateLifetime: week}.start(t, ca)

		expectRecipe(t, readRecipe(t, setupsPage, "private-ca"), expiring, "degraded ")
	})
}

func TestDNSRecipe(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "nsd")
	recipe := doctest.Snippet(t, setupsPage, "dns")
	healthy := servertest.NSD(t, map[string]string{"example.org": "@ 60 SOA ns admin 1 60 60 60 60\n@ 60 NS ns\n"})
	// The server responds with SERVFAIL for an empty zone.
	failing := servertest.NSD(t, map[string]string{"example.org": ""})

	expectRecipe(t, recipe, ports{53: healthy}, "pass")
	expectRecipe(t, recipe, ports{53: failing}, "fail status: rcode SERVFAIL")
}

// serveOverloaded starts a server that turns clients away as a full SMTP or FTP server does, and returns its address.
func serveOverloaded(t *testing.T) netip.AddrPort {
	return netip.MustParseAddrPort(luatest.TextServer(t, "421 too many connections\r\n"))
}

func TestMailRecipe(t *testing.T) {
	t.Parallel()
	const imapsListener = `
service imap-login {
  inet_listener imaps {
    address = 127.0.0.1
    port = %d
  }
}
`
	cert, key := luatest.Certificate(t)
	dovecot := recorded.Server{Name: "recipe-dovecot", Cert: cert, Key: key, Start: func(t *testing.T) netip.AddrPort {
		imaps := servertest.Port(t)
		startDovecot(t, cert, key, fmt.Sprintf(imapsListener, imaps.Port()))
		return imaps
	}}
	overloaded := serveOverloaded(t)
	recipe := policytest.WithTrustedCA(t, doctest.Snippet(t, setupsPage, "mail"), []byte(cert))

	dovecot.Test(t, func(t *testing.T, imaps netip.AddrPort) {
		results := runRecipe(t, recipe, ports{25: overloaded, 587: overloaded, 993: imaps})

		policytest.ExpectPrefix(t, "an overloaded server on port 25", results["tcp 10.0.0.1:25"],
			"busy status: greeting: 421")
		policytest.ExpectPrefix(t, "an overloaded server on port 587", results["tcp 10.0.0.1:587"],
			"busy status: greeting: 421")
		policytest.ExpectPrefix(t, "Dovecot on port 993", results["tcp 10.0.0.1:993"], "pass")
	})
	exim("recipe-exim", cert, key).Test(t, func(t *testing.T, smtp netip.AddrPort) {
		results := runRecipe(t, recipe, ports{25: smtp, 587: smtp, 993: smtp})

		policytest.ExpectPrefix(t, "Exim on port 25", results["tcp 10.0.0.1:25"], "pass")
		policytest.ExpectPrefix(t, "Exim on port 587", results["tcp 10.0.0.1:587"], "pass")
		policytest.ExpectPrefix(t, "a server without TLS on port 993", results["tcp 10.0.0.1:993"],
			"fail tls: TLS handshake: ")
	})
}

func TestFTPRecipe(t *testing.T) {
	t.Parallel()
	recipe := doctest.Snippet(t, setupsPage, "ftp")

	recorded.Server{Name: "recipe-vsftpd", Start: startVsftpd}.Test(t, func(t *testing.T, healthy netip.AddrPort) {
		expectRecipe(t, recipe, ports{21: healthy}, "pass")
	})
	expectRecipe(t, recipe, ports{21: serveOverloaded(t)}, "busy status: greeting: 421")
}

func TestTheTableOfSchedulersIsComplete(t *testing.T) {
	table := doctest.Snippet(t, setupsPage, "schedulers")

	for _, name := range ipvs.Schedulers() {
		if !strings.Contains(table, "\n| `"+name+"` |") {
			t.Errorf("docs/%s has no row for the scheduler %s, want one", setupsPage, name)
		}
	}
}
