package e2e

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"luavs/cmd/luavs/cli"
	"luavs/internal/testkit/servertest"
)

// haproxyChecks are rules of backends, and whether the server of TestImportJudgesLikeHAProxy passes them.
var haproxyChecks = []struct {
	rules string
	up    bool
}{
	{"", true},
	{"option httpchk", true},
	{"option httpchk /302", true},
	{"option httpchk GET /404", false},
	{"option httpchk OPTIONS/master\nhttp-check expect status 400", true}, // Patroni accepts this path
	{"option httpchk GET /404\nhttp-check expect status 200,400-410", true},
	{"option httpchk GET /302\nhttp-check expect status 200", false},
	{"option httpchk GET /404\nhttp-check expect ! rstatus ^5", true},
	{"option httpchk GET /503\nhttp-check expect !rstatus ^5", false},
	{"option httpchk /503\nhttp-check expect string OPTIONS\\ HTTP/1.0", true},
	{"option httpchk GET /\nhttp-check expect rstring ^POST", false},
	{"option httpchk GET /\nhttp-check expect rstring x*", true},
	{"option httpchk GET /204\nhttp-check expect rstring x*", false},
	{"option httpchk\nhttp-check send meth PUT ver HTTP/1.1 hdr Host shop hdr X-Key 'a b' body \"x\\x41\"\n" +
		"http-check expect rstring '^PUT HTTP/1.1 shop a b xA$'", true},
	{"option httpchk\nhttp-check expect hdr name X-Ready value yes", true},
	{"option httpchk\nhttp-check expect ! hdr name X-Ready", false},
	{"option httpchk\nhttp-check connect\nhttp-check send uri /200\nhttp-check expect status 200\n" +
		"http-check connect\nhttp-check send uri /500\nhttp-check expect status 200", false},
	{"option httpchk\nhttp-check connect port TLS ssl", true},
	{"option httpchk\ndefault-server port TLS check-ssl", true},
	{"option httpchk\ndefault-server port TLS", false},
	{"option tcp-check\ntcp-check send \"GET /200 HTTP/1.0\\r\\n\\r\\n\"\ntcp-check expect string X-Ready\ntcp-check expect string 200\\ OK", true},
	{"option tcp-check\ntcp-check send GET\\ /\\ HTTP/1.0\\r\\n\ntcp-check send-binary 0d0a\ntcp-check expect rstring 2\\d\\d", true},
	{"option tcp-check\ntcp-check send \"GET /500 HTTP/1.0\\r\\n\\r\\n\"\ntcp-check expect string 200\\ OK", false},
	{"option tcp-check\ntcp-check connect\ntcp-check connect port 1", false},
	{"option httpchk\nhttp-check send meth PUT body \"end\\n\"\nhttp-check expect rstring 'end$'", true},
	{"http-check send meth GET uri /500\noption httpchk /200", true},
	{"option ssl-hello-chk\ndefault-server port TLS", true},
	{"option ssl-hello-chk", false},
}

func TestImportJudgesLikeHAProxy(t *testing.T) {
	servertest.Installed(t, "haproxy")
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Ready", "yes")
		if code, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.WriteHeader(code)
		}
		fmt.Fprintf(w, "%s %s %s %s %s", r.Method, r.Proto, r.Host, r.Header.Get("X-Key"), body)
	})
	plain, secure := httptest.NewServer(echo), httptest.NewTLSServer(echo)
	t.Cleanup(plain.Close)
	t.Cleanup(secure.Close)
	s := servertest.New(t, servertest.Nobody)
	conf := "global\nstats socket ADDR\ndefaults\ntimeout connect 20s\ntimeout check 20s\ndefault-server inter 1s verify none\n"
	for i, tt := range haproxyChecks {
		rules := strings.ReplaceAll(tt.rules, "TLS", fmt.Sprint(secure.Listener.Addr().(*net.TCPAddr).Port))
		conf += fmt.Sprintf("listen case%d\nbind 127.0.1.%[1]d:PORT\n%s\nserver s %v check rise 1 fall 1\n", i, rules, plain.Listener.Addr())
	}
	path := s.Write("haproxy.cfg", conf)
	s.Start("haproxy", "/usr/sbin/haproxy -db -f DIR/haproxy.cfg", s.Listening)

	var policy, plan bytes.Buffer
	if run([]string{"import", path}, &policy, &plan) != cli.ExitOK ||
		run([]string{"plan", "--probe", "--dataplane", "memory", writeTemp(t, policy.String())}, &plan, &plan) != cli.ExitOK {
		t.Fatalf("%s\n%s", &policy, &plan)
	}
	for i, tt := range haproxyChecks {
		inRotation := fmt.Sprintf("127.0.1.%d:%s -> %v nat weight 1", i, s.Port(), plain.Listener.Addr())
		if up := strings.Contains(plan.String(), inRotation); up != tt.up {
			t.Errorf("case%d: up is %v in LuaVS\n%s", i, up, &plan)
		}
		want := map[bool]string{true: "3", false: "2"}[tt.up]
		servertest.Await(t, func() error {
			got := haproxyResult(t, s, fmt.Sprint("case", i))
			return servertest.Want(got == want, "%s: HAProxy has %v, want %v", tt.rules, got, want)
		})
	}
}

// haproxyResult returns srv_check_result of the server of a backend: 2 if it failed, 3 if it passed.
func haproxyResult(t *testing.T, s *servertest.Server, backend string) string {
	c, err := net.Dial("tcp", s.Addr.String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprintln(c, "show servers state", backend)
	text, _ := io.ReadAll(c)
	return strings.Fields(strings.Split(string(text), "\n")[2])[11]
}
