package registrytest_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/registrytest"
	"luavs/internal/testkit/servertest"
)

// manySources has more sources than a Consul agent accepts connections, spread over so many policies that their idle
// connections alone would exceed the limit.
func manySources(t *testing.T, _ *director, r *registrytest.Registry) {
	const policies, perPolicy = 70, 4
	r.Register("many", server(1, registrytest.Passing))
	var directors []*director
	for range policies {
		d := newDirector(t)
		source := d.sourceOf(r, "many", `timeout = "1m", max_watches = 79`) // other scenarios keep their own slots
		d.run(fmt.Sprintf(`for port = 1, %d do virtual_server("10.0.0.1:" .. port) { servers_from = %s } end`, perPolicy, source))
		directors = append(directors, d)
	}
	each := func(server string) string { return strings.TrimSpace(strings.Repeat(server+" ", perPolicy)) }
	for _, d := range directors {
		d.await(each("1*1"), "")
	}
	settled := time.Now().Add(time.Second) // a list after that is from a source that has to poll
	servertest.Await(t, func() error {
		polls := slices.ContainsFunc(directors, func(d *director) bool { return d.sourceStatus().At.After(settled) })
		return servertest.Want(polls, "no source polls; Consul had %d connections at once", r.MostConnections())
	})
	r.Register("many", server(2, registrytest.Passing))
	for _, d := range directors {
		d.await(each("1*1")+" "+each("2*1"), "")
		if log := d.logged.String(); strings.Contains(log, "source failed") {
			t.Fatalf("a source has failed:\n%s", log)
		}
	}
	if most := r.MostConnections(); most >= consulLimit {
		t.Errorf("Consul had %d connections at once", most)
	}
}

// consulLimit is the default of http_max_conns_per_client.
const consulLimit = 200

func TestAConnectionThatConsulClosesNamesItsLimit(t *testing.T) {
	full := checktest.Serve(t, func(c *net.TCPConn) { c.Read(make([]byte, 4096)) })
	d := newDirector(t)
	d.follow(fmt.Sprintf(`source.consul { service = "web", address = "%v" }`, full))
	d.await("", "http_max_conns_per_client")

	// An agent that is killed also closes a connection, but only once.
	_, failures, _ := strings.Cut(d.logged.String(), "source failed")
	first, _, _ := strings.Cut(failures, "\n")
	if first == "" || strings.Contains(first, "http_max_conns_per_client") {
		t.Errorf("got the first failure %q, want one without advice about the limit", first)
	}
}

func TestTheProxyOfAKubeconfigIsUsedOrRefused(t *testing.T) {
	var asked atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Store(r.Host)
		if r.FormValue("watch") == "" {
			io.WriteString(w, `{"metadata": {"resourceVersion": "1"}, "items": [
				{"metadata": {"name": "a"}, "status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]}}]}`)
		}
	}))
	t.Cleanup(proxy.Close)
	d, unused := newDirector(t), servertest.Port(t).String()
	config := func(proxy string) string {
		return d.write("config", fmt.Sprintf(`{current-context: c, contexts: [{name: c, context: {cluster: one}}],
			clusters: [{name: one, cluster: {server: "http://%s", proxy-url: %q}}]}`, unused, proxy))
	}
	d.follow(fmt.Sprintf(`source.kubernetes { node_port = 30080, kubeconfig = %q }`, config("ftp://"+unused)))
	d.await("", "proxy-url that LuaVS cannot use")
	config(proxy.URL)
	d.await("1*1", "")
	if got := asked.Load(); got != unused {
		t.Errorf("the proxy was asked for %v, want %s", got, unused)
	}
}

// kubeadm's guide gives the proxy of the API servers an idle timeout of 35 seconds, and Consul adds a sixteenth to its
// wait.
func TestAQuietWatchEndsBeforeAProxyCutsIt(t *testing.T) {
	for source, want := range map[string]string{
		`source.consul { service = "web", address = %q }`:            "wait=30s",
		`source.kubernetes { service = "default/web", server = %q }`: "timeoutSeconds=30",
	} {
		watches := make(chan string, 1)
		registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			isWatch := r.FormValue("watch") != "" || r.FormValue("index") == "7"
			if isWatch {
				select {
				case watches <- r.URL.RawQuery:
				default:
				}
			}
			w.Header().Set("X-Consul-Index", "7")
			fmt.Fprint(w, `{"metadata": {"resourceVersion": "7"}}`)
		}))
		t.Cleanup(registry.Close)

		newDirector(t).follow(fmt.Sprintf(source, registry.URL))

		servertest.Await(t, func() error { return servertest.Want(len(watches) > 0, "%s has begun no watch", source) })
		if query := <-watches; !slices.Contains(strings.Split(query, "&"), want) {
			t.Errorf("%s: got the query %s, want %s", source, query, want)
		}
	}
}
