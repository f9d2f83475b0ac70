//go:build kernel

package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// A pairExample runs examples/pair on two directors.
type pairExample struct {
	*pair
	browser *http.Client

	// chat has the messages that the notifier has posted.
	chat servertest.LogText
}

// newPairExample starts the servers and the chat, and installs the example's files. adapt edits the policy.
func newPairExample(t *testing.T, adapt func(policy string) string) *pairExample {
	e := &pairExample{pair: newPair(t, "10.0.0.1")}
	e.addServers()
	certificate := e.issueCertificate()
	for _, name := range []string{"web1", "web2"} {
		site := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, name) })
		e.serve(tls.NewListener(e.listen(name, ":443"), certificate), site)
	}
	e.serve(e.listen("client", ":8080"), http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { io.Copy(&e.chat, r.Body) }))

	// The checks verify the certificate, so the browser need not.
	transport := &http.Transport{DialContext: e.dialFrom("client"), DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	e.browser = &http.Client{Transport: transport, Timeout: 10 * time.Second}

	policy := recipeOfExample(t, "pair").with(t, "https://chat.example.org", "http://10.0.0.9:8080")
	e.policy("policy.lua", e.withSecret(adapt(string(policy))))
	e.policy("sorry.html", readShown(t, "examples/pair/sorry.html"))
	return e
}

func (e *pairExample) listen(host, addr string) (listener net.Listener) {
	var err error
	failed := e.threadsOf(host)(func() { listener, err = net.Listen("tcp", addr) })
	if failed != nil || err != nil {
		e.t.Fatal(failed, err)
	}
	return listener
}

func (e *pairExample) serve(listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler}
	e.t.Cleanup(func() { server.Close() })
	go server.Serve(listener)
}

// awaitPage waits until the client gets a page that contains a text.
func (e *pairExample) awaitPage(url, text string) {
	e.t.Helper()
	servertest.Await(e.t, func() error {
		response, err := e.browser.Get(url)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		if err != nil {
			return err
		}
		return servertest.Want(strings.Contains(string(page), text), "%s shows %q, want %q", url, page, text)
	})
}

// awaitSite waits until both servers respond on both ports of the VIP.
func (e *pairExample) awaitSite() {
	e.t.Helper()
	for _, url := range []string{"http://10.0.0.1/", "https://10.0.0.1/"} {
		e.awaitPage(url, "web1")
		e.awaitPage(url, "web2")
	}
}

// awaitAnyServer waits until a server responds on both ports. While connections are open, the scheduler may give all new
// ones to the server that has fewer.
func (e *pairExample) awaitAnyServer() {
	e.t.Helper()
	e.awaitPage("http://10.0.0.1/", "web")
	e.awaitPage("https://10.0.0.1/", "web")
}

// expectSorryPage stops the servers of port 80. Clients must then get the sorry page, and the chat one alert.
func (e *pairExample) expectSorryPage() {
	e.t.Helper()
	const alert = "http is on its sorry page"
	e.stop("web1")
	e.stop("web2")
	e.awaitPage("http://10.0.0.1/", "temporarily unavailable")
	eventually(e.t, "the chat is told", func() bool { return strings.Contains(e.chat.String(), alert) })
	e.awaitAlerts()
	if strings.Count(e.chat.String(), alert) != 1 {
		e.t.Errorf("the chat has got %s, want one alert", e.chat.String())
	}
	e.start("web1")
	e.start("web2")
	e.awaitSite()
}

func TestExtendedKernelPairExample(t *testing.T) {
	e := newPairExample(t, func(policy string) string { return policy })
	master, backup := e.lb[0], e.lb[1]
	master.boot()
	master.awaitServing()
	backup.boot()
	master.luavs.awaitScreen(master.name, failoverPage, "pair-status")
	e.awaitSite()
	master.luavs.expectNoAlarm()
	backup.luavs.expectNoAlarm()
	e.expectSorryPage()

	conns := e.connect()
	backup.awaitSynchronised(conns)
	master.says("vrrp web, backup", "yield", "web", "--why", "a test")
	master.says("web no longer yields", "resume", "web")
	e.expectAlive("master yields", conns, len(conns))
	e.awaitAnyServer()

	master, backup = backup, master
	master.says("is ready to take over", "status")
	master.cut("outer")
	master.cut("inner")
	backup.awaitServing()
	e.awaitAnyServer()
}

func TestExtendedKernelPairExampleOnTheProxy(t *testing.T) {
	onlyForIPVS := regexp.MustCompile(`(?m)^.*-- (NAT|IPVS):.*$`)
	e := newPairExample(t, func(policy string) string { return onlyForIPVS.ReplaceAllString(policy, "") })
	for _, d := range e.lb {
		d.runFlags = []string{"--dataplane", "proxy", "--proxy-vips"}
		d.boot()
	}
	master, backup := e.roles()
	e.awaitSite()
	e.expectSorryPage()

	master.says("vrrp web, backup", "yield", "web")
	backup.awaitServing()
	e.awaitSite()
}
