package checks

import (
	"net/netip"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/checks/program"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// healthz requests a page of [checktest.NginxSites].
var healthz = httpcheck.HTTP{Host: "www.example.org", Path: "/healthz", BodyContains: "ready"}

// httpsSettings request a site of [checktest.NginxTLS].
func httpsSettings(ca *checktest.Authority) httpcheck.HTTP {
	return httpcheck.HTTP{TLS: true, Host: "good.example", TLSSettings: ca.Named("")}
}

func bench(b *testing.B, c check.Check, t check.Target) {
	b.ReportAllocs()
	c = check.Within(checktest.Long, c)
	for b.Loop() {
		got := c.Check(b.Context(), t)
		if got.Outcome != check.Pass {
			b.Fatalf("got %+v, want a pass", got)
		}
	}
}

func BenchmarkTCP(b *testing.B) {
	bench(b, TCP{}, check.Target{Addr: checktest.Serve(b, checktest.Hold)})
}

func BenchmarkTCPExpect(b *testing.B) {
	bench(b, ping, check.Target{Addr: checktest.Serve(b, checktest.Answers("+PONG\r\n", checktest.Hold))})
}

func BenchmarkHTTP(b *testing.B) {
	addr := checktest.Nginx(b, checktest.NginxSites)
	bench(b, newHTTP(b, healthz), check.Target{Addr: addr})
}

func BenchmarkHTTPS(b *testing.B) {
	ca := checktest.NewAuthority(b)
	addr := checktest.NginxTLS(b, ca)
	bench(b, newHTTP(b, httpsSettings(ca)), check.Target{Addr: addr})
}

func BenchmarkHTTPSReuse(b *testing.B) {
	ca := checktest.NewAuthority(b)
	addr := checktest.NginxTLS(b, ca)
	settings := httpsSettings(ca)
	settings.Reuse = true
	c := newHTTP(b, settings)
	defer c.Close()
	bench(b, c, check.Target{Addr: addr})
}

func BenchmarkHTTP2(b *testing.B) {
	addr := checktest.Nginx(b, "server { listen LISTEN http2; location / { return 200 ready; } }")
	bench(b, newHTTP(b, httpcheck.HTTP{Version: httpcheck.HTTP2, BodyContains: "ready"}), check.Target{Addr: addr})
}

func BenchmarkHTTPWithJSON(b *testing.B) {
	addr := checktest.Nginx(b,
		`server { listen LISTEN; location / { return 200 '{"status":"ok","queues":[{"depth":3}]}'; } }`)
	wants := []httpcheck.JSONWant{{Path: "status", Equal: "ok"}, {Path: "queues[0].depth", Max: new(100.0)}}
	bench(b, newHTTP(b, httpcheck.HTTP{JSON: wants}), check.Target{Addr: addr})
}

func BenchmarkTCPSteps(b *testing.B) {
	addr := checktest.Serve(b, checktest.Dialog("220\r\n", "<EHLO\r\n", "250\r\n"))
	bench(b, TCP{Steps: stepsOf(b, "220", ">EHLO\r\n", "250")}, check.Target{Addr: addr})
}

func BenchmarkTCPProxyHeader(b *testing.B) {
	bench(b, TCP{Proxy: connect.ProxyV2}, check.Target{Addr: checktest.Serve(b, checktest.Hold)})
}

func BenchmarkTLS(b *testing.B) {
	ca := checktest.NewAuthority(b)
	addr := checktest.NginxTLS(b, ca)
	bench(b, newHandshake(b, Handshake{TLSSettings: ca.Named("good.example")}), check.Target{Addr: addr})
}

func BenchmarkUDP(b *testing.B) {
	bench(b, UDP{Send: []byte("ping"), Expect: []byte("ping")}, check.Target{Addr: servertest.UDP(b, echoWith(""))})
}

func BenchmarkDNS(b *testing.B) {
	bench(b, DNS{Name: "www.example", Type: "A", Answers: []string{"192.0.2.10"}}, check.Target{Addr: nsd(b)})
}

func BenchmarkDNSOverTCP(b *testing.B) {
	bench(b, DNS{Name: "www.example", Type: "A", TCP: true}, check.Target{Addr: nsd(b)})
}

func BenchmarkICMP(b *testing.B) {
	bench(b, ICMP{}, check.Target{Addr: netip.MustParseAddrPort("127.0.0.1:0")})
}

func BenchmarkExec(b *testing.B) {
	c, err := program.NewExec(program.Command{Args: []string{"/bin/true"}}, program.KeepalivedConvention,
		program.NoWeight)
	if err != nil {
		b.Fatal(err)
	}
	bench(b, c, check.Target{Addr: netip.MustParseAddrPort("192.0.2.1:80")})
}

// BenchmarkHTTPAtOnce has 100 runs in flight.
func BenchmarkHTTPAtOnce(b *testing.B) {
	addr := checktest.Nginx(b, checktest.NginxSites)
	c := check.Within(10*time.Second, newHTTP(b, healthz))
	b.SetParallelism(50)
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			got := c.Check(b.Context(), check.Target{Addr: addr})
			if got.Outcome != check.Pass {
				b.Errorf("got %+v, want a pass", got)
				return
			}
		}
	})
}
