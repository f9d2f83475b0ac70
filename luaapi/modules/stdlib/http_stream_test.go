package stdlib_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
)

// streaming sends the parameter text, and then ends the response as the path says.
func streaming(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/mute" {
		w.Header().Set("X-Kind", "lines")
		io.WriteString(w, r.FormValue("text"))
		w.(http.Flusher).Flush()
	}
	switch r.URL.Path {
	case "/long":
		fmt.Fprintln(w, strings.Repeat("x", 2<<20))
	case "/open", "/mute":
		<-r.Context().Done()
	case "/broken":
		panic(http.ErrAbortHandler)
	}
}

func TestHTTPStream(t *testing.T) {
	const open = `local function open(path, text, o) o = o or {} o.query = { text = text } return assert(http.stream(url .. path, o)) end `
	luatest.Run(t, webServer(t, streaming), []luatest.Case{
		{Name: "lines", Script: open + `local s = open("/", "a\r\n\nb") print(s.status, s.ok, s.headers["X-Kind"], s:line(), s:line(), s:line(), s:line())`,
			Want: "200\ttrue\tlines\ta\t\tb\tnil"},
		{Name: "a line before the end", Script: open + `local s = open("/open", "a\n") print(s:line(), s.pending) s:close() print(s:line())`,
			Want: "a\tfalse\nnil\tthe stream is closed\tlocal"},
		{Name: "half a line is no line", Script: open + `local s = open("/broken", "a\nb") print(s:line(), s:line())`,
			Want: "a\tnil\tthe stream was interrupted: unexpected EOF\tprotocol"},
		{Name: "idle", Script: open + `print(open("/open", "", { idle_timeout = "10ms" }):line())`, Want: "nil\tno line within 10ms\ttimeout"},
		{Name: "no header", Script: `print(http.stream(url .. "/mute", { timeout = "10ms" }))`, Want: "nil\tno complete answer within 10ms\ttimeout"},
		{Name: "the longest line", Script: open + `print(#open("/long", ""):line())`, Want: "2097152"},
		{Name: "a longer line", Script: open + `print(open("/long", "x"):line())`,
			Want: "nil\ta line is longer than max_line, which is 2097152 bytes\tbody"},
	})
}

func TestHTTPStreamEndsWithItsTask(t *testing.T) {
	ended := make(chan struct{})
	b := luatest.New(t)
	webServer(t, func(w http.ResponseWriter, r *http.Request) {
		streaming(w, r)
		close(ended)
	})(b)
	b.Must(t, `assert(http.stream(url .. "/open"))`)
	<-ended
}

func TestAnUpgradedConnectionIsClosed(t *testing.T) {
	for script, want := range map[string]string{
		`local res = http.get(url) print(res.status, #res.body)`:                                   "101\t0",
		`local s = http.stream(url) print(s.status, s:line())`:                                     "101\thello",
		`local s = http.stream(url) s:line() s:close() print(s:line())`:                            "the stream is closed",
		`local s = http.stream(url, { idle_timeout = "10ms" }) while s:line() do end print "idle"`: "idle",
	} {
		closed := make(chan struct{})
		b := luatest.New(t)
		webServer(t, func(w http.ResponseWriter, _ *http.Request) {
			defer close(closed)
			conn, _, _ := w.(http.Hijacker).Hijack()
			defer conn.Close()
			io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\nhello\n")
			io.Copy(io.Discard, conn)
		})(b)

		got := b.Must(t, script)

		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
		<-closed
	}
}

func TestASpaceInAQueryIsEscaped(t *testing.T) {
	luatest.Run(t, webServer(t, streaming), []luatest.Case{
		{Name: "beside an escape", Script: `print(http.get(url .. "/?text=a b%21").body)`, Want: "a b!"},
	})
}

func TestBearerFileIsReadForEachRequest(t *testing.T) {
	b, path := luatest.New(t), filepath.Join(t.TempDir(), "token")
	webServer(t, echo)(b)
	b.Set("path", path)
	for text, want := range map[string]string{"one\n": "Bearer one\n", "two": "Bearer two\n", "": "must contain a token", "a\nb": "must contain a token"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got := b.Must(t, `local res, why = http.get(url, { bearer_file = path }) print(why or res.body)`)
		if !strings.Contains(got, want) {
			t.Errorf("with the file %q: got %q, want %q", text, got, want)
		}
	}
}

func TestJSONLimitsFollowMaxBody(t *testing.T) {
	const items = 300_000 // more values and bytes than json.decode takes
	luatest.Run(t, webServer(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `[%s0]`, strings.Repeat(`"twelve bytes",`, items))
	}), []luatest.Case{
		{Name: "long", Script: `print(#assert(http.get(url, { max_body = 8 * 2^20, timeout = "5m" }):json()))`, Want: fmt.Sprint(items + 1)},
	})
}
