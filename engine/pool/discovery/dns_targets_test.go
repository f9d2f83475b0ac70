package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/dns"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// manyTargets is a name server with SRV records for many targets. It replies to questions about
// targets only when lookupsAtOnce of them wait, and to no more than most.
type manyTargets struct {
	t       *testing.T
	targets int
	most    int
	waiting []func()
}

func (c *manyTargets) handle(s *net.UDPConn, from netip.AddrPort, data []byte) {
	var query dnsmessage.Message
	if err := query.Unpack(data); err != nil {
		c.t.Error(err)
		return
	}
	question := query.Questions[0]
	header := dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class, TTL: 60}
	answer := func(bodies ...dnsmessage.ResourceBody) {
		m := dnsmessage.Message{Header: dnsmessage.Header{ID: query.ID, Response: true}, Questions: query.Questions}
		for _, body := range bodies {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: body})
		}
		wire, err := m.Pack()
		if err != nil {
			c.t.Error(err)
		}
		s.WriteToUDPAddrPort(wire, from)
	}
	if question.Type == dnsmessage.TypeSRV {
		answer(c.records()...)
		return
	}
	var n byte
	fmt.Sscanf(question.Name.String(), "web%d.", &n)
	c.waiting = append(c.waiting, func() { answer(&dnsmessage.AResource{A: [4]byte{192, 0, 2, n}}) })
	if len(c.waiting) == lookupsAtOnce && c.most > 0 {
		c.most -= len(c.waiting)
		for _, reply := range c.waiting {
			reply()
		}
		c.waiting = nil
	}
}

func srvRecord(priority, weight uint16, target string) *dnsmessage.SRVResource {
	return &dnsmessage.SRVResource{Priority: priority, Weight: weight, Port: 80, Target: dnsmessage.MustNewName(target)}
}

// records returns the SRV records.
func (c *manyTargets) records() (all []dnsmessage.ResourceBody) {
	for n := range c.targets {
		all = append(all, srvRecord(1, 1, fmt.Sprintf("web%d.example.", n+1)))
	}
	return all
}

// list returns the members that a source finds within a time.
func (c *manyTargets) list(t *testing.T, within time.Duration) (string, error) {
	t.Helper()
	c.t = t
	t.Cleanup(forgetHosts)
	ctx, cancel := context.WithTimeoutCause(t.Context(), within, errors.New("no answer in time"))
	defer cancel()
	listing, err := DNS{Name: "_http._tcp.example", Type: "SRV", Resolver: servertest.UDP(t, c.handle)}.List(ctx)
	return brief(listing.Members), err
}

func TestTargetsAreResolvedConcurrently(t *testing.T) {
	c := &manyTargets{targets: 3 * lookupsAtOnce, most: 3 * lookupsAtOnce}

	got, err := c.list(t, time.Minute)

	must(t, err)
	const last = "192.0.2.48:80*1(web48.example)"
	if len(strings.Fields(got)) != c.targets || !strings.Contains(got, last) {
		t.Errorf("got %s, want %d members with %s", got, c.targets, last)
	}
}

func TestPrioritiesBecomeTiers(t *testing.T) {
	answer := dns.Answer{Records: []dns.Record{
		{Priority: 50, Weight: 1, Host: "d."},
		{Priority: 20, Weight: 7, Host: "c."},
		{Priority: 10, Weight: 0, Host: "b."},
		{Priority: 10, Weight: 5, Host: "a."},
		{Priority: 0, Weight: 0, Host: "."},
	}}

	entries := targetEntries(targets(answer))

	var got []string
	for _, e := range entries {
		got = append(got, fmt.Sprintf("%s*%d%s", e.Host, e.Weight, string(e.Tags)))
	}
	compare(t, strings.Join(got, " "), nil, `a.*5 b.*1 c.*7{"tier":1} d.*1{"tier":2}`)
}

// TestTimeoutWithManyTargets checks that the error does not blame a name server that replied all the
// time.
func TestTimeoutWithManyTargets(t *testing.T) {
	c := &manyTargets{targets: 5 * lookupsAtOnce, most: 2 * lookupsAtOnce}
	_, err := c.list(t, 2*time.Second)

	compare(t, "", err, "!  of 80 host names were resolved in time; raise timeout")
}

func TestAnUnresolvedTargetIsSkipped(t *testing.T) {
	servertest.Installed(t, "nsd")
	resolver := nsd(t)
	got := listed(t, DNS{Name: "_far._tcp.example", Type: "SRV", Resolver: resolver}, "192.0.2.21:80*1(web1.example)")
	skipped(t, got, "www.example.org.: resolver "+resolver.String()+": answered REFUSED")
}

func TestDNSString(t *testing.T) {
	resolver := netip.MustParseAddrPort("[2001:db8::53]:53")
	for want, d := range map[string]DNS{
		"web.example A":                            {Name: "web.example", Type: "A"},
		"web.example AAAA port 8080":               {Name: "web.example", Type: "AAAA", Port: 8080},
		"_http._tcp.example SRV inet6":             {Name: "_http._tcp.example", Type: "SRV", Family: ipvs.INET6},
		"web.example A port 80 @[2001:db8::53]:53": {Name: "web.example", Type: "A", Port: 80, Resolver: resolver},
	} {
		if got := d.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
