package policy_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// jsonPage returns a health page with about 100 bytes for each component.
func jsonPage(components int) string {
	const format = `{"name":"component-%d","status":"ok","load":0.25,"queue":%[1]d,"ready":true,"tags":["web","europe"]}`
	items := make([]string, components)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return `{"status":"ok","components":[` + strings.Join(items, ",") + `]}`
}

const componentsIn56kB = 560

// BenchmarkJSONCheck runs the Lua checks of one policy on all cores. The figures include the server.
func BenchmarkJSONCheck(b *testing.B) {
	for _, row := range []struct{ name, page, options string }{
		{"small", jsonPage(0), ""},
		{"56kB", jsonPage(componentsIn56kB), ""},
		{"56kB-parallel", jsonPage(componentsIn56kB), ", { parallel_json = true }"},
	} {
		b.Run(row.name, func(b *testing.B) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, row.page) }))
			defer server.Close()
			const format = `check.lua { timeout = "4s", function() return try(http.get(%q%s)):json().status == "ok" end }`
			decl := benched(b, fmt.Sprintf(format, server.URL, row.options))

			b.ReportAllocs()
			b.ResetTimer()
			began := processTime(b)
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					result := monitor.RunCheck(b.Context(), &decl, check.Target{})
					if result.Outcome != check.Pass {
						b.Error(result.Reason)
					}
				}
			})
			used := float64(processTime(b) - began)
			b.ReportMetric(used/float64(b.N), "cpu-ns/op")
			b.ReportMetric(used/float64(b.Elapsed()), "cores")
		})
	}
}

// BenchmarkJSONEncode encodes 56 kB here and with cjson in lua5.1 in turn, and reports the ratio of their CPU times.
func BenchmarkJSONEncode(b *testing.B) {
	servertest.Installed(b, "lua5.1")
	src := fmt.Sprintf(`local page = json.decode(%q) for _ = 1, 200 do json.encode(page) end`, jsonPage(componentsIn56kB))
	var theirs time.Duration
	began := processTime(b)
	for b.Loop() {
		if err := policy.Exec(b.Context(), "encode", []byte(src), policy.Options{}); err != nil {
			b.Fatal(err)
		}
		peer := exec.Command("lua5.1", "-e", `json = require "cjson" `+src)
		if err := peer.Run(); err != nil {
			b.Skipf("lua5.1 needs the Debian package lua-cjson: %v", err)
		}
		theirs += peer.ProcessState.UserTime() + peer.ProcessState.SystemTime()
	}
	b.ReportMetric(float64(processTime(b)-began)/float64(theirs), "x-cjson")
}
