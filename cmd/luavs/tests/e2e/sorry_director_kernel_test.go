//go:build kernel

package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/engine/status"
)

// onDirector are virtual servers whose only live server is on the director: by port, the fields of the
// virtual server, and the address at which the web server listens; none for what LuaVS serves itself.
var onDirector = []struct{ port, fields, listens string }{
	{"81", `policy = policy.standard { sorry_server = "127.0.0.1:81" }`, "0.0.0.0:81"},
	{"82", `policy = policy.standard { sorry_server = "127.0.0.1:8082" }`, "0.0.0.0:8082"},
	{"83", `policy = policy.ldirectord { fallback = "127.0.0.1:83" }`, "0.0.0.0:83"},
	{"84", `policy = policy.standard { sorry_server = "192.168.31.1:8084" }`, "192.168.31.1:8084"},
	{"85", `forward = "dr", policy = policy.standard { sorry_server = "192.168.31.1:85" }`, "0.0.0.0:85"},
	{"86", `forward = "dr", policy = policy.standard { sorry_server = "127.0.0.1:86" }`, "10.10.31.100:86"},
	{"87", `forward = "dr", policy = policy.standard { sorry_server = "127.0.0.1:8087" }`, "0.0.0.0:8087"},
	{"88", `real_server "127.0.0.1:88" { check = check.tcp {} }`, "0.0.0.0:88"},
	{"89", `policy = function(vs) return { "127.0.0.1:89" } end`, "0.0.0.0:89"},
	{"90", `sorry_page = "pages/sorry.txt"`, ""},
	{"91", `forward = "dr", sorry_page = "pages/sorry.txt"`, ""},
	{"92", `scheduler = "sh", persistence = 60, sorry_page = "pages/sorry.txt"`, ""},
	{"93", `policy = policy.standard { quorum = 2 }, sorry_page = "pages/sorry.txt", real_server "192.168.31.1:93" {}`, ""},
}

// TestKernelServersOnTheDirector asks, from another machine, servers that are on the director itself: web
// servers that are named in each way that people write, and the sorry page.
func TestKernelServersOnTheDirector(t *testing.T) {
	l := newLab(t)
	// On lo, because IPVS keeps the interface of a local IPv6 address for minutes after the last connection.
	l.sh(`ip addr add fd00:10::100/128 dev lo nodad
ip addr add fd00:10::2/64 dev to-client nodad
ip -n client addr add fd00:10::1/64 dev eth0 nodad
ip -n client route add fd00:10::100/128 via fd00:10::2`)
	t.Cleanup(func() { l.sh("ip addr del fd00:10::100/128 dev lo") })
	l.policy("pages/sorry.txt", "back soon")
	var text strings.Builder
	for _, v := range onDirector {
		for _, vip := range []string{"10.10.31.100", "[fd00:10::100]"} {
			fields, dead, listens := v.fields, "192.168.31.101", v.listens
			if vip[0] == '[' {
				inet6 := strings.NewReplacer("127.0.0.1", "[::1]", "192.168.31.1:", "[fd00:10::100]:", "0.0.0.0", "[::]", "10.10.31.100", "[fd00:10::100]")
				fields, dead, listens = inet6.Replace(fields), "[fd00:10::1]", inet6.Replace(listens)
			}
			fmt.Fprintf(&text, "virtual_server %q { check = check.tcp { every = \"200ms\", timeout = \"100ms\", fall = 1 }, real_server \"%s:%s\", %s }\n",
				vip+":"+v.port, dead, v.port, fields)
			if listens != "" {
				l.answerOnDirector(listens)
			}
		}
	}
	text.WriteString(`virtual_server "10.10.31.100:94" { check = check.tcp {}, real_server "127.0.0.1:94" }`)
	l.answerOnDirector("127.0.0.1:94")
	d := l.run(l.policy("web.lua", text.String()))
	for _, v := range onDirector {
		for _, vip := range []string{"10.10.31.100", "[fd00:10::100]"} {
			want := "port " + v.port
			if v.listens == "" {
				want = "back soon"
			} else if _, port, _ := net.SplitHostPort(v.listens); port != v.port {
				want = "port " + port
			}
			var got string
			var err error
			eventually(t, fmt.Sprintf("%s:%s { %s } answers %q", vip, v.port, v.fields, want), func() bool {
				got, err = l.askAt(vip + ":" + v.port)
				return err == nil && got == want
			})
		}
	}
	eventually(t, "only 10.10.31.100:94 has a hint that no program listens", func() bool {
		current, err := d.status()
		return err == nil && !slices.ContainsFunc(current.Policies[0].Services, func(s status.ServiceStatus) bool {
			return strings.Contains(s.Hint, "no program listens") != (s.Service == "tcp 10.10.31.100:94")
		})
	})
	d.end()
}

// answerOnDirector starts a web server on the director, which answers with its port.
func (l *lab) answerOnDirector(addr string) {
	l.t.Helper()
	network := "tcp4"
	if addr[0] == '[' {
		network = "tcp6"
	}
	at, err := net.Listen(network, addr)
	if err != nil {
		l.t.Fatal(err)
	}
	srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "port %d", at.Addr().(*net.TCPAddr).Port)
	})}
	go srv.Serve(at)
	l.t.Cleanup(func() { srv.Close() })
}

// TestKernelSorryPage has clients of the sorry page while servers come and go, the page and the policy
// change, and the daemon restarts.
func TestKernelSorryPage(t *testing.T) {
	l := newLab(t)
	page := func(text string) { l.policy("sorry.html", text) }
	page("one")
	policy := func(more string) string {
		return l.policy("web.lua", fmt.Sprintf(`
virtual_server "10.10.31.100:80" {
  sorry_page = %q, %s
  check = check.http { path = "/", every = "100ms", timeout = "100ms", rise = 1, fall = { 1, timeout = 50 } },
  real_server "192.168.31.101:80",
}
virtual_server "10.10.31.100:81" { sorry_redirect = "https://status.example.org/", check = check.tcp {}, real_server "192.168.31.101:81" }`,
			filepath.Join(l.dir, "policies", "sorry.html"), more))
	}
	d := l.run(policy(""))
	answers := func(want string) {
		t.Helper()
		eventually(t, "clients get "+want, func() bool {
			got, err := l.ask()
			return err == nil && got == want
		})
	}
	answers("one")

	c := l.clients(2)
	page("two")
	answers("two")
	policy(`name = "shop",`)
	c.hear(t, "two", 50)
	l.start("web1")
	answers("web1")
	c.hear(t, "web1", 50)
	c.stop()
	for _, r := range c.sent {
		if r.err != nil {
			t.Errorf("%v for %v: %v", r.began.Format(time.StampMilli), r.ended.Sub(r.began), r.err)
		}
	}
	l.stop("web1")
	answers("two")
	d.restart(syscall.SIGKILL)
	answers("two")

	var res *http.Response
	eventually(t, "the first check of port 81 has failed", func() bool {
		var err error
		res, err = l.client.Transport.RoundTrip(request81(t))
		return err == nil
	})
	defer res.Body.Close()
	if _, err := io.Copy(io.Discard, res.Body); err != nil || res.StatusCode != 302 || res.Header.Get("Location") != "https://status.example.org/" {
		t.Errorf("got %v, %v", res, err)
	}
	// Until its first check, the daemon goes by its saved state, which may be older than the table.
	eventually(t, "the status has only the page, no quorum and no problem", func() bool {
		status, err := d.status()
		if err != nil {
			return false
		}
		s := status.Policies[0].Services[0]
		return len(s.Members) == 1 && s.Members[0].SorryPage && s.Quorum == "lost" && s.Problem == ""
	})
	if err := os.Remove(filepath.Join(l.dir, "policies", "sorry.html")); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the missing page shows in the status", func() bool {
		status, err := d.status()
		return err == nil && len(status.Problems) == 1 && strings.Contains(status.Problems[0], "no such file")
	})
	answers("two")
}

func request81(t *testing.T) *http.Request {
	r, err := http.NewRequestWithContext(t.Context(), "GET", "http://10.10.31.100:81/", nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
