package stdlib_test

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/lua/vm"
)

// echo responds with the request.
func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s %s\n", r.Method, r.URL.RequestURI())
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		fmt.Fprintf(w, "%s: %s\n", name, r.Header.Get(name))
	}
	fmt.Fprintf(w, "%s", body)
}

// webServer starts a server and returns what makes its address known to a bench.
func webServer(t *testing.T, handler http.HandlerFunc) func(*luatest.Bench) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return func(b *luatest.Bench) { b.Set("url", server.URL) }
}

func TestHTTPRequests(t *testing.T) {
	luatest.Run(t, webServer(t, echo), []luatest.Case{
		{Name: "get", Script: `local r = http.get(url .. "/a?b=c") print(r.status, r.body, r.took > 0, r.took < 600)`,
			Want: "200\tGET /a?b=c\nUser-Agent: luavs\n\ttrue\ttrue"},
		{Name: "query is added", Script: `print(http.get(url .. "/a?b=c", { query = { d = "e f" } }).body)`,
			Want: "GET /a?b=c&d=e+f\nUser-Agent: luavs\n"},
		{Name: "headers", Script: `print(http.get(url, { headers = { ["user-agent"] = "mine", ["X-Y"] = "z" } }).body)`,
			Want: "GET /\nUser-Agent: mine\nX-Y: z\n"},
		{Name: "the methods", Script: `
			for _, name in ipairs { "get", "post", "put", "patch", "delete" } do print(http[name](url).body:match("^%u+")) end
			print(http.head(url).status, #http.head(url).body)
			print(http.request { url = url }.body:match("^%u+"), http.request { method = "options", url = url }.body:match("^%u+"))`,
			Want: "GET\nPOST\nPUT\nPATCH\nDELETE\n200\t0\nGET\tOPTIONS"},
		{Name: "a body", Script: `print(http.post(url, { body = "hello", headers = { ["Content-Type"] = "x/y" } }).body)`,
			Want: "POST /\nContent-Length: 5\nContent-Type: x/y\nUser-Agent: luavs\nhello"},
		{Name: "json", Script: `print(http.put(url, { json = { a = { 1 } } }).body)`,
			Want: "PUT /\nAccept: application/json\nContent-Length: 9\nContent-Type: application/json\nUser-Agent: luavs\n{\"a\":[1]}"},
		{Name: "a form", Script: `print(http.post(url, { form = { b = "x y", a = "1" } }).body)`,
			Want: "POST /\nContent-Length: 9\nContent-Type: application/x-www-form-urlencoded\nUser-Agent: luavs\na=1&b=x+y"},
		{Name: "the type of a body", Script: `
			for _, body in ipairs { '{"a":1}', ' [1, 2]', "{a}", "up", "1", "<html>", "\255\0" } do
				print(http.post(url, { body = body }).body:match("Content%-Type: ([^\n]*)"))
			end`,
			Want: "application/json\napplication/json\ntext/plain; charset=utf-8\ntext/plain; charset=utf-8\ntext/plain; charset=utf-8\ntext/html; charset=utf-8\napplication/octet-stream"},
		{Name: "get with a body", Script: `print(http.get(url, { json = 1 }).body:match("\n(%d)$"))`, Want: "1"},
		{Name: "user and password", Script: `print(http.get(url, { auth = { user = "u", password = "p" } }).body)`,
			Want: "GET /\nAuthorization: Basic dTpw\nUser-Agent: luavs\n"},
		{Name: "bearer", Script: `print(http.get(url, { bearer = "token" }).body)`,
			Want: "GET /\nAuthorization: Bearer token\nUser-Agent: luavs\n"},
	})
}

// framing responds with how the body of the request was announced.
func framing(w http.ResponseWriter, r *http.Request) {
	fmt.Fprintf(w, "%s %q %q", r.Method, r.Header.Values("Content-Length"), r.TransferEncoding)
}

// Some servers take a chunked body for an error, or what follows it for the next request.
func TestRequestsAnnounceTheLengthOfTheirBody(t *testing.T) {
	luatest.Run(t, webServer(t, framing), []luatest.Case{
		{Name: "no body", Script: `for _, name in ipairs { "get", "post", "put", "patch", "delete" } do print(http[name](url).body) end`,
			Want: "GET [] []\nPOST [\"0\"] []\nPUT [\"0\"] []\nPATCH [\"0\"] []\nDELETE [] []"},
		{Name: "an empty body", Script: `for _, name in ipairs { "post", "put", "patch" } do print(http[name](url, { body = "" }).body) end`,
			Want: "POST [\"0\"] []\nPUT [\"0\"] []\nPATCH [\"0\"] []"},
		{Name: "an empty form", Script: `print(http.post(url, { form = {} }).body)`, Want: "POST [\"0\"] []"},
		{Name: "a body", Script: `print(http.post(url, { body = "ab" }).body)`, Want: "POST [\"2\"] []"},
	})
}

// answers is a server with a page for each kind of response.
func answers(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/json":
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, `{"ready":true,"n":[1,2]}`)
	case "/cookie":
		http.SetCookie(w, &http.Cookie{Name: "a", Value: "b"})
		w.Header().Add("X-Many", "1")
		w.Header().Add("X-Many", "2")
		fmt.Fprint(w, r.Header.Get("Cookie"))
	case "/moved":
		http.Redirect(w, r, "/json", http.StatusFound)
	case "/loop":
		http.Redirect(w, r, "/loop", http.StatusFound)
	case "/error":
		http.Error(w, "broken", http.StatusInternalServerError)
	case "/gzip":
		w.Header().Set("Content-Encoding", "gzip")
		z := gzip.NewWriter(w)
		io.WriteString(z, strings.Repeat("x", 1<<20))
		z.Close()
	case "/endless":
		for r.Context().Err() == nil {
			if _, err := w.Write(make([]byte, 64<<10)); err != nil {
				return
			}
		}
	case "/reset":
		conn, _, _ := w.(http.Hijacker).Hijack()
		conn.(*net.TCPConn).SetLinger(0)
		conn.Close()
	case "/closed":
		panic(http.ErrAbortHandler)
	case "/short":
		w.Header().Set("Content-Length", "100")
		io.WriteString(w, "x")
	case "/headers":
		w.Header().Set("X", strings.Repeat("y", 64<<10+1))
	case "/junk":
		conn, _, _ := w.(http.Hijacker).Hijack()
		io.WriteString(conn, "SSH-2.0-OpenSSH\r\n")
		conn.Close()
	default: // stalls
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}
}

func TestHTTPAnswers(t *testing.T) {
	const show = `local function show(v, reason, ...) print(v, reason:gsub("127.0.0.1:%d+", "HOST"), ...) end `
	luatest.Run(t, webServer(t, answers), []luatest.Case{
		{Name: "json is decoded", Script: `local v = http.get(url .. "/json"):json() print(v.ready, v.n[2])`, Want: "true\t2"},
		{Name: "a body that is no json", Script: show + `show(http.get(url:gsub("//", "//u:secret@") .. "/error?key=secret"):json())`,
			Want: "nil\tcannot read the response of HOST (status 500) as JSON: line 1, column 1: invalid character 'b' looking for beginning of value"},
		{Name: "an error status is an answer", Script: `local r = http.get(url .. "/error") print(r.status, r.body)`, Want: "500\tbroken\n"},
		{Name: "headers ignore case", Script: `local h = http.get(url .. "/json").headers print(h["content-type"], h["Content-Type"], h.CONTENT_TYPE)`, Want: "application/json\tapplication/json\tnil"},
		{Name: "each response has its own headers", Script: `local a, b = http.get(url .. "/moved").headers, http.get(url .. "/json").headers print(a.Location, b.Location)`, Want: "/json\tnil"},
		{Name: "headers are a table", Script: `local n = 0 for k, v in pairs(http.get(url .. "/json").headers) do n = n + 1 end print(n)`, Want: "3"},
		{Name: "a header that comes twice is joined", Script: `print(http.get(url .. "/cookie").headers["x-many"])`, Want: "1, 2"},
		{Name: "cookies are not kept", Script: `http.get(url .. "/cookie") print(#http.get(url .. "/cookie").body)`, Want: "0"},
		{Name: "redirects are answers", Script: `local r = http.get(url .. "/moved") print(r.status, r.headers.location)`, Want: "302\t/json"},
		{Name: "redirects are followed if asked", Script: `print(http.get(url .. "/moved", { follow = true }).status)`, Want: "200"},
		{Name: "redirects are not followed for ever", Script: `print(http.get(url .. "/loop", { follow = true }))`, Want: "nil\tstopped after 10 redirects\tprotocol"},
		{Name: "a packed body is as it was sent", Script: `local r = http.get(url .. "/gzip", { max_body = 10000 }) print(r.status, #r.body < 10000, r.headers["content-encoding"])`, Want: "200\ttrue\tgzip"},
		{Name: "a body that is too large", Script: `print(http.get(url .. "/endless", { max_body = 100000 }))`, Want: "nil\tthe body is larger than max_body, which is 100000 bytes\tbody"},
		{Name: "a body of just the limit", Script: `print(http.get(url .. "/json", { max_body = 24 }).status, http.get(url .. "/json", { max_body = 23 }))`, Want: "200\tnil\tthe body is larger than max_body, which is 23 bytes\tbody"},
		{Name: "a body that ends too soon", Script: show + `show(http.get(url .. "/short"))`,
			Want: "nil\tHOST closed the connection without a complete response: unexpected EOF\tprotocol"},
		{Name: "no response", Script: show + `show(http.get(url .. "/closed?key=secret"))`,
			Want: "nil\tHOST closed the connection without a complete response: EOF\tprotocol"},
		{Name: "a reset", Script: `print((select(2, http.get(url .. "/reset")):match("connection reset by peer")))`, Want: "connection reset by peer"},
		{Name: "headers without end", Script: `print((select(2, http.get(url .. "/headers")):match("exceeded")))`, Want: "exceeded"},
		{Name: "no http at all", Script: `print((select(2, http.get(url .. "/junk")):match("malformed HTTP")))`, Want: "malformed HTTP"},
		{Name: "a stall", Script: `print(http.get(url .. "/stall", { timeout = "50ms" }))`, Want: "nil\tno complete answer within 50ms\ttimeout"},
		{Name: "a closed port", Script: `print((select(2, http.get("http://127.0.0.1:1/")):match("connection refused")))`, Want: "connection refused"},
		{Name: "an unknown field", Script: `print(http.get(url .. "/json").stauts)`, Err: `test.lua:1: http result has no field "stauts" (did you mean "status"?)`},
		{Name: "a Go name", Script: `print(http.get(url .. "/json").Status)`, Err: `http result has no field "Status" (did you mean "status"?)`},
		{Name: "a field is written", Script: `http.get(url .. "/json").status = 1`, Err: `http result is read only`},
		{Name: "tostring", Script: `print(http.get(url .. "/json"))`, Want: "http result"},
	})
}

func TestHTTPS(t *testing.T) {
	names := make(chan string, 10)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		names <- r.TLS.ServerName
		io.WriteString(w, r.Proto)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	b := luatest.New(t)
	b.Set("url", server.URL)
	for _, c := range []struct{ script, want string }{
		{`print((select(2, http.get(url)):match("certificate signed by unknown authority")))`, "certificate signed by unknown authority"},
		{`print(http.get(url, { verify = false, server_name = "www.example.com" }).body)`, "HTTP/1.1"},
		{`print((select(2, http.get(url, { server_name = "other.example" })) ~= nil))`, "true"},
	} {
		if got := b.Must(t, c.script); got != c.want {
			t.Errorf("%s printed %s, want %s", c.script, got, c.want)
		}
	}
	if got := <-names; got != "www.example.com" {
		t.Errorf("the server was asked for %q, want www.example.com", got)
	}
}

// One connection serves one request after the other; other transport settings
// have their own.
func TestHTTPConnectionsAreUsedAgain(t *testing.T) {
	var opened atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(echo))
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			opened.Add(1)
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	b := luatest.New(t)
	b.Set("url", server.URL)
	b.Must(t, `for i = 1, 5 do assert(http.get(url)) end assert(http.get(url, { max_body = 10000, timeout = 60 }))`)
	if n := opened.Load(); n != 1 {
		t.Errorf("%d connections were opened, want 1", n)
	}
	b.Must(t, `for i = 1, 5 do assert(http.get(url, { follow = true })) end`)
	if n := opened.Load(); n != 2 {
		t.Errorf("%d connections were opened, want 2", n)
	}
}

func TestAHandshakeEndsWithItsRequest(t *testing.T) {
	for _, function := range []string{"get", "stream"} {
		var begun, ended atomic.Int64
		b := luatest.New(t)
		b.Set("frozen", luatest.Listener(t, func(conn net.Conn) {
			begun.Add(1)
			io.Copy(io.Discard, conn)
			ended.Add(1)
		}))

		// On a busy machine, a request may time out before it connects.
		servertest.Await(t, func() error {
			b.Must(t, `assert(not http.`+function+`("https://" .. frozen, { timeout = "50ms" }))`)
			return servertest.Want(begun.Load() > 0, "http.%s has not connected", function)
		})

		servertest.Await(t, func() error {
			return servertest.Want(ended.Load() == begun.Load(), "http.%s has left its connection open", function)
		})
	}
}

// A task that is cancelled ends at once, whatever its timeout.
func TestACancelledTaskEndsAtOnce(t *testing.T) {
	stalled := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		stalled <- struct{}{}
		<-r.Context().Done()
	}))
	t.Cleanup(server.Close)
	b := luatest.New(t)
	b.Set("url", server.URL)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-stalled
		cancel()
	}()
	printed, err := b.Run(t, ctx, `print(pcall(http.get, url, { timeout = "10h" }))`)
	if !errors.Is(err, vm.ErrCanceled) || printed != "" {
		t.Errorf("error %v after %q, want ErrCanceled at once", err, printed)
	}
}

// While one task waits for a server, another runs.
func TestOthersRunWhileOneWaits(t *testing.T) {
	stalled, goOn := make(chan struct{}), make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		close(stalled)
		<-goOn
		io.WriteString(w, "late")
	}))
	t.Cleanup(server.Close)
	b := luatest.New(t)
	b.Set("url", server.URL)
	done := make(chan error, 1)
	go func() {
		_, err := b.Run(t, context.Background(), `assert(http.get(url).body == "late")`)
		done <- err
	}()
	<-stalled
	if got := b.Must(t, `print("here")`); got != "here" {
		t.Errorf("printed %q, want here", got)
	}
	close(goOn)
	if err := <-done; err != nil {
		t.Error(err)
	}
}
