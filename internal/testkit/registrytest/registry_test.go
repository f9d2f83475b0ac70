package registrytest

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// get returns the status and the first line of a reply, or the error as text. Consul's indentation is undone.
func get(t *testing.T, r *Registry, path string) string {
	t.Helper()
	roots := x509.NewCertPool()
	pem, _ := os.ReadFile(r.Roots)
	roots.AppendCertsFromPEM(pem)
	client := http.Client{Timeout: servertest.Patience, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots}}}
	request, _ := http.NewRequest(http.MethodGet, r.URL+path, nil)
	request.Header.Set("Authorization", "Bearer "+Token)
	response, err := client.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	end := byte(0)
	if strings.Contains(path, "watch") {
		end = '\n'
	}
	body, _ := bufio.NewReader(response.Body).ReadString(end)
	return response.Status + strings.Join(strings.Fields(body), "")
}

func TestFakesBehaveLikeTheRealRegistries(t *testing.T) {
	for kind, c := range map[Kind]struct{ path, leaving string }{
		Consul:     {"/v1/health/service/web", "_service_maintenance:a"},
		Kubernetes: {slicesPath + "?labelSelector=kubernetes.io/service-name=web", `"terminating":true`},
	} {
		t.Run(string(kind), func(t *testing.T) {
			Each(t, kind, func(t *testing.T, r *Registry) {
				expect := func(query, text string, present bool) {
					t.Helper()
					if got := get(t, r, c.path+query); strings.Contains(got, text) != present {
						t.Fatalf("%s: want present = %v, got %s", text, present, got)
					}
				}
				a := Server{Name: "a", Addr: netip.MustParseAddrPort("10.1.0.1:80"), Health: Leaving}
				r.Register("web", a)
				r.Register("other", Server{Name: "b", Addr: netip.MustParseAddrPort("10.1.0.2:80")})
				expect("", c.leaving, true)
				expect("", "10.1.0.2", false)
				version := regexp.MustCompile(`resourceVersion":"(\d+)`).FindStringSubmatch(get(t, r, c.path))
				a.Health = Passing
				r.Register("web", a)
				expect("", c.leaving, false)
				if kind == Kubernetes {
					expect("&watch=1&resourceVersion="+version[1], "MODIFIED", true)
					r.Compact()
					expect("&watch=1&resourceVersion="+version[1], `"code":410`, true)
				}
				r.Stop()
				expect("", "connection refused", true)
				r.Start()
				r.RefuseToken()
				expect("", "403 Forbidden", true)
				r.AcceptToken()
				expect("", "10.1.0.1", true)
				r.Deregister("web", "a")
				expect("", "10.1.0.1", false)
				r.Register("web", a)
				r.RestartEmpty()
				expect("", "200 OK", true)
				expect("", "10.1.0.1", false)
			})
		})
	}
}
