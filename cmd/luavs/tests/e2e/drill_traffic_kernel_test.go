//go:build kernel

package e2e

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"luavs/internal/testkit/checktest"
)

const (
	drillWebPort    = 80
	drillTLSPort    = 443
	drillHealthPort = 8081

	// drillPatience lets a client send its SYN three times.
	drillPatience = 4 * time.Second

	// The router drops the replies to strayPort, and a stray client is gone before it would repeat its SYN.
	strayPort     = 61000
	strayPatience = 300 * time.Millisecond

	// noKeepAlive saves system calls, which are slow in User Mode Linux.
	noKeepAlive = -1
)

// drillReplies has the HTTP status that a server gives to clients, and to health checks.
type drillReplies struct{ page, health int }

const neverReplies = 0

// A drillServer is the program on a real server.
type drillServer struct {
	name   string
	page   string
	ports  map[int][]io.Closer
	faulty atomic.Pointer[drillReplies] // It is nil while the program is healthy.
}

func (s *drillServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	replies := cmp.Or(s.faulty.Load(), &drillReplies{page: http.StatusOK, health: http.StatusOK})
	status, body := replies.page, s.page
	if r.URL.Path == "/healthz" {
		status, body = replies.health, ""
	}
	if status == neverReplies {
		<-r.Context().Done()
		return
	}
	w.Header().Set("Server", s.name)
	w.WriteHeader(status)
	io.WriteString(w, body)
}

func (s *drillServer) close(port int) {
	for _, listener := range s.ports[port] {
		listener.Close()
	}
}

func farmHost(n int) string { return fmt.Sprint("web", n) }

func farmHosts(servers []int) (hosts []string) {
	for _, n := range servers {
		hosts = append(hosts, farmHost(n))
	}
	return hosts
}

// serve runs a web server on a host.
func (d *drill) serve(host, addr string, handler http.Handler) io.Closer {
	var listener net.Listener
	d.on(host, func() (err error) {
		listener, err = (&net.ListenConfig{KeepAlive: noKeepAlive}).Listen(d.t.Context(), "tcp", addr)
		return err
	})
	if addr == fmt.Sprint(":", drillTLSPort) {
		listener = tls.NewListener(listener, d.tls)
	}
	// The handshakes of observe would fill the log with TLS errors.
	server := &http.Server{Handler: handler, ErrorLog: log.New(io.Discard, "", 0)}
	d.t.Cleanup(func() { server.Close() })
	go server.Serve(listener)
	return server
}

// issueCertificate returns the TLS settings of a server of www.example.org, whose certificate the daemons trust.
func (l *lab) issueCertificate() *tls.Config {
	template := checktest.CertificateFor("www.example.org", time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	const selfSigned = true
	path := checktest.NewAuthority(l.t).Issue(l.t, l.dir, "www", template, selfSigned)
	certificate, err := tls.LoadX509KeyPair(path+".crt", path+".key")
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Setenv("SSL_CERT_FILE", path+".crt")
	return &tls.Config{Certificates: []tls.Certificate{certificate}}
}

// openPorts starts listeners on a server. On a site with HTTPS, that port opens and closes with the web port.
func (d *drill) openPorts(n int, ports ...int) {
	server := d.farm[n]
	listen := func(port int) io.Closer { return d.serve(farmHost(n), fmt.Sprint(":", port), server) }
	for _, port := range ports {
		server.ports[port] = []io.Closer{listen(port)}
		if port == drillWebPort && d.site.https {
			server.ports[port] = append(server.ports[port], listen(drillTLSPort))
		}
	}
}

// closePorts also closes the connections to those ports.
func (d *drill) closePorts(servers []int, ports ...int) {
	for _, n := range servers {
		for _, port := range ports {
			d.farm[n].close(port)
		}
		d.onRepair(func() { d.openPorts(n, ports...) })
	}
}

func (d *drill) respond(servers []int, replies drillReplies) {
	for _, n := range servers {
		d.farm[n].faulty.Store(&replies)
		d.onRepair(func() { d.farm[n].faulty.Store(nil) })
	}
}

// A drillCrowd connects to the VIP from several addresses in turn.
type drillCrowd struct {
	network   string // A number from 1 completes an address.
	addresses int
	every     time.Duration
	stay      time.Duration // A connection stays idle for so long, and then carries a second request.
	scans     bool          // It completes no handshake.
	strays    bool          // It sends one SYN from strayPort, and never responds.
}

func ignoreVisit(bool) {}

// sendCrowd lets a crowd visit the site, and returns a function that stops it.
func (d *drill) sendCrowd(crowd drillCrowd, report func(served bool)) (stop func()) {
	ctx, stop := context.WithCancel(d.t.Context())
	inside := d.threadsOf("client")
	var visitors sync.WaitGroup
	d.t.Cleanup(visitors.Wait)
	visit := func(turn int) {
		ip := net.ParseIP(d.inFamily(fmt.Sprint(crowd.network, 1+turn%crowd.addresses)))
		dialer := net.Dialer{Timeout: drillPatience, KeepAlive: noKeepAlive, LocalAddr: &net.TCPAddr{IP: ip}}
		if crowd.scans {
			dialer.Control = withholdACK
		}
		if crowd.strays {
			dialer.Timeout, dialer.LocalAddr = strayPatience, &net.TCPAddr{IP: ip, Port: strayPort}
		}
		var conn net.Conn
		var err error
		failed := inside(func() { conn, err = dialer.DialContext(ctx, "tcp", d.inFamily("10.0.0.1:80")) })
		if failed != nil || err != nil {
			report(false)
			return
		}
		defer conn.Close()
		d.useConnection(ctx, crowd, conn, report)
	}
	visitors.Go(func() {
		turns := time.Tick(crowd.every)
		for turn := 0; ctx.Err() == nil; turn++ {
			visitors.Go(func() { visit(turn) })
			<-turns
		}
	})
	return stop
}

// sendNoise starts the site's noise, which lasts through every fault and repair.
func (d *drill) sendNoise() {
	if len(d.site.noise) > 0 {
		d.sh("ip netns exec client iptables-legacy -A INPUT -p tcp --dport %d -j DROP", strayPort)
	}
	for _, crowd := range d.site.noise {
		d.sendCrowd(crowd, ignoreVisit)
	}
}

// useConnection reports a second request only if it fails. Otherwise each served client would outweigh two that cannot
// connect.
func (d *drill) useConnection(ctx context.Context, c drillCrowd, conn net.Conn, report func(served bool)) {
	if c.scans {
		return
	}
	served := d.getsPage(conn)
	report(served)
	if !served || c.stay == 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(c.stay):
		served = d.getsPage(conn)
	}
	if !served {
		report(false)
	}
}

// getsPage sends a request, and reports whether it succeeds. A sorry page is a failure.
func (d *drill) getsPage(conn net.Conn) bool {
	const headerBytes = 300 // A browser's request is much larger than a SYN, which shows in the kernel's counters.
	conn.SetDeadline(time.Now().Add(drillPatience))
	fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: www\r\nCookie: %0*d\r\n\r\n", headerBytes, 0)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return false
	}
	_, err = io.Copy(io.Discard, response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return false
	}
	client, server := conn.LocalAddr().(*net.TCPAddr).IP.String(), response.Header.Get("Server")
	lastServer, isBack := d.lastServers.Swap(client, server)
	hasLostSession := d.site.sessions && isBack && lastServer != server
	return !hasLostSession
}
