// A policy test sets the time zone of the process, which the goroutines of real servers read meanwhile.
//go:build !race

package simulate

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// A mockedCall is a Lua expression, and the mock that describes what its real counterpart does.
type mockedCall struct{ call, mock string }

// parityPrelude defines show, which turns the results of a call into text. Of a failure it keeps the cause, which is
// what a policy can act on.
const parityPrelude = `
local function show(value, _, cause) return json.encode { value = value, cause = cause } end
local function pick(fields, result, ...)
  if not result then return result, ... end
  local picked = {}
  for name in fields:gmatch "%S+" do picked[name] = result[name] end
  return picked
end
local function talk(what, c, ...)
  if not c then return c, ... end
  c:send "x"
  return c:receive(what)
end
`

// wantParity requires that each call has the same result with the real thing and with its mock.
func wantParity(t *testing.T, variables map[string]string, calls []mockedCall) {
	prelude := parityPrelude
	for name, value := range variables {
		prelude += fmt.Sprintf("local %s = %q\n", name, value)
	}
	for _, c := range calls {
		t.Run(c.call, func(t *testing.T) {
			want := luatest.New(t).Must(t, prelude+"print(show("+c.call+"))")
			policy := prelude + `on("start", function() store.set("got", show(` + c.call + `)) end)`
			runStory(t, policy, fmt.Sprintf(`%s t:load "p.lua" t:wait "1m"
				assert(t:stored "got" == %[2]q, "got " .. tostring(t:stored "got") .. ", want " .. %[2]q)`, c.mock, want))
		})
	}
}

func TestMockedHTTPAgreesWithTheRealOne(t *testing.T) {
	handler := http.NewServeMux()
	handler.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, r.Method) })
	handler.HandleFunc("/hangs", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	handler.Handle("/missing", http.NotFoundHandler())
	handler.Handle("/moved", http.RedirectHandler("/", http.StatusFound))
	web, untrusted := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer web.Close()
	defer untrusted.Close()

	const (
		get     = `t:answer("http.get", {}, { body = "GET" }) `
		moved   = get + `t:answer("http.get", { url = "moved" }, { status = 302, headers = { Location = "/" } })`
		invalid = `for _, call in ipairs { "http.get", "tcp.connect", "tls.inspect" } do t:answer(call, {}, { expires = 0 }) end`
	)
	wantParity(t, map[string]string{"web": web.URL, "untrusted": untrusted.Listener.Addr().String(), "closed": servertest.Port(t).String()}, []mockedCall{
		{`pick("status ok body url", http.get(web, { query = { a = "b c" } }))`, get},
		{`pick("status ok", http.post(web .. "/missing"))`, `t:answer("http.post", {}, { status = 404 })`},
		{`pick("body", http.request { method = "HEAD", url = web })`, `t:answer("http.head", {}, { body = "HEAD" })`},
		{`pick("body", http.request { method = "PURGE", url = web })`, `t:answer("http.request", { method = "PURGE" }, { body = "PURGE" })`},
		{`pick("body", http.request { method = "GET", url = web })`, `t:answer("http.request", { method = "GET" }, { body = "GET" })`},
		{`http.get(web .. "/moved").headers.location`, moved},
		{`pick("status body url", http.get(web .. "/moved", { follow = true }))`, moved},
		{`http.get(web, { max_body = 2 })`, get},
		{`http.get(web .. "/hangs", { timeout = "500ms" })`, `t:answer("http.get", {}, "hangs")`},
		{`http.get("http://" .. closed)`, `t:answer("http.get", {}, "refuses")`},
		{`http.get("https://" .. untrusted)`, invalid},
		{`pick("status", http.get("https://" .. untrusted, { verify = false }))`, invalid},
		{`tls.connect(untrusted)`, invalid},
		{`tls.connect(untrusted, { verify = false }) ~= nil`, invalid},
		{`pick("valid version", tls.inspect(untrusted))`, invalid},
		{`tls.inspect(closed)`, `t:answer("tls.inspect", {}, "refuses")`},
	})
}

func TestMockedSocketsAgreeWithRealOnes(t *testing.T) {
	greet := func(c net.Conn) {
		io.WriteString(c, "hello\r\n")
		io.Copy(io.Discard, c)
	}
	wantParity(t, map[string]string{
		"greeter": luatest.Listener(t, greet),
		"echo":    luatest.DatagramServer(t, func(data []byte) []byte { return data }),
		"closed":  servertest.Port(t).String(),
	}, []mockedCall{
		{`talk("line", tcp.connect(greeter))`, `t:answer("tcp.connect", {}, { text = "hello\r\n" })`},
		{`tcp.connect(closed)`, `t:answer("tcp.connect", {}, "refuses")`},
		{`talk({}, udp.connect(echo))`, `t:answer("udp.connect", {}, { text = "x" })`},
		{`talk({}, udp.connect(closed))`, `t:answer("udp.connect", {}, "refuses")`},
	})
}

func TestMockedPingsAgreeWithRealOnes(t *testing.T) {
	servertest.AsRoot(t)
	wantParity(t, nil, []mockedCall{
		{`pick("sent received loss", icmp.ping("127.0.0.1", { count = 2, timeout = "30s" }))`, `t:answer("icmp.ping", {}, {})`},
	})
}

func TestMockedProgramsAndFilesAgreeWithRealOnes(t *testing.T) {
	path := t.TempDir() + "/file"
	if err := os.WriteFile(path, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LUAVS_TEST_VARIABLE", "value")
	const hangs = `t:answer("exec.run", {}, "hangs")`
	wantParity(t, map[string]string{"path": path}, []mockedCall{
		{`pick("ok code stdout stderr truncated", exec.run { "echo", "hi" })`, `t:answer("exec.run", {}, { text = "hi\n" })`},
		{`pick("ok code stdout stderr", exec.shell "echo no; echo no >&2; exit 3")`, `t:answer("exec.run", {}, { text = "no\n", code = 3 })`},
		{`pick("stdout truncated", exec.run({ "echo", "hello" }, { output_limit = 2 }))`, `t:answer("exec.run", {}, { text = "hello\n" })`},
		{`exec.run({ "sleep", "60" }, { timeout = "500ms" })`, hangs},
		{`exec.start { "sleep", "1" }`, hangs},
		{`exec.start({ "false" }, { wait = "50s" })`, `t:answer("exec.run", {}, { code = 1 })`},
		{`file.read(path)`, fmt.Sprintf(`t:file(%q, "text")`, path)},
		{`file.read(path .. ".missing")`, ``},
		{`env.get "LUAVS_TEST_VARIABLE"`, `t:env("LUAVS_TEST_VARIABLE", "value")`},
	})
}

func TestExtendedMockedDNSAgreesWithARealServer(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "nsd")
	calls := []mockedCall{
		{`dns.lookup("none.example.", { server = ns })`, `t:answer("dns.lookup", {}, { text = "NXDOMAIN" })`},
		{`dns.lookup("www.broken.example.", { server = ns })`, `t:answer("dns.lookup", {}, { text = "SERVFAIL" })`},
		{`dns.lookup("example.", { server = closed })`, `t:answer("dns.lookup", {}, "refuses")`},
		{`dns.lookup "192.0.2.7"`, ``},
	}
	zone := "$TTL 60\n"
	for _, set := range []struct {
		name, kind string
		records    []string
	}{
		{"example.", "SOA", []string{"ns.example. admin.example. 1 2 3 4 5"}},
		{"example.", "NS", []string{"ns.example."}},
		{"example.", "A", []string{"192.0.2.1"}},
		{"example.", "AAAA", []string{"2001:DB8:0::1"}},
		{"example.", "MX", []string{"20 b.example.", "5 a.example."}},
		{"example.", "SRV", []string{"20 1 80 b.example.", "5 1 81 a.example."}},
		{"example.", "TXT", []string{`"v=spf1 " "-all"`}},
		{"word.example.", "TXT", []string{"end."}},
		{"alias.example.", "CNAME", []string{"example."}},
	} {
		list := ""
		for _, record := range set.records {
			zone += fmt.Sprintln(set.name, set.kind, record)
			list += fmt.Sprintf("%q,", record)
		}
		call := fmt.Sprintf(`dns.lookup(%q, { type = %q, server = ns })`, set.name, set.kind)
		calls = append(calls, mockedCall{call, `t:answer("dns.lookup", {}, { records = {` + list + `} })`})
	}
	server := servertest.NSD(t, map[string]string{"example": zone, "broken.example": ""})
	wantParity(t, map[string]string{"ns": server.String(), "closed": servertest.Port(t).String()}, calls)
}
