package engine

import (
	"bufio"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/servertest"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// needKernel are stories with services that only the kernel can forward.
var needKernel = []string{"adopt", "drain-no-connections", "hash-order", "weight-zero"}

// TestStoriesForwardTraffic runs the stories with real servers and clients: whenever one compares the table,
// clients get the servers in it.
func TestStoriesForwardTraffic(t *testing.T) {
	if !servertest.Slow(t) {
		return
	}
	requests := 0
	for name, archive := range stories(t) {
		if slices.Contains(needKernel, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			traffic := startTraffic(t)
			synctest.Test(t, func(t *testing.T) {
				s := newStory(t, archive)
				s.kernel.after = func(c ipvs.Change) { traffic.do(func() { traffic.apply(c) }) }
				s.compared = func(table ipvs.Table) { traffic.do(func() { traffic.compare(table) }) }
				s.run(string(archive.Comment))
			})
			requests += traffic.requests
		})
	}
	if requests < 1000 {
		t.Errorf("%d requests", requests)
	}
}

// storyTraffic has a proxy with the table of a story, its servers and clients. They live in real time, so the
// story may only use do.
type storyTraffic struct {
	t        *testing.T
	proxy    *proxy.Proxy
	jobs     chan func()
	done     chan struct{}
	servers  map[netip.AddrPort]netip.AddrPort // where those of the story are
	open     map[place]net.Conn                // connections that stay open
	requests int
}

// A place is a server of a service.
type place struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
}

func startTraffic(t *testing.T) *storyTraffic {
	p, err := proxy.New(proxy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s := &storyTraffic{
		t, p, make(chan func()), make(chan struct{}), map[netip.AddrPort]netip.AddrPort{}, map[place]net.Conn{}, 0,
	}
	go func() {
		for job := range s.jobs {
			job()
			s.done <- struct{}{}
		}
	}()
	t.Cleanup(func() {
		close(s.jobs)
		for _, c := range s.open {
			c.Close()
		}
		p.Close()
	})
	return s
}

func (s *storyTraffic) do(job func()) {
	s.jobs <- job
	<-s.done
}

// here returns a change with addresses of this machine.
func (s *storyTraffic) here(c ipvs.Change) ipvs.Change {
	pid, vip := os.Getpid(), c.Service.Addr.Addr().As4()
	ip := netip.AddrFrom4([4]byte{127, byte(pid >> 16), byte(pid >> 8), byte(pid)}) // no other test has it
	c.Service.Addr = netip.AddrPortFrom(ip, 8000+uint16(vip[3]))
	if c.Destination.Addr.IsValid() {
		c.Destination.Addr = s.server(c.Destination.Addr)
	}
	return c
}

// server returns the address of a server, which tells its name and repeats what it gets.
func (s *storyTraffic) server(addr netip.AddrPort) netip.AddrPort {
	if at := s.servers[addr]; at.IsValid() {
		return at
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		s.t.Error(err)
		return addr
	}
	s.t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				io.WriteString(c, addr.String()+"\n")
				io.Copy(c, c)
			}()
		}
	}()
	s.servers[addr] = l.Addr().(*net.TCPAddr).AddrPort()
	return s.servers[addr]
}

// apply makes a change that the story has made. It cuts the connections to what is deleted, and no others.
func (s *storyTraffic) apply(c ipvs.Change) {
	if c.Service.FWMark > 0 { // for checks
		return
	}
	if errs := s.proxy.Apply([]ipvs.Change{s.here(c)}); errs != nil {
		s.t.Error(errs[0])
	}
	for at, open := range s.open {
		deletesServer := c.Op == ipvs.DelDestination && c.Destination.Addr == at.server
		if at.service == c.Service.ServiceKey && (c.Op == ipvs.DelService || deletesServer) {
			if _, err := open.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
				s.t.Errorf("%v: a connection to %v outlives it: %v", c, at.server, err)
			}
			delete(s.open, at)
		}
	}
}

// compare has clients ask each service of the table.
func (s *storyTraffic) compare(table ipvs.Table) {
	for at, open := range s.open {
		io.WriteString(open, "x")
		if _, err := io.ReadFull(open, make([]byte, 1)); err != nil {
			s.t.Errorf("a connection to %v of %v: %v", at.server, at.service, err)
		}
	}
	for _, e := range table {
		if e.Protocol != ipvs.TCP {
			continue
		}
		want, got := map[string]int{}, map[string]int{}
		total := 0
		for _, d := range e.Destinations {
			if d.Weight > 0 {
				want[d.Addr.String()] = d.Weight
				total += d.Weight
			}
		}
		for range max(total, 1) {
			name, c := s.ask(e.ServiceKey)
			got[name]++
			s.keep(e.ServiceKey, name, c)
		}
		if len(want) == 0 {
			want[""] = 1
		}
		for _, name := range slices.Concat(slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(got))) {
			excess := got[name] - want[name]
			isUnexpected := got[name] > 0 && want[name] == 0
			if excess < -1 || excess > 1 || isUnexpected {
				s.t.Errorf("%v: clients got %v, want %v", e.ServiceKey, got, want)
				break
			}
		}
	}
}

// ask connects a client to a service. It returns the name of its server, or "" if there is none.
func (s *storyTraffic) ask(service ipvs.ServiceKey) (name string, c net.Conn) {
	s.requests++
	at := s.here(ipvs.Change{Service: ipvs.Service{ServiceKey: service}}).Service.Addr
	c, err := net.Dial("tcp4", at.String())
	if err != nil {
		return "", nil
	}
	c.SetDeadline(time.Now().Add(30 * time.Second))
	line, _ := bufio.NewReaderSize(c, 16).ReadString('\n')
	return strings.TrimSpace(line), c
}

// keep keeps the first connection to each server open.
func (s *storyTraffic) keep(service ipvs.ServiceKey, name string, c net.Conn) {
	server, err := netip.ParseAddrPort(name)
	if at := (place{service, server}); err == nil && s.open[at] == nil {
		s.open[at] = c
	} else if c != nil {
		c.Close()
	}
}
