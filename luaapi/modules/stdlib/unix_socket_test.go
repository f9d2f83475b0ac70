package stdlib_test

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
)

// serveSocket responds to each request with a name. It redirects a request with the parameter "to" there.
func serveSocket(t *testing.T, path, name string, secure *tls.Config) {
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	if secure != nil {
		l = tls.NewListener(l, secure)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if to := r.FormValue("to"); to != "" {
			http.Redirect(w, r, to, http.StatusFound)
			return
		}
		io.WriteString(w, name)
	})}
	go server.Serve(l)
	t.Cleanup(func() { server.Close() })
}

// socketBench returns a bench whose globals a, b, missing and own are allowed sockets, and forbidden is another. The
// test fails if anything connects to url.
func socketBench(t *testing.T) (b *luatest.Bench, dir string) {
	b, dir = luatest.New(t), t.TempDir()
	for _, name := range []string{"a", "b", "own", "forbidden"} {
		serveSocket(t, dir+"/"+name, name, nil)
		b.Set(name, dir+"/"+name)
	}
	b.Set("dir", dir)
	b.Set("missing", dir+"/missing")
	b.Set("url", "http://"+luatest.Listener(t, func(net.Conn) { t.Error("a request went to the network") })+"/")
	b.Host.Allow.Sockets = []string{dir + "/a", dir + "/b", dir + "/missing", dir + "/own"}
	b.Host.Allow.OwnSockets = []string{dir + "/own"}
	return b, dir
}

func TestUnixSockets(t *testing.T) {
	b, dir := socketBench(t)
	if err := os.Symlink(".", dir+"/link"); err != nil {
		t.Fatal(err)
	}
	const own = "DIR/own: permission denied; policies cannot use the sockets of LuaVS itself\tlocal"
	for script, want := range map[string]string{
		`local c = tcp.connect(a, { timeout = "1m" }) c:send "GET / HTTP/1.0\r\n\r\n" print(c:receive("all"):sub(-1))`: "a",

		`for _, s in ipairs { a, b, a } do print(http.get(url, { socket = s }).body) end`: "a\nb\na",
		`print(http.post(url, { socket = b, json = {} }).body)`:                           "b",
		`print(http.request { url = url, socket = a }.body)`:                              "a",
		`print(http.request({ url = url, socket = a }, { socket = b }).body)`:             "b",
		`print(http.stream(url, { socket = a }):line())`:                                  "a",
		`print(http.get(url, { socket = dir .. "/link/a" }).body)`:                        "a",

		`print(http.get(url .. "?to=/next", { socket = a, follow = true }).body)`:                  "a",
		`print(http.get("http://localhost/?to=" .. url, { socket = a, follow = true }).status)`:    "302",
		`print(http.stream("http://localhost/?to=" .. url, { socket = a, follow = true }).status)`: "302",

		`print(tcp.connect(missing))`:                   "nil\tDIR/missing: no such file or directory\trefused",
		`print(http.get(url, { socket = missing }))`:    "nil\tdial unix: DIR/missing: no such file or directory\trefused",
		`print(http.stream(url, { socket = missing }))`: "nil\tdial unix: DIR/missing: no such file or directory\trefused",
		`print(tcp.connect(own))`:                       "nil\t" + own,
		`print(http.get(url, { socket = own }))`:        "nil\tdial unix: " + own,

		// A policy that tries this form first, and then an address, keeps working.
		`print(tcp.connect("unix:" .. a))`: "nil\twrite a Unix socket as its absolute path alone, as in tcp.connect(\"DIR/a\")\tlocal",
	} {
		if got := strings.ReplaceAll(b.Must(t, script), dir, "DIR"); got != want {
			t.Errorf("%s: printed %q, want %q", script, got, want)
		}
	}
}

func TestInvalidCallsForUnixSocketsGoNowhere(t *testing.T) {
	b, dir := socketBench(t)
	flag := "start luavs with --allow-socket=" + dir + "/forbidden"
	for script, want := range map[string]string{
		`tcp.connect(forbidden)`:                              flag,
		`http.get(url, { socket = forbidden })`:               flag,
		`http.stream(url, { socket = forbidden })`:            flag,
		`http.request { url = url, socket = forbidden }`:      flag,
		`http.request({ url = url }, { socket = forbidden })`: flag,

		`http.get(url, { socket = "" })`:                           "want the absolute path",
		`http.request({ url = url }, { socket = "" })`:             "want the absolute path",
		`http.request({ url = url, proxy = url }, { socket = a })`: `"proxy": cannot be used with a Unix socket`,
		`http.get(url, { socket = false })`:                        "want a string",
		`http.get(url, { socket = "unix:" .. a })`:                 `as in "` + dir + `/a"`,
		`http.get("unix://" .. a)`:                                 `{ socket = "/run/app.sock" }`,
		`http.get(url, { socket = a, proxy = url })`:               `"proxy": cannot be used with a Unix socket`,
		`tcp.connect(a, { source = "127.0.0.1" })`:                 `"source": cannot be used with a Unix socket`,
		`tcp.connect(a, { proxy_protocol = "v1" })`:                `"proxy_protocol": cannot be used with a Unix socket`,
		`tcp.connect(a):starttls()`:                                `"server_name": is missing`,
		`udp.connect(a)`:                                           "want an address",
	} {
		if _, err := b.Run(t, t.Context(), script); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", script, err, want)
		}
	}
}

func TestTheCauseDoesNotDependOnTheNameOfASocket(t *testing.T) {
	b, dir := socketBench(t)
	denied, missing := dir+"/denied-tls", dir+"/missing-tls"
	serveSocket(t, denied, "denied", nil)
	b.Host.Allow.Sockets = []string{denied, missing}
	b.Host.Allow.OwnSockets = []string{denied}
	for path, want := range map[string]string{denied: "local", missing: "refused"} {
		b.Set("path", path)
		if got := b.Must(t, `print(select(3, http.get(url, { socket = path })))`); got != want {
			t.Errorf("%s: got the cause %s, want %s", path, got, want)
		}
	}
}

func TestARequestGoesToTheSocketThatIsNowAtItsPath(t *testing.T) {
	b, dir := socketBench(t)
	const script = `print(http.get(url, { socket = a }).body)`
	before := b.Must(t, script)
	if err := os.Remove(dir + "/a"); err != nil {
		t.Fatal(err)
	}
	serveSocket(t, dir+"/a", "new", nil)
	if after := b.Must(t, script); before != "a" || after != "new" {
		t.Errorf("got %s and %s, want a and new", before, after)
	}
}

func TestTLSOverAUnixSocket(t *testing.T) {
	b, dir := socketBench(t)
	cert, key := luatest.Certificate(t)
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	serveSocket(t, dir+"/missing", "secure", &tls.Config{Certificates: []tls.Certificate{pair}})
	b.Set("roots", cert)
	got := b.Must(t, `print(tcp.connect(missing):starttls { roots = roots, server_name = "mail.example.org" })
		print(http.get("https://localhost/", { socket = missing, roots = roots, server_name = "mail.example.org" }).body)`)
	if got != "true\nsecure" {
		t.Errorf("printed %q", got)
	}
}
