package luaapi

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/checktest"
	"luavs/checks/servertest"
	"luavs/docs"
	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/scripttest"
)

// The tests of this file run the checks of the manual against real servers. TestSwitchoverOfPostgreSQL does so for
// the database, and package registrytest for Kubernetes.

const (
	setupsPage = "how-to/common-setups.md"
	day        = 24 * time.Hour
)

// ports says which server on loopback stands in for each port of a recipe.
type ports map[uint16]netip.AddrPort

var portField = regexp.MustCompile(`\bport = \d+`)

// expectRecipe runs every check of a policy. In each virtual server, the first result that is no pass must begin with want.
func expectRecipe(t *testing.T, policy string, servers ports, want string) {
	t.Helper()
	policy = portField.ReplaceAllStringFunc(policy, func(field string) string {
		port, _ := strconv.Atoi(strings.TrimPrefix(field, "port = "))
		return fmt.Sprint("port = ", servers.at(t, uint16(port)).Port())
	})
	allow := Permissions{Networks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")}}
	p, err := Load(t.Context(), "recipe.lua", []byte(policy), Options{Log: quiet, Allow: allow})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close(t.Context())
	services := p.Config().Services
	if len(services) == 0 {
		t.Fatalf("no virtual server in:\n%s", policy)
	}
	for _, s := range services {
		if got := servers.firstFailure(t, s); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s\nwant %s", s.Name, got, want)
		}
	}
}

func (p ports) at(t *testing.T, port uint16) netip.AddrPort {
	t.Helper()
	addr, found := p[port]
	if !found {
		t.Fatalf("the recipe uses port %d, for which the test has no server", port)
	}
	return addr
}

// firstFailure returns "pass" if there are checks, and all of them pass.
func (p ports) firstFailure(t *testing.T, s engine.Service) string {
	t.Helper()
	result := "no checks"
	for _, server := range s.Servers {
		addr := p.at(t, server.Destination.Addr.Port())
		for _, c := range server.Checks {
			r := runCheckWithin(t, c, addr.String(), servertest.Patience)
			result = describeResult(r)
			if r.Outcome != checks.Pass {
				return result
			}
		}
	}
	return result
}

var (
	rootsField = regexp.MustCompile(`roots = "[^"]+"`)
	tlsCheck   = regexp.MustCompile(`check\.https \{|check\.\w+ \{ tls = "\w+",`)
)

// trusting makes a recipe trust a CA, in place of the file that it names or else of the system's CAs.
func trusting(t *testing.T, policy string, ca []byte) string {
	path := filepath.Join(t.TempDir(), "ca.crt")
	checktest.Write(t, path, ca)
	field := fmt.Sprintf("roots = %q", path)
	if rootsField.MatchString(policy) {
		return rootsField.ReplaceAllLiteralString(policy, field)
	}
	return tlsCheck.ReplaceAllStringFunc(policy, func(start string) string { return start + " " + field + "," })
}

// withSecret makes a policy with peers use a secret that exists.
func withSecret(t *testing.T, policy string) string {
	path := filepath.Join(t.TempDir(), "pair.secret")
	checktest.Write(t, path, []byte(strings.Repeat("s", 32)))
	return strings.ReplaceAll(policy, "/etc/luavs/pair.secret", path)
}

// A webSite is what nginx serves under the names of the recipes.
type webSite struct {
	http, https string        // directives for each port
	lifetime    time.Duration // of the certificates
}

// start runs an nginx that serves the site only to requests with its Host header, and its certificate only with SNI.
func (w webSite) start(t *testing.T, ca *checktest.Authority) ports {
	dir, now, secure := t.TempDir(), time.Now(), servertest.Port(t)
	var conf strings.Builder
	add := func(name, http, https string) {
		pair := ca.Issue(t, dir, name, checktest.CertificateFor(name, now.Add(-day), now.Add(w.lifetime)), false)
		fmt.Fprintf(&conf, "server { listen LISTEN; server_name %s; %s; }\n", name, http)
		fmt.Fprintf(&conf, "server { listen %v ssl; server_name %s; ssl_certificate %s.crt; ssl_certificate_key %[3]s.key; %s; }\n",
			secure, name, pair, https)
	}
	add("default.example.org", "return 404", "return 404") // the first is the default
	add("www.example.org", w.http, w.https)
	add("app.example.org", w.http, w.https)
	plain := checktest.Nginx(t, conf.String())
	return ports{80: plain, 8080: plain, 443: secure, 8443: secure}
}

func TestWebRecipes(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "nginx") {
		return
	}
	const ready, busy, year = "return 200 ready", "return 503", 365 * day
	ca := checktest.NewAuthorityFor(t, year)
	healthy, failing := webSite{ready, ready, year}.start(t, ca), webSite{busy, busy, year}.start(t, ca)
	for page, markers := range map[string][]string{
		setupsPage:                {"web", "private-ca", "sticky", "pair"},
		"how-to/health-checks.md": {"web-checks"},
		"reference/checks.md":     {"web-checks"},
		"reference/check-http.md": {"web-checks"},
	} {
		for _, marker := range markers {
			t.Run(page+"/"+marker, func(t *testing.T) {
				policy := trusting(t, withSecret(t, docs.Snippet(t, page, marker)), ca.Certificate())
				expectRecipe(t, policy, healthy, "pass")
				expectRecipe(t, policy, failing, "fail status: status 503")
			})
		}
	}

	redirecting := webSite{"return 301 https://$host$request_uri", ready, year}.start(t, ca)
	expectRecipe(t, trusting(t, docs.Snippet(t, setupsPage, "web"), ca.Certificate()), redirecting, "pass")

	private := docs.Snippet(t, setupsPage, "private-ca")
	expectRecipe(t, trusting(t, private, checktest.NewAuthority(t).Certificate()), healthy, "fail tls: ")
	expectRecipe(t, trusting(t, private, ca.Certificate()), webSite{ready, ready, 7 * day}.start(t, ca), "degraded ")
}

func TestDNSRecipe(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "nsd") {
		return
	}
	policy := docs.Snippet(t, setupsPage, "dns")
	for zone, want := range map[string]string{
		"@ 60 SOA ns admin 1 60 60 60 60\n@ 60 NS ns\n": "pass",
		"": "fail status: ",
	} {
		expectRecipe(t, policy, ports{53: servertest.NSD(t, map[string]string{"example.org": zone})}, want)
	}
}

func TestMailRecipe(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "exim4-daemon-light", "dovecot-imapd", "dovecot-pop3d") || !servertest.AsRoot(t) {
		return
	}
	cert, key := scripttest.Certificate(t)
	smtp, imaps := startExim(t, cert, key), servertest.Port(t)
	startDovecot(t, cert, key, fmt.Sprintf(`service imap-login {
  inet_listener imaps {
    address = 127.0.0.1
    port = %d
  }
}
`, imaps.Port()))
	policy := trusting(t, docs.Snippet(t, setupsPage, "mail"), []byte(cert))
	expectRecipe(t, policy, ports{25: smtp, 587: smtp, 993: imaps}, "pass")

	overloaded := netip.MustParseAddrPort(scripttest.TextServer(t, "421 too many connections\r\n"))
	expectRecipe(t, policy, ports{25: overloaded, 587: overloaded, 993: smtp}, "fail ")
}

func TestFTPRecipe(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "vsftpd") {
		return
	}
	policy := docs.Snippet(t, setupsPage, "ftp")
	expectRecipe(t, policy, ports{21: startVsftpd(t)}, "pass")

	overloaded := netip.MustParseAddrPort(scripttest.TextServer(t, "421 too many connections\r\n"))
	expectRecipe(t, policy, ports{21: overloaded}, "fail status: ")
}

func TestTheTableOfSchedulersIsComplete(t *testing.T) {
	table := docs.Snippet(t, setupsPage, "schedulers")
	for _, name := range ipvs.Schedulers() {
		if !strings.Contains(table, "\n| `"+name+"` |") {
			t.Errorf("docs/%s has no row for %s", setupsPage, name)
		}
	}
}
