package stdlib_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/host"
)

func TestLog(t *testing.T) {
	for _, c := range []struct{ name, script, want string }{
		{"levels", `log.debug("a") log.info("b") log.warn("c") log.error("d")`,
			"level=DEBUG msg=a policy=test.lua\nlevel=INFO msg=b policy=test.lua\nlevel=WARN msg=c policy=test.lua\nlevel=ERROR msg=d policy=test.lua"},
		{"fields are sorted, numbers stay numbers", `log.info("up", { n = 3, half = 0.5, ok = true, name = "web 1", [1] = "x" })`,
			`level=INFO msg=up policy=test.lua 1=x half=0.5 n=3 name="web 1" ok=true`},
		{"numbers are written out", `log.info("n", { at = 1795259362.5, less = -0.25, none = 0, small = 1e-9, huge = 1e300, no = 0/0 })`,
			`level=INFO msg=n policy=test.lua at=1795259362.5 huge=1e+300 less=-0.25 no=NaN none=0 small=1e-09`},
		{"objects print themselves", `log.info(ipvs.dest { addr = "10.0.0.1:80" }, { d = ipvs.service { fwmark = 7 } })`,
			`level=INFO msg=10.0.0.1:80 policy=test.lua d="fwmark 7 inet"`},
		{"tables are written as JSON", `log.info({ 1, 2 }, { list = { "a", { b = true } }, own = setmetatable({}, { __tostring = function() return "mine" end }) })`,
			`level=INFO msg=[1,2] policy=test.lua list="[\"a\",{\"b\":true}]" own=mine`},
		{"lists of objects", `local d = ipvs.dest { addr = "10.0.0.1:80" } log.info({ d, { d, weight = 2 } }, { by = { [d] = 1, [7] = "x" } })`,
			`level=INFO msg="{10.0.0.1:80, {10.0.0.1:80, weight = 2}}" policy=test.lua by="{10.0.0.1:80 = 1, 7 = x}"`},
		{"a table that contains itself", `local t = { 1 } t.me = t log.info(t)`, `level=INFO msg="{1, me = {...}}" policy=test.lua`},
		{"values are joined", `log.error("failed:", "refused", 3, nil, false)`, `level=ERROR msg="failed: refused 3 nil false" policy=test.lua`},
		{"a written space is enough", `log.info("took ", 3, " s")`, `level=INFO msg="took 3 s" policy=test.lua`},
		{"only the last table has fields", `log.info("got", { 1 }, { n = 2 })`, `level=INFO msg="got [1]" policy=test.lua n=2`},
		{"fields may be nil", `log.info("a", nil) log.info()`, "level=INFO msg=a policy=test.lua\nlevel=INFO msg=nil policy=test.lua"},
		{"a value that cannot be printed", `log.info(setmetatable({}, { __tostring = function() error "no" end }))`,
			`level=INFO msg="a table (its __tostring failed: test.lua:1: no)" policy=test.lua`},
		{"any value is a message", `log.info(nil) log.info(1.5)`, "level=INFO msg=nil policy=test.lua\nlevel=INFO msg=1.5 policy=test.lua"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := luatest.New(t)
			b.Host.Loading.Store(true) // it may be used then
			b.Must(t, c.script)
			if got := strings.TrimSpace(b.Logged.String()); got != c.want {
				t.Errorf("logged\n%s\nwant\n%s", got, c.want)
			}
		})
	}
}

func TestLogCutsLongMessages(t *testing.T) {
	b := luatest.New(t)
	b.Must(t, `log.info(("x"):rep(100000), { k = ("y"):rep(100000) })`)
	if n := b.Logged.Len(); n > 2*host.MaxMessage+100 {
		t.Errorf("%d bytes were logged, want at most %d", n, 2*host.MaxMessage+100)
	}
}

func TestLogStopsDescribingAtTheLimit(t *testing.T) {
	b := luatest.New(t)
	b.Must(t, `local t = { print }
for _ = 1, 8 do
  local outer = {}
  for i = 1, 100 do outer[i] = t end
  t = outer
end
log.info(t)`)
	if n := b.Logged.Len(); n < host.MaxMessage || n > host.MaxMessage+100 {
		t.Errorf("%d bytes were logged, want about %d", n, host.MaxMessage)
	}
}

func TestLogShowsTheFieldsOfAResult(t *testing.T) {
	b := luatest.New(t)
	b.Must(t, `log.info(ipvs.timeouts())`)
	if got := b.Logged.String(); !strings.Contains(got, `"timeouts {tcp = 900, `) {
		t.Errorf("logged %s", got)
	}
}

func TestLogOmitsTheTextsOfAResult(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "s3cret")
		w.Write([]byte("s3cret"))
	}))
	defer server.Close()
	for call, want := range map[string]string{
		`http.get "` + server.URL + `/?key=s3cret"`: "status = 200",
		`exec.shell "echo s3cret; echo s3cret >&2"`: "code = 0",
	} {
		b := luatest.New(t)
		b.Must(t, `local r = assert(`+call+`) log.info(r, { field = r, nested = { r } })`)
		if got := b.Logged.String(); strings.Contains(got, "s3cret") || !strings.Contains(got, want) {
			t.Errorf("logged %s, want %s and no secret", got, want)
		}
	}
}
