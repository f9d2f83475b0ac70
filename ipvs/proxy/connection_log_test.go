package proxy

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// logLines collects a log.
type logLines struct {
	mu    sync.Mutex
	lines []string

	// gate makes writes wait until it is closed, unless it is nil.
	gate chan struct{}
}

func (l *logLines) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

func (l *logLines) Write(line []byte) (int, error) {
	if l.gate != nil {
		<-l.gate
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, string(line))
	return len(line), nil
}

// with returns the lines that contain all of some parts.
func (l *logLines) with(parts ...string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.lines), func(line string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) })
	})
}

// await waits for a line that contains all of some parts.
func (l *logLines) await(t *testing.T, parts ...string) {
	t.Helper()
	servertest.Await(t, func() error {
		return servertest.Want(len(l.with(parts...)) > 0, "no line has %q in %q", parts, l.with())
	})
}

func (l *logLines) expectCount(t *testing.T, want int, parts ...string) {
	t.Helper()
	if got := l.with(parts...); len(got) != want {
		t.Errorf("%d lines have %q, want %d: %.5q", len(got), parts, want, got)
	}
}

// newLoggingLab returns a lab whose service logs connections, and prefers its servers in the order of their weights.
func newLoggingLab(t *testing.T, protocol ipvs.Protocol) (*lab, *logLines) {
	t.Helper()
	logged := &logLines{}
	spec := ipvs.Service{ServiceKey: ipvs.AddrKey(protocol, netip.MustParseAddrPort("127.77.0.1:7410")), Scheduler: "fo", LogConnections: true}
	return startLabWith(t, spec, Options{Log: logged.logger()}), logged
}

func (l *lab) setLog(isOn bool) {
	l.t.Helper()
	l.spec.LogConnections = isOn
	l.apply(ipvs.Change{Op: ipvs.SetService, Service: l.spec})
	l.proxy.list() // All workers have followed the change when they have answered.
}

func clientOf(c net.Conn) string { return fmt.Sprintf("client=%v ", c.LocalAddr()) }

func TestARetriedClientHasOneLineThatLeadsToItsServer(t *testing.T) {
	const request, responseSize = "GET / HTTP/1.0\r\n\r\n", 8 << 20 // The response is long enough to be spliced.
	l, logged := newLoggingLab(t, ipvs.TCP)
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: servertest.Port(t), Weight: 3})
	l.serve(2, func(c net.Conn) { io.ReadFull(c, make([]byte, len(request))) })
	sources := make(chan net.Addr, 1)
	server := l.serve(1, func(c net.Conn) {
		sources <- c.RemoteAddr()
		io.ReadFull(c, make([]byte, len(request)))
		io.CopyN(c, zeros{}, responseSize)
	})
	c := l.dial()

	io.WriteString(c, request)
	io.Copy(io.Discard, c)
	c.Close()

	logged.await(t,
		fmt.Sprintf(`level=INFO msg=connection service="tcp 127.77.0.1:7410" %sserver=%v source=%v duration=`, clientOf(c), server.Addr, <-sources),
		fmt.Sprintf(" bytes_in=%d bytes_out=%d end=closed\n", len(request), responseSize))
	l.proxy.Close()
	logged.expectCount(t, 1)
}

func TestTheLogSaysWhyAConnectionHasEnded(t *testing.T) {
	type scene struct {
		*lab
		client, server *net.TCPConn
		to             ipvs.Destination
	}
	for want, end := range map[ending]func(scene){
		endClosed:      func(s scene) { s.client.Close(); s.server.Close() },
		endClientReset: func(s scene) { checktest.Reset(s.client) },
		endServerReset: func(s scene) { checktest.Reset(s.server) },
		endRemoved:     func(s scene) { s.set(ipvs.DelDestination, s.to) },
		endIdle:        func(s scene) { s.proxy.SetTimeouts(ipvs.Timeouts{TCP: time.Second}) },
		endVIPLost:     func(s scene) { s.proxy.Disconnect(s.spec.Addr.Addr()) },
		endStopped:     func(s scene) { s.proxy.Finish(0) },
	} {
		t.Run(string(want), func(t *testing.T) {
			l, logged := newLoggingLab(t, ipvs.TCP)
			servers := make(chan *net.TCPConn, 1)
			to := l.serve(1, func(c net.Conn) {
				io.WriteString(c, "a")
				servers <- c.(*net.TCPConn)
				<-t.Context().Done()
			})
			client := l.dial()
			expectText(t, client, "a")

			end(scene{l, client, <-servers, to})

			logged.await(t, clientOf(client), "server="+to.Addr.String(), " bytes_in=0 bytes_out=1 end="+string(want))
			l.proxy.Close()
			logged.expectCount(t, 1)
		})
	}
}

func TestAClientThatReachesNoServerIsLogged(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.TCP)
	l.ask()
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: servertest.Port(t), Weight: 1})
	l.ask()

	l.proxy.Close()

	logged.expectCount(t, 2, "client=127.", ` server="" source="" `, "end=no-server")
	logged.expectCount(t, 2)
}

func TestTheLogIsSwitchedWhileConnectionsStayOpen(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.TCP)
	server := l.serve(1, func(c net.Conn) { io.Copy(c, c) })
	finish := func(c *net.TCPConn) {
		expectEcho(t, c)
		c.CloseWrite()
		io.Copy(io.Discard, c)
	}
	open := func() *net.TCPConn {
		c := l.dial()
		expectEcho(t, c)
		return c
	}

	endsWhileOff := open()
	l.setLog(false)
	beginsWhileOff := open()
	finish(endsWhileOff)
	l.setLog(true)
	finish(beginsWhileOff)
	l.proxy.Close()

	logged.expectCount(t, 1, clientOf(beginsWhileOff), "server="+server.Addr.String(), "source=127.0.0.1:", "end=closed")
	logged.expectCount(t, 0, "bytes_in") // Nobody has counted them from the beginning.
	logged.expectCount(t, 1)
}

func TestARedirectedFlowHasOneLine(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.UDP)
	_, dead := l.answerDatagrams("a")
	c := l.client()
	l.exchange(c, "1")
	server, _ := l.answerDatagrams("b")
	dead.Close()
	l.resend(c, "2", afterLoss)

	l.set(ipvs.DelDestination, server)

	logged.await(t, `service="udp `, clientOf(c), "server="+server.Addr.String(), "source=127.0.0.1:", "end=server-removed")
	l.proxy.Close()
	logged.expectCount(t, 1)
}

func TestAFlowCountsItsBytes(t *testing.T) {
	l, logged := newLoggingLab(t, ipvs.UDP)
	c := l.client()
	io.WriteString(c, "lost")
	logged.await(t, clientOf(c), "end=no-server")
	l.answerDatagrams("a")
	l.exchange(c, "12")
	l.exchange(c, "345")

	l.proxy.Close()

	logged.expectCount(t, 1, clientOf(c), " bytes_in=5 bytes_out=7 end=stopped")
}

func TestIdleAndEvictedFlowsAreLogged(t *testing.T) {
	r := newRig(t)
	r.service.set(ipvs.Service{Scheduler: "fo", LogConnections: true})
	r.flows.budget = &flowBudget{shared: 1, reserved: 1}
	for _, client := range []string{"192.0.2.1:1", "192.0.2.2:2"} {
		r.flowOf(r.service.firstListener(), replyPath{client: netip.MustParseAddrPort(client)})
	}

	r.clock.Add(flowIdle)
	r.endOldFlows()

	r.logged.await(t, "client=192.0.2.1:1 ", "end=evicted")
	r.logged.await(t, "client=192.0.2.2:2 ", "end=idle")
}

// addLines ends a number of connections at once.
func addLines(log *connectionLog, n int) {
	s := newService(ipvs.Service{LogConnections: true}, NoHeader)
	for range n {
		log.add(s.newRecord(netip.AddrPort{}), endClosed)
	}
	synctest.Wait()
}

func TestTheLogSaysHowManyLinesItLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged logLines
		log := startConnectionLog(logged.logger())

		addLines(log, 150)
		addLines(log, 57)
		time.Sleep(time.Second)
		synctest.Wait()
		logged.expectCount(t, 200, "msg=connection ")
		logged.expectCount(t, 1, "left out", " lines=7 ")

		addLines(log, 200)
		addLines(log, 3)
		log.close()
		logged.expectCount(t, 400, "msg=connection ")
		logged.expectCount(t, 1, "left out", " lines=3 ")
	})
}

func TestALoggerThatHangsBlocksNoWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logged := logLines{gate: make(chan struct{})}
		log := startConnectionLog(logged.logger())

		addLines(log, 1)
		for range 3 {
			time.Sleep(time.Second)
			addLines(log, 200)
		}
		close(logged.gate)
		log.close()

		logged.expectCount(t, 201, "msg=connection ")
		logged.expectCount(t, 1, "left out", " lines=400 ")
	})
}

func TestAStopLogsEveryConnectionThatItEnds(t *testing.T) {
	const connections = 2*maxLinesPerSecond + 1
	for why, stop := range map[ending]func(*lab){
		endStopped: func(*lab) {},
		endVIPLost: func(l *lab) {
			l.proxy.BeginStop()
			l.proxy.Disconnect(l.spec.Addr.Addr())
			l.proxy.list()
		},
	} {
		t.Run(string(why), func(t *testing.T) {
			l, logged := newLoggingLab(t, ipvs.TCP)
			l.serve(1, func(c net.Conn) { io.Copy(c, c) })
			for range connections {
				dialEcho(t, l.spec.Addr)
			}

			stop(l)
			l.proxy.Finish(0)

			logged.expectCount(t, connections, "end="+string(why))
			logged.expectCount(t, connections)
		})
	}
}
