package proxy

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// newChannel returns the ends for the old process and for its successor.
func newChannel(t testing.TB) (to, from Channel) {
	t.Helper()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	end := func(fd int) Channel {
		file := os.NewFile(uintptr(fd), "channel")
		defer file.Close()
		conn, err := net.FileConn(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return Channel{Conn: conn.(*net.UnixConn), Timeout: servertest.Patience}
	}
	return end(fds[0]), end(fds[1])
}

// newSuccessor returns a proxy that has the table of another, accepts its TCP clients, and awaits its connections.
func newSuccessor(t testing.TB, old *Proxy, logged *logLines) *Proxy {
	t.Helper()
	sockets, err := old.Sockets()
	if err != nil {
		t.Fatal(err)
	}
	next, err := New(Options{Sockets: sockets, AwaitsConnections: true, Log: logged.logger()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { next.Finish(0) })
	if err := next.Restore(old.Snapshot()); err != nil {
		t.Fatal(err)
	}
	next.RestoreClients(old.Snapshot())
	next.TakeOver(t.Context())
	return next
}

// passAll moves the connections, and closes the old proxy.
func passAll(t testing.TB, old, next *Proxy) (passed int) {
	t.Helper()
	to, from := newChannel(t)
	received := make(chan error)
	go func() { received <- next.Receive(from) }()
	passed, err := old.Pass(to)
	if err := errors.Join(err, <-received, old.Finish(0)); err != nil {
		t.Fatal(err)
	}
	return passed
}

// upgrade replaces the proxy of the lab.
func (l *lab) upgrade(logged *logLines) (passed int) {
	l.t.Helper()
	old := l.proxy
	l.proxy = newSuccessor(l.t, old, logged)
	return passAll(l.t, old, l.proxy)
}

// serveByHand adds a server. The function that it returns connects a client, and returns both ends.
func (l *lab) serveByHand() (ipvs.Destination, func() (client, server *net.TCPConn)) {
	servers := make(chan *net.TCPConn)
	to := l.serve(1, func(c net.Conn) {
		c.SetDeadline(time.Now().Add(servertest.Patience))
		servers <- c.(*net.TCPConn)
		<-l.t.Context().Done()
	})
	return to, func() (*net.TCPConn, *net.TCPConn) { return l.dial(), <-servers }
}

// holdsBack reports whether the proxy has bytes that a reader cannot take, in a pipe or else in memory. It fills the pipe
// itself, because the sizes of the last reads decide whether the proxy uses one, and those depend on the machine.
func (l *lab) holdsBack(inPipe bool) (found bool) {
	for _, w := range l.proxy.workers {
		w.call(func() {
			for _, s := range w.sides {
				if s == nil || s.held == nil || s.other().writable {
					continue
				}
				if !inPipe {
					found = len(s.held.bytes) > 0
					continue
				}
				if w.takePipe(s) && s.held.pipe.bytes == 0 {
					w.fillPipe(s)
				}
				found = s.held.pipe != nil && s.held.pipe.bytes > 0
			}
		})
	}
	return found
}

func TestUpgradesKeepWhatASlowReaderHasYetToGet(t *testing.T) {
	for name, pipes := range map[string]int64{"in a pipe": filesOfPipe, "in memory": 0} {
		t.Run(name, func(t *testing.T) {
			l, logged := newLoggingLab(t, ipvs.TCP)
			l.proxy.files.pipes.Store(pipes)
			_, connect := l.serveByHand()
			client, server := connect()
			// The download lasts until the upgrades are over, because the kernel's buffers may take any fixed size.
			var isUpgraded atomic.Bool
			sent, got := crc32.NewIEEE(), crc32.NewIEEE()
			size := make(chan int64, 1)
			go func() {
				var total int64
				random := io.TeeReader(rand.NewChaCha8([32]byte{}), sent)
				for !isUpgraded.Load() && t.Context().Err() == nil {
					n, _ := io.CopyN(server, random, pipeSize)
					total += n
				}
				server.CloseWrite()
				size <- total
			}()
			servertest.Await(t, func() error { return servertest.Want(l.holdsBack(pipes > 0), "the proxy holds nothing") })

			l.upgrade(logged)
			l.upgrade(logged)
			isUpgraded.Store(true)

			if _, err := io.Copy(got, client); err != nil {
				t.Fatal(err)
			}
			total := <-size
			if got.Sum32() != sent.Sum32() {
				t.Errorf("the client got other bytes than the %d that were sent", total)
			}
			client.Close()
			logged.await(t, fmt.Sprintf("bytes_in=0 bytes_out=%d end=closed", total))
		})
	}
}

func TestAnUpgradeKeepsHalfClosedConnections(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.TCP)
	_, connect := l.serveByHand()
	downloader, sender := connect()
	uploader, receiver := connect()
	for _, ends := range [][2]*net.TCPConn{{downloader, sender}, {receiver, uploader}} {
		io.WriteString(ends[0], "bye")
		ends[0].CloseWrite()
		expectText(t, ends[1], "bye")
		expectEnd(t, ends[1], io.EOF)
	}

	l.upgrade(logged)

	for _, ends := range [][2]*net.TCPConn{{sender, downloader}, {uploader, receiver}} {
		io.WriteString(ends[0], "the rest")
		ends[0].CloseWrite()
		expectText(t, ends[1], "the rest")
		expectEnd(t, ends[1], io.EOF)
	}
	logged.await(t, clientOf(downloader), "bytes_in=3 bytes_out=8 end=closed")
	logged.await(t, clientOf(uploader), "bytes_in=8 bytes_out=3 end=closed")
	l.proxy.Close()
	logged.expectCount(t, 2)
}

func TestAnUpgradeKeepsTheStartOfAConnection(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.TCP)
	_, connect := l.serveByHand()
	client, server := connect()
	io.WriteString(server, "hello")
	expectText(t, client, "hello")
	for _, w := range l.proxy.workers {
		w.call(func() {
			for _, r := range w.records {
				r.began = r.began.Add(-5*time.Hour - time.Minute)
			}
		})
	}

	l.upgrade(logged)
	l.proxy.Finish(0)

	logged.expectCount(t, 1, clientOf(client), fmt.Sprintf("source=%v duration=5h", server.RemoteAddr()))
}

func TestARequestIsStillRetriedAfterAnUpgrade(t *testing.T) {
	const request = "GET / HTTP/1.0\r\n\r\n"
	l, logged := newLoggingLab(t, ipvs.TCP)
	_, connect := l.serveByHand()
	client, server := connect()
	io.WriteString(client, request)
	expectText(t, server, request)
	l.serve(1, func(c net.Conn) { io.CopyN(c, c, int64(len(request))) })

	l.upgrade(logged)
	server.Close()

	expectText(t, client, request)
}

// The engine deletes a draining destination whose connections seem to have finished.
func TestASuccessorCountsTheConnectionsBeforeAndAfterTheyArrive(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.TCP)
	_, connect := l.serveByHand()
	connect()
	connect()
	l.serve(0, named("idle"))
	old := l.proxy
	expect := func(busy, idle uint32) {
		t.Helper()
		e := l.entry()
		got := []uint32{e.Destinations[0].Active, e.Destinations[1].Active}
		slices.Sort(got)
		if !slices.Equal(got, []uint32{idle, busy}) || e.Stats.Connections != 0 {
			t.Errorf("got %+v, want %d and %d connections, and no new one", e, busy, idle)
		}
	}

	l.proxy = newSuccessor(t, old, logged)
	expect(2, 1)
	passAll(t, old, l.proxy)
	expect(2, 0)
}

// A proxy at its limit has a queue of clients, which must not get the descriptors that the open connections need.
func TestASuccessorReservesTheFilesOfTheOpenConnections(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.TCP)
	_, connect := l.serveByHand()
	connect()
	connect()
	old, want := l.proxy, newFileBudgets(maxFiles()).connections.Load()-2*filesOfConnection

	next := newSuccessor(t, old, logged)
	before := next.files.connections.Load()
	passAll(t, old, next)
	after := next.files.connections.Load()

	if before != want || after != want {
		t.Errorf("new clients have %d descriptors before the transfer, and %d after it, want %d", before, after, want)
	}
}

func TestTheOldProxyServesAgainAfterACompleteTransfer(t *testing.T) {
	l := newDatagramLab(t, "127.77.0.1:7410", false)
	l.answerDatagrams("a")
	to, from := newChannel(t)
	go from.take()

	_, err := l.proxy.Pass(to)
	if err := errors.Join(err, l.proxy.Resume()); err != nil {
		t.Fatal(err)
	}

	if got := l.exchange(l.client(), "1"); got != "a1" {
		t.Errorf("got %q", got)
	}
}

func TestWhatTheSuccessorHasDeletedIsResetAndLogged(t *testing.T) {
	for op, why := range map[ipvs.Op]ending{ipvs.DelDestination: endRemoved, ipvs.DelService: endStopped} {
		t.Run(string(why), func(t *testing.T) {
			l, logged := newLoggingLab(t, ipvs.TCP)
			to := l.serve(1, func(c net.Conn) { io.Copy(c, c) })
			client := dialEcho(t, l.spec.Addr)
			old := l.proxy
			l.proxy = newSuccessor(t, old, logged)
			l.apply(ipvs.Change{Op: ipvs.AddService, Service: otherService(ipvs.TCP)})
			l.set(op, to)

			passAll(t, old, l.proxy)

			expectEnd(t, client, unix.ECONNRESET)
			logged.await(t, clientOf(client), "server="+to.Addr.String(), "bytes_in=1 bytes_out=1 end="+string(why))
		})
	}
}

func otherService(protocol ipvs.Protocol) ipvs.Service {
	return ipvs.Service{ServiceKey: ipvs.AddrKey(protocol, netip.MustParseAddrPort("127.77.0.1:7411")), Scheduler: "rr"}
}

// reportSources adds a server that responds to each datagram with its own address and the datagram's source.
func (l *lab) reportSources() {
	l.t.Helper()
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { c.Close() })
	go func() {
		for {
			_, from, err := c.ReadFrom(make([]byte, 1))
			if err != nil {
				return
			}
			c.WriteTo(fmt.Append(nil, c.LocalAddr(), " ", from), from)
		}
	}()
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: c.LocalAddr().(*net.UDPAddr).AddrPort(), Weight: 1})
}

// openFlows returns the clients of new flows, with the server and the source of each.
func (l *lab) openFlows(n int) map[net.Conn]string {
	routes := map[net.Conn]string{}
	for range n {
		c := l.client()
		routes[c] = l.exchange(c, "x")
	}
	return routes
}

func (l *lab) countKept(routes map[net.Conn]string) (kept int) {
	for c, route := range routes {
		if l.exchange(c, "x") == route {
			kept++
		}
	}
	return kept
}

func TestAnUpgradeKeepsTheServerAndThePortOfEachFlow(t *testing.T) {
	for _, onePacket := range []bool{false, true} {
		t.Run(fmt.Sprint("one packet ", onePacket), func(t *testing.T) {
			l := newDatagramLab(t, "127.77.0.1:7410", onePacket)
			l.reportSources()
			if !onePacket {
				l.reportSources()
			}
			routes := l.openFlows(filesOfBatch + 1)
			old := l.proxy

			l.proxy = newSuccessor(t, old, &logLines{})
			before := l.countKept(routes)
			passAll(t, old, l.proxy)
			after := l.countKept(routes)

			if before != len(routes) || after != len(routes) {
				t.Errorf("of %d flows, %d are kept before they move, and %d after", len(routes), before, after)
			}
		})
	}
}

func TestAnUpgradeKeepsTheCountsAndTheIdleTimeOfAFlow(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.UDP)
	l.answerDatagrams("a")
	client := l.client()
	l.exchange(client, "12")
	for _, w := range l.proxy.workers {
		w.call(func() {
			for _, f := range w.flows.byKey {
				f.last -= flowIdle / 2
			}
		})
	}

	l.upgrade(logged)

	if all := l.proxy.list(); len(all) != 1 || all[0].Expires > flowIdle/2*time.Second {
		t.Errorf("got %+v, want one flow with half of its time left", all)
	}
	l.exchange(client, "345")
	l.proxy.Close()
	logged.expectCount(t, 1, clientOf(client), " bytes_in=5 bytes_out=7 end=stopped")
	logged.expectCount(t, 1)
}

// Each of these is how far a successor gets with its last batch.
var lastSteps = map[string]func(Channel){
	"before a batch": func(Channel) {},
	"with a batch": func(from Channel) {
		b, _ := from.receiveBatch()
		closeAll(b.files())
	},
	"before the release": func(from Channel) {
		b, _ := from.receiveBatch()
		closeAll(b.files())
		from.Conn.CloseRead()
		from.send(confirmation)
	},
}

func TestTheOldProxyKeepsWhatAFailingSuccessorHasNotTaken(t *testing.T) {
	servertest.Slow(t)
	for step, lastStep := range lastSteps {
		for _, hangs := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, hanging %t", step, hangs), func(t *testing.T) {
				// The number of batches depends on how the workers have shared the clients.
				for batches, isLast := 0, false; !isLast; batches++ {
					t.Run(fmt.Sprint("after batch ", batches), func(t *testing.T) {
						isLast = true // A failure ends the series too.
						isLast = failAfter(t, batches, lastStep, hangs)
					})
				}
			})
		}
	}
}

// failAfter lets a successor take some batches and fail. It reports whether those had all connections and flows.
func failAfter(t *testing.T, batches int, lastStep func(Channel), hangs bool) (hasTakenAll bool) {
	tcp := newLab(t, "rr", "127.77.0.1:7410")
	tcp.serve(1, func(c net.Conn) { io.Copy(c, c) })
	udp := &lab{t, tcp.proxy, otherService(ipvs.UDP), ipvs.INET}
	udp.apply(ipvs.Change{Op: ipvs.AddService, Service: udp.spec})
	udp.reportSources()
	var clients []net.Conn
	for range connectionsOfBatch + 1 {
		clients = append(clients, dialEcho(t, tcp.spec.Addr))
	}
	routes := udp.openFlows(filesOfBatch + 1)

	to, from := newChannel(t)
	var passed int
	failed := make(chan error, 1)
	go func() {
		var err error
		passed, err = tcp.proxy.Pass(to)
		failed <- err
	}()
	var connections, flows int
	for range batches {
		b, err := from.take()
		if err != nil {
			t.Fatal(err)
		}
		connections, flows = connections+len(b.Connections), flows+len(b.Flows)
		closeAll(b.files())
	}
	lastStep(from)
	if !hangs {
		from.Conn.Close()
	}
	servertest.Await(t, func() error {
		to.Conn.SetDeadline(time.Now()) // The time is up.
		return servertest.Want(len(failed) > 0, "Pass has not returned")
	})

	if err := <-failed; err == nil || passed != connections+flows {
		t.Errorf("got %d and the error %v, want %d and an error", passed, err, connections+flows)
	}
	if err := tcp.proxy.Resume(); err != nil {
		t.Fatal(err)
	}
	expectRest := func() {
		t.Helper()
		if got := countEchoes(clients); got != len(clients)-connections {
			t.Errorf("%d of %d connections work, after %d were taken", got, len(clients), connections)
		}
		// A new flow can get the port of a lost one.
		if got := udp.countKept(routes); got < len(routes)-flows {
			t.Errorf("%d of %d flows are kept, after %d were taken", got, len(routes), flows)
		}
		dialEcho(t, tcp.spec.Addr).Close()
	}
	expectRest()
	tcp.upgrade(&logLines{})
	expectRest()
	return flows == len(routes)
}

func countEchoes(clients []net.Conn) (n int) {
	for _, c := range clients {
		c.SetDeadline(time.Now().Add(servertest.Patience))
		io.WriteString(c, "x")
		if _, err := io.ReadFull(c, make([]byte, 1)); err == nil {
			n++
		}
	}
	return n
}

func TestEachMessageHasItsOwnTimeLimit(t *testing.T) {
	to, from := newChannel(t)
	for _, step := range []func() error{
		func() error { return to.sendBatch(batch{}) },
		func() error { _, err := from.receiveBatch(); return err },
		func() error { return from.send(confirmation) },
		func() error { return to.expect(confirmation) },
	} {
		to.Conn.SetDeadline(time.Now())
		from.Conn.SetDeadline(time.Now())
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}

	to.Timeout, from.Timeout = time.Millisecond, time.Millisecond
	_, taking := from.take()
	giving := to.give(batch{})
	if !errors.Is(taking, os.ErrDeadlineExceeded) || !errors.Is(giving, os.ErrDeadlineExceeded) {
		t.Errorf("got %v and %v from a silent process, want timeouts", taking, giving)
	}
}

// BenchmarkPassConnections measures a whole transfer, and so the longest time that a connection can stand still.
func BenchmarkPassConnections(b *testing.B) {
	connections := min(10_000, int(maxFiles())/5) // This process has all four sockets of each.
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer server.Close()
	p, err := New(Options{})
	if err != nil {
		b.Fatal(err)
	}
	spec, to := otherService(ipvs.TCP), ipvs.Destination{Addr: server.Addr().(*net.TCPAddr).AddrPort(), Weight: 1}
	p.Apply([]ipvs.Change{{Op: ipvs.AddService, Service: spec}, {Op: ipvs.AddDestination, Service: spec, Destination: to}})
	for range connections {
		client, err := net.Dial("tcp", spec.Addr.String())
		if err != nil {
			b.Fatal(err)
		}
		defer client.Close()
		accepted, err := server.Accept()
		if err != nil {
			b.Fatal(err)
		}
		defer accepted.Close()
	}
	benchmarkPass(b, p)
}

// BenchmarkPassFlows measures for how long datagrams wait.
func BenchmarkPassFlows(b *testing.B) {
	p, err := New(Options{})
	if err != nil {
		b.Fatal(err)
	}
	spec, to := otherService(ipvs.UDP), ipvs.Destination{Addr: netip.MustParseAddrPort("127.77.0.1:7412"), Weight: 1}
	p.Apply([]ipvs.Change{{Op: ipvs.AddService, Service: spec}, {Op: ipvs.AddDestination, Service: spec, Destination: to}})
	l := p.services[spec.ServiceKey].firstListener()
	w := p.workerOf(l)
	w.call(func() {
		for port := range uint16(10_000) {
			w.flowOf(l, replyPath{client: netip.AddrPortFrom(spec.Addr.Addr(), port)})
		}
	})
	benchmarkPass(b, p)
}

func benchmarkPass(b *testing.B, p *Proxy) {
	passed := 0
	for b.Loop() {
		next := newSuccessor(b, p, &logLines{})
		passed = passAll(b, p, next)
		p = next
	}
	b.ReportMetric(float64(passed), "passed/op") // ulimit -n may allow fewer than 10,000.
}
